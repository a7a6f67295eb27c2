// SPDX-License-Identifier: Apache-2.0

// Package electd finds the leader and the members of an electd cluster, and runs a function only
// while this host leads.
//
// electd-socket(7) has the whole contract.
package electd

import (
	"os"
	"time"
)

// An Option changes the behaviour of a call.
type Option func(*settings)

// Socket names electd's socket. The default is $ELECTD_SOCKET, or else /run/electd/electd.sock.
func Socket(path string) Option {
	return func(s *settings) { s.socket = path }
}

// Wait lets [GetView] keep asking for this long while the leader is unknown or electd is absent.
// One second is usually enough for a transfer or a restart. Other calls ignore the option.
//
// A process waits only once per outage: the time counts from its first miss, until a call finds a
// leader. After that time, calls return or fail without waiting, so a retry loop must sleep.
func Wait(limit time.Duration) Option {
	return func(s *settings) { s.wait = limit }
}

// OnOverrun replaces the exit of the process when the work does not stop in time.
// The callback runs in its own goroutine, and [Lead] keeps waiting for the work.
func OnOverrun(callback func(epoch uint64)) Option {
	return func(s *settings) { s.onOverrun = callback }
}

type settings struct {
	socket    string
	wait      time.Duration
	onOverrun func(epoch uint64)
}

func settingsOf(options []Option) settings {
	s := settings{socket: os.Getenv("ELECTD_SOCKET")}
	for _, option := range options {
		option(&s)
	}
	if s.socket == "" {
		s.socket = "/run/electd/electd.sock"
	}
	return s
}
