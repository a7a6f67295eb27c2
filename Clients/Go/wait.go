// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"sync"
	"time"
)

const (
	waitInterval          = 20 * time.Millisecond
	shortestWaitReplyTime = 200 * time.Millisecond
	// After this time without a query, a leader may have come and gone unnoticed.
	forgetAfter = time.Minute
)

// waitForLeader asks until there is a leader, or the outage has lasted as long as wait. The last try
// gives the result.
func waitForLeader(ctx context.Context, path string, wait time.Duration) (status, error) {
	end := noteMiss(path, time.Now()).Add(wait)
	for {
		s, isCertain, err := readFiles(path, false)
		if !isCertain {
			replyTime := shorter(replyTimeout, longer(time.Until(end), shortestWaitReplyTime))
			s, err = askForStatus(ctx, path, replyTime)
		}
		if s.Leader != "" || isPermanent(err) || time.Until(end) <= 0 {
			return s, err
		}
		noteMiss(path, time.Now())
		sleep(ctx, shorter(waitInterval, time.Until(end)))
		if ctx.Err() != nil {
			return status{}, noAnswer(path, ctx.Err())
		}
	}
}

type outage struct{ firstMiss, lastMiss time.Time }

var (
	outageLock sync.Mutex
	// Since when this process has found no leader at each socket. If each query waited for its whole
	// time, requests would pile up in a server that has lost the quorum.
	outages = map[string]outage{}
)

// noteMiss notes that a query has found no leader, and returns when this outage began.
func noteMiss(socket string, now time.Time) time.Time {
	outageLock.Lock()
	defer outageLock.Unlock()
	for path, known := range outages {
		// A miss can lie far ahead, because the fake clock of testing/synctest starts in the year 2000.
		// It can also lie slightly ahead, because concurrent callers read the clock before they lock.
		if now.Sub(known.lastMiss).Abs() >= forgetAfter {
			delete(outages, path)
		}
	}
	current, exists := outages[socket]
	if !exists {
		current.firstMiss = now
	}
	current.lastMiss = now
	outages[socket] = current
	return current.firstMiss
}

func noteLeader(socket string) {
	outageLock.Lock()
	defer outageLock.Unlock()
	delete(outages, socket)
}
