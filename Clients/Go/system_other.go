// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package electd

import (
	"net"
	"os"
	"time"
)

// electd runs only on Linux, but a program that imports this package should compile everywhere.

func boottime() time.Duration { return 0 }

func openUntrusted(path string) (*os.File, error) { return os.Open(path) }

func isInMemory(*os.File) bool { return false }

func inodeOf(string) uint64 { return 0 }

func missingGroup(string) string { return "" }

func hasInput(net.Conn) bool { return false }
