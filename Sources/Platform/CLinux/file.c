// SPDX-License-Identifier: Apache-2.0

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <stdio.h>
#include <sys/file.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

_Static_assert(CLINUX_CWD == AT_FDCWD, "one number for the working directory");

static int open_at(int directory, const char *path, int how, uint32_t mode) {
    int fd = TEMP_FAILURE_RETRY(openat(directory, path, how | O_CLOEXEC, (mode_t)mode));
    return fd < 0 ? -errno : fd;
}

// The device number of /dev/null. A link to it masks a unit or a drop-in.
enum { null_major = 1, null_minor = 3 };

static int is_harmless(const struct stat *file, int how) {
    if (S_ISCHR(file->st_mode)) return file->st_rdev == makedev(null_major, null_minor);
    if (S_ISFIFO(file->st_mode)) return !(how & O_NONBLOCK);
    return S_ISREG(file->st_mode) || S_ISDIR(file->st_mode);
}

// Root reads paths that the daemon's user chooses, and opening a device can start a watchdog.
// O_PATH does not call the driver, and /proc leads to the checked file even if the path changes.
static int open_harmless(int directory, const char *path, int how) {
    int handle = open_at(directory, path, O_PATH, 0);
    if (handle < 0) return handle;
    struct stat file;
    int fd = -ENOTSUP;
    if (fstat(handle, &file) < 0) {
        fd = -errno;
    } else if (is_harmless(&file, how)) {
        char same[32];
        snprintf(same, sizeof same, "/proc/self/fd/%d", handle);
        fd = open_at(directory, access("/proc/self/fd", F_OK) == 0 ? same : path, how, 0);
    }
    clinux_close(handle);
    return fd;
}

int clinux_open(int directory, const char *path, int flags, uint32_t mode) {
    // Without O_NONBLOCK, a pipe in place of a file would block forever. Now its first read fails.
    int how = (flags & CLINUX_MAY_BE_PIPE ? 0 : O_NONBLOCK) |
              (flags & CLINUX_READ_WRITE ? O_RDWR : O_RDONLY) |
              (flags & CLINUX_CREATE_NEW ? O_CREAT | O_EXCL : 0) |
              (flags & CLINUX_DIRECTORY ? O_DIRECTORY : 0) |
              (flags & CLINUX_NO_FOLLOW ? O_NOFOLLOW : 0);
    int is_plain_read = (flags & ~CLINUX_MAY_BE_PIPE) == CLINUX_READ_ONLY;
    if (is_plain_read && geteuid() == 0) return open_harmless(directory, path, how);
    return open_at(directory, path, how, mode);
}

int clinux_open_in_memory(void) {
    int fd = memfd_create("electd", MFD_CLOEXEC);
    return fd < 0 ? -errno : fd;
}

// Linux frees the number even if close(2) fails with EINTR, so never close again.
void clinux_close(int fd) { (void)close(fd); }

// Never retry a failed sync: the kernel reports a lost page only once.
int clinux_sync_data(int fd) { return fdatasync(fd) < 0 ? -errno : 0; }
int clinux_sync(int fd) { return fsync(fd) < 0 ? -errno : 0; }

int clinux_drop_cache(int fd) { return -posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED); }

int clinux_rename(int directory, const char *from, const char *to) {
    return renameat(directory, from, directory, to) < 0 ? -errno : 0;
}

int clinux_open_pipe(const char *path) {
    int handle = open_at(AT_FDCWD, path, O_PATH, 0);
    if (handle < 0) return handle;
    struct statfs system;
    int is_pipe = fstatfs(handle, &system) == 0 && system.f_type == PIPEFS_MAGIC;
    char checked[32];
    snprintf(checked, sizeof checked, "/proc/self/fd/%d", handle);
    int fd = is_pipe ? open_at(AT_FDCWD, checked, O_WRONLY | O_NONBLOCK, 0) : -EINVAL;
    clinux_close(handle);
    return fd;
}

int clinux_unlink(int directory, const char *path) {
    return unlinkat(directory, path, 0) < 0 ? -errno : 0;
}

int clinux_make_directory(int directory, const char *path, uint32_t mode) {
    return mkdirat(directory, path, (mode_t)mode) < 0 ? -errno : 0;
}

int clinux_lock(int fd) {
    int locked = TEMP_FAILURE_RETRY(flock(fd, LOCK_EX | LOCK_NB));
    return locked < 0 ? -errno : 0;
}

int clinux_set_mode(int fd, uint32_t mode) { return fchmod(fd, (mode_t)mode) < 0 ? -errno : 0; }

int clinux_set_owner(int fd, uint32_t uid, uint32_t gid) {
    return fchown(fd, uid, gid) < 0 ? -errno : 0;
}

int clinux_set_user(int directory, const char *name, uint32_t uid) {
    return fchownat(directory, name, uid, (gid_t)-1, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

// The owner of the directory may have replaced the file with a link to a file of root.
int clinux_set_path_mode(const char *path, uint32_t mode) {
    return fchmodat(AT_FDCWD, path, (mode_t)mode, AT_SYMLINK_NOFOLLOW) < 0 ? -errno : 0;
}

int clinux_is_in_memory(int fd) {
    struct statfs system;
    if (fstatfs(fd, &system) != 0) return -errno;
    return system.f_type == TMPFS_MAGIC || (uint32_t)system.f_type == RAMFS_MAGIC;
}

int clinux_lacks_checksums(int fd) {
    int flags;
    return ioctl(fd, FS_IOC_GETFLAGS, &flags) < 0 ? -errno : (flags & FS_NOCOW_FL) != 0;
}

int clinux_map(int fd, size_t count, int writable, void **mapping) {
    int protection = PROT_READ | (writable ? PROT_WRITE : 0);
    int kind = MAP_SHARED | (fd < 0 ? MAP_ANONYMOUS : 0);
    void *at = mmap(NULL, count, protection, kind, fd, 0);
    if (at == MAP_FAILED) return -errno;
    *mapping = at;
    return 0;
}
