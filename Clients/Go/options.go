// SPDX-License-Identifier: Apache-2.0

// Package electd finds the leader and the members of an electd cluster, and runs a function only
// while this host leads.
//
// electd-socket(7) has the whole contract.
package electd

import "os"

// An Option changes the behaviour of a call.
type Option func(*settings)

// Socket names electd's socket. The default is $ELECTD_SOCKET, or else /run/electd/electd.sock.
func Socket(path string) Option {
	return func(s *settings) { s.socket = path }
}

// OnOverrun replaces the exit of the process when the work does not stop in time.
// The callback runs in its own goroutine, and [Lead] keeps waiting for the work.
func OnOverrun(callback func(epoch uint64)) Option {
	return func(s *settings) { s.onOverrun = callback }
}

type settings struct {
	socket    string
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
