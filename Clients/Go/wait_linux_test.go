// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"
)

const (
	leaderReply  = `{"parameters":{"status":{"leader":"db2"}}}`
	unknownReply = `{"parameters":{"status":{}}}`
	longWait     = 30 * time.Second
)

// fakeDaemon gives each call the next reply, and then hangs. It returns the path of its socket.
func fakeDaemon(t *testing.T, replies ...string) string {
	directory, err := os.MkdirTemp("/var/tmp", "electd-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(directory) })
	listener, err := net.Listen("unix", directory+"/electd.sock")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for _, reply := range replies {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			bufio.NewReader(client).ReadBytes(0)
			io.WriteString(client, reply+"\x00")
			client.Close()
		}
	}()
	return listener.Addr().String()
}

// Programs keep the query in variables and interfaces, so its type must not change.
var _ func(context.Context, ...Option) (View, error) = GetView

func waitingQuery(socket string, wait time.Duration) (View, error) {
	return GetView(context.Background(), Socket(socket), Wait(wait))
}

func TestWaitOutlastsTemporaryFailures(t *testing.T) {
	socket := fakeDaemon(t, `{"error":"io.electd.Busy"}`, unknownReply, leaderReply)
	if view, err := waitingQuery(socket, longWait); view.Leader == nil {
		t.Errorf("no leader: %v", err)
	}
}

func TestPermanentErrorEndsWait(t *testing.T) {
	socket := fakeDaemon(t, `{"error":"io.electd.PermissionDenied"}`, leaderReply)
	if _, err := waitingQuery(socket, longWait); !isPermanent(err) {
		t.Errorf("got %v", err)
	}
}

func TestProcessWaitsOncePerOutage(t *testing.T) {
	socket := fakeDaemon(t, unknownReply, leaderReply, unknownReply, leaderReply)
	noteMiss(socket, time.Now().Add(-longWait))
	if view, _ := waitingQuery(socket, longWait); view.Leader != nil {
		t.Fatal("it has waited again in the same outage")
	}
	_, err := GetView(context.Background(), Socket(socket))
	must(t, err)
	if view, err := waitingQuery(socket, longWait); view.Leader == nil {
		t.Errorf("it has not waited in the next outage: %v", err)
	}
}

func TestHungDaemonGetsShortestReplyTime(t *testing.T) {
	socket := fakeDaemon(t)
	began := time.Now()
	_, err := waitingQuery(socket, time.Millisecond)
	if took := time.Since(began); err == nil || took < 200*time.Millisecond || took >= replyTimeout {
		t.Errorf("got %v after %v", err, took)
	}
}

func TestCancellationEndsWait(t *testing.T) {
	ctx, cancel := context.WithCancel(context.Background())
	time.AfterFunc(50*time.Millisecond, cancel)
	_, err := GetView(ctx, Socket("/nonexistent/electd.sock"), Wait(time.Hour))
	if !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
}

// testing/synctest needs Go 1.25, so this test imitates what a query sees under its fake clock: an
// earlier test has left a miss that lies decades ahead.
func TestWaitEndsAfterClockWentBack(t *testing.T) {
	socket := "/nonexistent/earlier/electd.sock"
	defer noteLeader(socket)
	noteMiss(socket, time.Now().AddDate(25, 0, 0))
	ctx, cancel := context.WithTimeout(context.Background(), longWait)
	defer cancel()
	_, err := GetView(ctx, Socket(socket), Wait(time.Millisecond))
	if !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v", err)
	}
}

func TestMissesOutOfOrderAreOneOutage(t *testing.T) {
	defer noteLeader("a")
	first := noteMiss("a", time.Now())
	if got := noteMiss("a", first.Add(-time.Millisecond)); !got.Equal(first) {
		t.Errorf("the outage began at %v, and not at %v", got, first)
	}
}

func TestMissIsForgottenAfterMinuteWithoutQueries(t *testing.T) {
	defer noteLeader("a")
	for _, step := range []struct {
		socket        string
		second, began int64
	}{{"a", 1, 1}, {"b", 2, 2}, {"a", 60, 1}, {"a", 119, 1}, {"a", 179, 179}} {
		if got := noteMiss(step.socket, time.Unix(step.second, 0)).Unix(); got != step.began {
			t.Errorf("%+v: got %d", step, got)
		}
	}
}
