// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"os"
	"path/filepath"
	"testing"
	"time"
)

func inotifyInstances() (count int) {
	descriptors, _ := filepath.Glob("/proc/self/fd/*")
	for _, descriptor := range descriptors {
		if target, _ := os.Readlink(descriptor); target == "anon_inode:inotify" {
			count++
		}
	}
	return count
}

func TestSleepEndsAtEachReplacementAndAtCancellation(t *testing.T) {
	path := t.TempDir() + "/status.json"
	replace := func() {
		os.WriteFile(path+".new", nil, 0o644)
		os.Rename(path+".new", path)
	}
	replace()
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	c := changes{path: path}
	defer c.close()
	end := time.Now().Add(longWait)
	c.sleepUntil(ctx, end)
	for _, wake := range []func(){replace, replace, cancel} {
		began := time.Now()
		time.AfterFunc(5*pollInterval, wake)
		// A replacement can cause two events, whereas polling would take five sleeps.
		sleeps := 0
		for ; time.Since(began) < 5*pollInterval; sleeps++ {
			c.sleepUntil(ctx, end)
		}
		if sleeps > 3 || time.Now().After(end) {
			t.Fatalf("it has slept %d times, for %v", sleeps, time.Since(began))
		}
	}
}

func TestFollowerClosesItsInotifyInstance(t *testing.T) {
	f := prepare(t)
	ctx, cancel := context.WithTimeout(context.Background(), longWait)
	defer cancel()
	instances := 0
	must(t, Follow(ctx, func(view View) {
		if view.Epoch == 8 {
			instances = inotifyInstances()
			cancel()
		}
		f.publish(row{Status: map[string]any{"epoch": 8}, Page: map[string]int64{"epoch": 8}})
	}, Socket(f.socket)))
	if left := inotifyInstances(); instances != 1 || left != 0 {
		t.Errorf("it had %d instances, and has left %d", instances, left)
	}
}

// The socket is missing during a planned restart. However, the files never stand in for one with another name.
func TestFollowerNeedsNoSocket(t *testing.T) {
	f := prepare(t)
	must(t, os.Remove(f.socket))
	for socket, hasLeader := range map[string]bool{f.socket: true, f.directory + "other.sock": false} {
		ctx, cancel := context.WithCancel(context.Background())
		must(t, Follow(ctx, func(view View) {
			cancel()
			if (view.Leader != nil) != hasLeader {
				t.Errorf("%s: the leader is %v", socket, view.Leader)
			}
		}, Socket(socket)))
		cancel()
	}
}
