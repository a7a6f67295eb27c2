// SPDX-License-Identifier: Apache-2.0
// Shell commands that run as another user. A static program has no NSS, so only the files count.

#define _GNU_SOURCE
#include "CLinux.h"

#include <errno.h>
#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static struct passwd *find_user(const char *name) {
    FILE *file = fopen("/etc/passwd", "re");
    if (file == NULL) return NULL;
    struct passwd *user;
    while ((user = fgetpwent(file)) != NULL && strcmp(user->pw_name, name) != 0) {}
    fclose(file);
    return user;
}

int64_t clinux_local_user(const char *name) {
    const struct passwd *user = find_user(name);
    return user == NULL ? -ENOENT : (int64_t)user->pw_uid;
}

static int become(const char *name) {
    const struct passwd *user = find_user(name);
    if (user == NULL) return -1;
    gid_t groups[256];
    size_t count = 0;
    FILE *file = fopen("/etc/group", "re");
    for (const struct group *group; file != NULL && (group = fgetgrent(file)) != NULL;) {
        for (char **member = group->gr_mem; *member != NULL && count < 256; member++) {
            if (strcmp(*member, name) == 0) groups[count++] = group->gr_gid;
        }
    }
    if (setenv("HOME", user->pw_dir, 1) < 0 || setenv("USER", name, 1) < 0) return -1;
    if (setgroups(count, groups) < 0 || setgid(user->pw_gid) < 0) return -1;
    return setuid(user->pw_uid);
}

int clinux_start_shell(const char *command, const char *user) {
    pid_t pid = fork();
    if (pid != 0) return pid < 0 ? -errno : pid;
    int null = open("/dev/null", O_RDWR | O_CLOEXEC);
    for (int fd = 0; fd <= 2; fd++) {
        if (dup2(null, fd) < 0) _exit(126);
    }
    if (setsid() < 0 || chdir("/") < 0 || (*user != 0 && become(user) < 0)) _exit(126);
    // A change of the user clears this, so it comes afterwards.
    (void)prctl(PR_SET_PDEATHSIG, SIGKILL);
    sigset_t none;
    sigemptyset(&none);
    sigprocmask(SIG_SETMASK, &none, NULL);
    signal(SIGPIPE, SIG_DFL);
    execl("/bin/sh", "sh", "-c", command, (char *)NULL);
    _exit(127);
}
