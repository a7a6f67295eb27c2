// SPDX-License-Identifier: Apache-2.0
// Starts programs, perhaps as another user. A static program has no NSS, so only the files count.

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

// Runs in the child. Returns -1 if a step fails.
static int prepare(const struct clinux_launch_settings *launch, const char *user, pid_t parent) {
    for (int fd = 0; fd <= 2; fd++) {
        int from = fd == 0 ? launch->input : fd == 1 ? launch->output : launch->errors;
        if (from == CLINUX_NULL_STREAM) from = open("/dev/null", O_RDWR | O_CLOEXEC);
        if (from != fd && dup2(from, fd) < 0) return -1;
    }
    if (launch->group >= 0) (void)setpgid(0, launch->group);
    if (launch->group == CLINUX_DETACHED) {
        if (setsid() < 0 || chdir("/") < 0) return -1;
        signal(SIGPIPE, SIG_DFL);
    }
    if (*user != 0 && become(user) < 0) return -1;
    // Another user must not get the files that this process has inherited.
    if (*user != 0) closefrom(3);
    // A change of the user clears this, so it comes afterwards.
    if (launch->signal_at_parent_end != 0) {
        (void)prctl(PR_SET_PDEATHSIG, launch->signal_at_parent_end);
        if (getppid() != parent) _exit(126);
    }
    sigset_t none;
    sigemptyset(&none);
    return launch->keeps_blocked_signals ? 0 : sigprocmask(SIG_SETMASK, &none, NULL);
}

// posix_spawn(3) would block the caller while a hung disk delays the exec.
int clinux_launch(
    const char *words, int count, const char *variables, const char *user,
    struct clinux_launch_settings launch) {
    const char *arguments[count + 1];
    for (int i = 0; i < count; i++, words += strlen(words) + 1) arguments[i] = words;
    arguments[count] = NULL;
    pid_t parent = getpid(), pid = fork();
    if (pid < 0) return -errno;
    if (pid > 0) {
        // Parent and child both set it, because either may run first.
        if (launch.group >= 0) (void)setpgid(pid, launch.group);
        return pid;
    }
    if (prepare(&launch, user, parent) < 0) _exit(126);
    // glibc's putenv(3) removes a variable that is given without a value.
    for (; *variables != 0; variables += strlen(variables) + 1) {
        if (putenv((char *)variables) != 0) _exit(126);
    }
    execvp(arguments[0], (char *const *)arguments);
    int reason = errno;
    dprintf(2, "%s: %s: %s\n", program_invocation_short_name, arguments[0], strerror(reason));
    _exit(reason == ENOENT ? 127 : 126);
}
