// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package electd

import (
	"context"
	"net"
	"os"
	"time"
)

// electd runs only on Linux, but a program that imports this package should compile everywhere.

func boottime() time.Duration { return 0 }

type publicFile struct {
	owner uint32
	size  int64
}

func openUntrusted(string) (publicFile, error) { return publicFile{}, os.ErrNotExist }

func (publicFile) close() {}

func (publicFile) fill([]byte) error { return os.ErrInvalid }

func (publicFile) isInMemory() bool { return false }

func filesBeside(string) (publicFiles, error) { return publicFiles{}, os.ErrNotExist }

func inodeOf(string) uint64 { return 0 }

func fileIdentity(string) string { return "" }

func missingGroup(string) string { return "" }

func hasInput(net.Conn) bool { return false }

type changes struct{ path string }

func (*changes) sleepUntil(ctx context.Context, end time.Time) { sleep(ctx, time.Until(end)) }

func (*changes) close() {}
