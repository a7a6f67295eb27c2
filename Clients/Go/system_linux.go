// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"os/user"
	"strconv"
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

// groupOf returns the group whose members may open the socket.
func groupOf(path string) string {
	var file syscall.Stat_t
	if syscall.Stat(path, &file) != nil {
		return "electd"
	}
	number := strconv.FormatUint(uint64(file.Gid), 10)
	if group, err := user.LookupGroupId(number); err == nil {
		return group.Name
	}
	return number
}
