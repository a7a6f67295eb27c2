// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"net"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
	"unsafe"
)

// boottime reads CLOCK_BOOTTIME, on which electd's answers expire.
func boottime() time.Duration {
	const clockBoottime = 7
	var now syscall.Timespec
	syscall.Syscall(syscall.SYS_CLOCK_GETTIME, clockBoottime, uintptr(unsafe.Pointer(&now)), 0)
	return time.Duration(now.Nano())
}

// hasInput reports whether a read of the socket would return at once.
func hasInput(socket net.Conn) bool {
	raw, err := socket.(*net.UnixConn).SyscallConn()
	if err != nil {
		return false
	}
	isReadable := false
	raw.Control(func(descriptor uintptr) {
		_, _, err := syscall.Recvfrom(int(descriptor), make([]byte, 1), syscall.MSG_PEEK|syscall.MSG_DONTWAIT)
		isReadable = err != syscall.EAGAIN
	})
	return isReadable
}

// groupOf returns the group whose members may open the socket.
func groupOf(path string) string {
	var file syscall.Stat_t
	if syscall.Stat(path, &file) != nil {
		return "electd"
	}
	number := strconv.FormatUint(uint64(file.Gid), 10)
	// The package os/user needs cgo, and would make static programs link dynamically.
	groups, _ := os.ReadFile("/etc/group")
	for _, line := range strings.Split(string(groups), "\n") {
		if fields := strings.Split(line, ":"); len(fields) > 2 && fields[2] == number {
			return fields[0]
		}
	}
	return number
}
