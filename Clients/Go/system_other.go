// SPDX-License-Identifier: Apache-2.0

//go:build !linux

package electd

import (
	"net"
	"time"
)

// electd runs only on Linux, but a program that imports this package should compile everywhere.

func boottime() time.Duration { return 0 }

func groupOf(string) string { return "electd" }

func hasInput(net.Conn) bool { return false }
