// SPDX-License-Identifier: Apache-2.0

// Package electd runs a function only while this host leads its electd cluster.
//
// The section "lead" of electd-socket(7) has the whole contract.
package electd

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"
)

const (
	// The time for electd to confirm a renewal before the work counts as overrun. It matters
	// after this process was stalled, when all deadlines have passed although the lease is fine.
	lastCheck = 50 * time.Millisecond
	// The most time that the process gets to exit before a hand-over stops waiting for it.
	longestExit = 250 * time.Millisecond
	// The time that the work gets to stop while this host keeps the leadership, as after a restart
	// of electd. No other host takes over meanwhile, so the job is down.
	longestStop = 30 * time.Second
	// EX_TEMPFAIL, which electctl run also uses for a lost leadership.
	overrunStatus = 75

	tooSlow = "did not stop before the end of the leadership; exiting so that it cannot run on two hosts"
	stuck   = "did not stop within 30 s; exiting so that the job does not stay down"
)

// Work is the leader's job. It must return soon after ctx is cancelled, and should send the epoch
// with each write as a fencing token.
type Work func(ctx context.Context, epoch uint64) error

// An Option changes the behaviour of [Lead].
type Option func(*supervisor)

// Socket names electd's socket. The default is $ELECTD_SOCKET, or else /run/electd/electd.sock.
func Socket(path string) Option {
	return func(s *supervisor) { s.socket = path }
}

// OnOverrun replaces the exit of the process when the work does not stop in time.
// The callback runs in its own goroutine, and [Lead] keeps waiting for the work.
func OnOverrun(callback func(epoch uint64)) Option {
	return func(s *supervisor) { s.onOverrun = callback }
}

type supervisor struct {
	program   string
	work      Work
	socket    string
	onOverrun func(epoch uint64)
}

// Lead runs work each time that this host becomes the leader, and cancels its context before the
// leadership ends. If the work does not return in time, the process exits with status 75.
//
// If the work fails, or returns without being asked to, Lead returns its result. Another host then
// takes over, provided that electd.conf lists the program as Program=. When ctx ends, Lead waits
// for the work, and returns nil unless the work fails. Every caller on the leader runs its work.
func Lead(ctx context.Context, program string, work Work, options ...Option) error {
	if program == "" {
		return errors.New("electd: the program needs a name, as in Program= of electd.conf")
	}
	s := supervisor{program: program, work: work, socket: os.Getenv("ELECTD_SOCKET")}
	for _, option := range options {
		option(&s)
	}
	if s.socket == "" {
		s.socket = "/run/electd/electd.sock"
	}
	presence := s.reportReadiness()
	defer presence.close()
	for ctx.Err() == nil {
		if isFinal, err := s.leadOnce(ctx); isFinal {
			return err
		}
	}
	return nil
}

// reportReadiness keeps the program ready until the link is closed.
func (s *supervisor) reportReadiness() *link {
	isWaiting := false
	hasWarned := false
	return keepConnected(s.socket, func(_ context.Context, c *connection) error {
		var reply struct{ Counts bool }
		err := c.call("SetReady", map[string]any{"name": s.program, "ready": true}, &reply)
		if err != nil {
			return err
		}
		isWaiting = false
		if !reply.Counts && !hasWarned {
			hasWarned = true
			log.Printf("electd: electd.conf does not list the program '%s', so no other host takes over "+
				"if it fails; add Program=%[1]s to [Ready] on each host", s.program)
		}
		return c.receive(&reply) // returns when the connection ends
	}, func(_ context.Context, err error) {
		if !isWaiting {
			isWaiting = true
			log.Printf("electd: waiting for electd at %s: %v", s.socket, err)
		}
	})
}

// leadOnce holds the leadership for one run of the work, and reports whether Lead must return.
func (s *supervisor) leadOnce(ctx context.Context) (isFinal bool, err error) {
	grants := make(chan grant)
	hold := keepHolding(s.socket, grants)
	defer hold.close()
	for {
		select {
		case <-ctx.Done():
			return true, nil
		case g := <-grants:
			switch {
			case isPermanent(g.err):
				return true, fmt.Errorf("electd: %w", g.err)
			case g.state == "let_go":
				return false, nil
			case g.state == "held" && time.Since(g.sent) < g.workFor:
				return s.supervise(ctx, g, grants)
			}
		}
	}
}

// supervise runs the work, and follows the deadlines until it has returned.
func (s *supervisor) supervise(caller context.Context, first grant, grants <-chan grant) (bool, error) {
	ctx, stop := context.WithCancel(caller)
	defer stop()
	ended := s.start(ctx, first.epoch)

	exitMargin := (first.endWithin - first.workFor) / 2
	if exitMargin > longestExit {
		exitMargin = longestExit
	}
	var mustStop, mustCheck, mustEnd, mustGiveUp <-chan time.Time
	follow := func(g grant) {
		if g.state == "let_go" {
			g.endWithin -= exitMargin
		}
		mustStop = time.After(time.Until(g.sent.Add(g.workFor)))
		mustCheck = time.After(time.Until(g.sent.Add(g.endWithin - lastCheck)))
		mustEnd = nil
		if g.endWithin <= 0 {
			mustCheck = nil
			mustEnd = time.After(0)
		}
		// A hand-over has its own limit.
		if ctx.Err() == nil || g.state == "let_go" {
			mustGiveUp = nil
		} else if mustGiveUp == nil {
			mustGiveUp = time.After(longestStop)
		}
	}
	follow(first)

	hasOverrun := false
	overrun := func(reason string) {
		if !hasOverrun && len(ended) == 0 {
			hasOverrun = true
			go s.handleOverrun(first.epoch, reason)
		}
	}
	for {
		select {
		case result := <-ended:
			return result.isFinal, result.err
		case g := <-grants:
			if g.state != "held" || g.epoch != first.epoch {
				stop()
			}
			// After an error, the last deadline stands until electd confirms the same epoch.
			if g.err == nil && g.epoch == first.epoch {
				follow(g)
			}
		case <-mustStop:
			stop()
		case <-mustCheck:
			mustEnd = time.After(lastCheck)
		case <-mustEnd:
			overrun(tooSlow)
		case <-mustGiveUp:
			// A caller that cancels decides how long to wait.
			if caller.Err() == nil {
				overrun(stuck)
			}
		}
	}
}

type outcome struct {
	isFinal bool
	err     error
}

func (s *supervisor) start(ctx context.Context, epoch uint64) <-chan outcome {
	ended := make(chan outcome, 1)
	go func() {
		result := outcome{true, errors.New("electd: the work has called runtime.Goexit")}
		defer func() {
			// Lead must not return during a panic, or main could exit before it is printed.
			if value := recover(); value != nil {
				panic(value)
			}
			ended <- result
		}()
		err := s.work(ctx, epoch)
		hasObeyed := ctx.Err() != nil && (err == nil || errors.Is(err, ctx.Err()))
		result = outcome{!hasObeyed, err}
	}()
	return ended
}

func (s *supervisor) handleOverrun(epoch uint64, reason string) {
	if s.onOverrun != nil {
		s.onOverrun(epoch)
		return
	}
	// A full pipe on standard error must not delay the exit.
	time.AfterFunc(20*time.Millisecond, func() { os.Exit(overrunStatus) })
	fmt.Fprintf(os.Stderr, "electd: the work of '%s' %s\n", s.program, reason)
	os.Exit(overrunStatus)
}
