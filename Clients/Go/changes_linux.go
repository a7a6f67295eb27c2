// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"os"
	"syscall"
	"time"
)

// changes lets a follower sleep until electd replaces a file (inotify(7)). It watches the file instead
// of its directory, where each refresh causes several events.
type changes struct {
	path       string
	instance   *os.File
	descriptor int
	isWatching bool
	// Ends the goroutine that interrupts a read.
	cancel context.CancelFunc
}

// sleepUntil returns when it is time to read the file again, at the latest at the time end.
func (c *changes) sleepUntil(ctx context.Context, end time.Time) {
	if !c.isWatching {
		// A new watch knows nothing of a change since the last reading, so the caller must read again at once.
		if c.watch(ctx); !c.isWatching {
			sleep(ctx, shorter(time.Until(end), pollInterval))
		}
		return
	}
	if c.instance.SetReadDeadline(end) == nil && ctx.Err() == nil {
		c.instance.Read(make([]byte, 256))
	} else {
		sleep(ctx, shorter(time.Until(end), pollInterval))
	}
	c.watch(ctx)
}

func (c *changes) watch(ctx context.Context) {
	// A user has few inotify instances, so take one only for a file that exists.
	if c.instance == nil && (inodeOf(c.path) == 0 || !c.open(ctx)) {
		return
	}
	// A file that is replaced or removed loses a link, which is one of its attributes.
	const events = syscall.IN_ATTRIB | syscall.IN_DELETE_SELF | syscall.IN_ONESHOT
	_, err := syscall.InotifyAddWatch(c.descriptor, c.path, events)
	c.isWatching = err == nil
}

func (c *changes) open(ctx context.Context) bool {
	descriptor, err := syscall.InotifyInit1(syscall.IN_NONBLOCK | syscall.IN_CLOEXEC)
	if err != nil {
		return false
	}
	c.descriptor = descriptor
	c.instance = os.NewFile(uintptr(descriptor), "inotify")
	ctx, c.cancel = context.WithCancel(ctx)
	go func() {
		<-ctx.Done()
		c.instance.SetReadDeadline(time.Unix(1, 0))
	}()
	return true
}

func (c *changes) close() {
	if c.instance != nil {
		c.cancel()
		c.instance.Close()
	}
}
