// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"fmt"
	"io"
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

// A publicFile is a bare descriptor, because an [os.File] makes further system calls for Go's poller.
type publicFile struct {
	descriptor int
	owner      uint32
	size       int64
}

// openUntrusted opens a file that the user electd can replace with a FIFO, or with a link to any file.
func openUntrusted(path string) (publicFile, error) {
	const flags = syscall.O_RDONLY | syscall.O_CLOEXEC | syscall.O_NONBLOCK | syscall.O_NOFOLLOW
	descriptor, err := syscall.Open(path, flags, 0)
	if err != nil {
		return publicFile{}, &os.PathError{Op: "open", Path: path, Err: err}
	}
	var entry syscall.Stat_t
	if err := syscall.Fstat(descriptor, &entry); err != nil {
		syscall.Close(descriptor)
		return publicFile{}, &os.PathError{Op: "stat", Path: path, Err: err}
	}
	return publicFile{descriptor, entry.Uid, entry.Size}, nil
}

func (f publicFile) close() { syscall.Close(f.descriptor) }

// fill reads the beginning of the file.
func (f publicFile) fill(buffer []byte) error {
	count, err := syscall.Pread(f.descriptor, buffer, 0)
	if err == nil && count < len(buffer) {
		return io.EOF
	}
	return err
}

func filesBeside(socket string) (publicFiles, error) {
	var entry syscall.Stat_t
	err := syscall.Lstat(socket, &entry)
	if err == syscall.ENOENT {
		return publicFiles{socket: socket}, nil
	}
	kind := entry.Mode & syscall.S_IFMT
	if kind == syscall.S_IFLNK {
		err = syscall.Stat(socket, &entry)
	}
	if err != nil {
		return publicFiles{}, &os.PathError{Op: "stat", Path: socket, Err: err}
	}
	isUsual := kind == syscall.S_IFSOCK && hasUsualName(socket)
	return publicFiles{socket: socket, owner: entry.Uid, hasSocket: true, isUsualSocket: isUsual}, nil
}

func (f publicFile) isInMemory() bool {
	const tmpfs = 0x01021994
	const ramfs = 0x858458f6
	var system syscall.Statfs_t
	err := syscall.Fstatfs(f.descriptor, &system)
	return err == nil && (uint32(system.Type) == tmpfs || uint32(system.Type) == ramfs)
}

// inodeOf returns 0 for a missing file.
func inodeOf(path string) uint64 {
	var file syscall.Stat_t
	if syscall.Stat(path, &file) != nil {
		return 0
	}
	return file.Ino
}

// fileIdentity returns the device and inode to which a path leads, or "" if there is no file.
func fileIdentity(path string) string {
	var file syscall.Stat_t
	if syscall.Stat(path, &file) != nil {
		return ""
	}
	return fmt.Sprintf("%d:%d", file.Dev, file.Ino)
}

// missingGroup returns the group of the socket if its lack explains a refusal, and otherwise "".
func missingGroup(path string) string {
	// What stat(2) shows for a group that the user namespace of this process lacks.
	const unmapped = 65534
	var file syscall.Stat_t
	user := uint32(os.Geteuid())
	if syscall.Stat(path, &file) != nil || file.Mode&0o022 != 0o020 || user == 0 || user == file.Uid {
		return ""
	}
	own, _ := os.Getgroups()
	for _, group := range append(own, os.Getegid(), unmapped) {
		if uint32(group) == file.Gid {
			return ""
		}
	}
	return groupName(file.Gid)
}

func groupName(id uint32) string {
	number := strconv.FormatUint(uint64(id), 10)
	// The package os/user needs cgo, and would make static programs link dynamically.
	groups, _ := os.ReadFile("/etc/group")
	for _, line := range strings.Split(string(groups), "\n") {
		if fields := strings.Split(line, ":"); len(fields) > 2 && fields[2] == number {
			return fields[0]
		}
	}
	return number
}
