// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"log"
	"sync"
	"time"
)

// How long the end of a call waits for a log that blocks.
const flushTimeout = time.Second

// A logger writes to the standard logger in other goroutines, because a write can block, and the
// supervisor must keep its deadlines.
type logger struct {
	mutex sync.Mutex
	// Closed when the latest message has been written.
	written chan struct{}
}

func (l *logger) printf(format string, values ...any) {
	l.enqueue(func() { log.Printf("electd: "+format, values...) })
}

func (l *logger) flush() {
	select {
	case <-l.enqueue(func() {}):
	case <-time.After(flushTimeout):
	}
}

func (l *logger) enqueue(write func()) <-chan struct{} {
	l.mutex.Lock()
	defer l.mutex.Unlock()
	previous := l.written
	written := make(chan struct{})
	l.written = written
	go func() {
		defer close(written)
		if previous != nil {
			<-previous
		}
		write()
	}()
	return written
}
