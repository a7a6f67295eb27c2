// SPDX-License-Identifier: Apache-2.0
// Threads, this process and its children.

#define _GNU_SOURCE
#include "CLinux.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

int clinux_thread_start(void *(*body)(void *), void *context, size_t stack_bytes) {
    // The new thread inherits this mask, so it never gets a signal.
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
    pthread_attr_setstacksize(&attributes, stack_bytes);
    pthread_t thread;
    int failed = pthread_create(&thread, &attributes, body, context);
    pthread_attr_destroy(&attributes);
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return -failed;
}

int clinux_processors(int thread, uint64_t *words) {
    cpu_set_t set;
    CPU_ZERO(&set);
    if (sched_getaffinity(thread, sizeof set, &set) < 0) return -errno;
    memcpy(words, &set, CLINUX_PROCESSOR_WORDS * sizeof *words);
    return 0;
}

int clinux_confine(int thread, const uint64_t *words) {
    cpu_set_t set;
    CPU_ZERO(&set);
    memcpy(&set, words, CLINUX_PROCESSOR_WORDS * sizeof *words);
    return sched_setaffinity(thread, sizeof set, &set) < 0 ? -errno : 0;
}

const char *clinux_program_name(void) { return program_invocation_short_name; }

int clinux_allow_files(uint64_t count) {
    struct rlimit limit;
    if (getrlimit(RLIMIT_NOFILE, &limit) < 0) return -errno;
    if (limit.rlim_cur >= count) return 0;
    limit.rlim_cur = limit.rlim_max < count ? limit.rlim_max : count;
    return setrlimit(RLIMIT_NOFILE, &limit) < 0 ? -errno : 0;
}

int clinux_hold_standard_streams(void) {
    for (int fd = 0; fd <= 2; fd++) {
        if (fcntl(fd, F_GETFD) >= 0) continue;
        // open(2) returns the lowest free number, which is this one.
        int held = open("/dev/null", fd == 0 ? O_WRONLY : O_RDONLY);
        if (held < 0) return -errno;
    }
    return 0;
}

// Without /proc the Swift runtime aborts before main, so this has to run before it starts.
// Applications link this file too, and are left alone.
__attribute__((constructor(101))) static void demand_proc(void) {
    const char *name = program_invocation_short_name;
    if (strcmp(name, "electctl") != 0 && strcmp(name, "electd") != 0) return;
    if (access("/proc/self", F_OK) == 0) return;
    dprintf(2, "%s: cannot start without /proc/self: mount /proc\n", name);
    _exit(1);
}

int clinux_fork(void) {
    pid_t pid = fork();
    return pid < 0 ? -errno : pid;
}

int clinux_adopt_orphans(void) {
    return prctl(PR_SET_CHILD_SUBREAPER, 1) < 0 ? -errno : 0;
}

int clinux_stand_guard(const char *name, int signal) {
    if (setpgid(0, 0) < 0) return -errno;
    if (prctl(PR_SET_NAME, name) < 0) return -errno;
    return prctl(PR_SET_PDEATHSIG, signal) < 0 ? -errno : 0;
}

int clinux_reap(int *status, int *was_killed) {
    int word;
    pid_t pid = TEMP_FAILURE_RETRY(waitpid(-1, &word, WNOHANG | WUNTRACED));
    if (pid < 0) return -errno;
    if (pid > 0) {
        *was_killed = WIFSIGNALED(word);
        *status = WIFEXITED(word)     ? WEXITSTATUS(word)
                  : WIFSIGNALED(word) ? 128 + WTERMSIG(word)
                                      : CLINUX_STOPPED;
    }
    return pid;
}

enum { stat_length = 1024 };

// Reads `PID (NAME) STATE PARENT GROUP ...` into `text`, and returns what follows the name, which may
// contain blanks and brackets. The result is empty if the process has ended or is hidden.
static const char *read_stat(int pid, char text[stat_length]) {
    char path[32];
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return "";
    ssize_t count = read(fd, text, stat_length - 1);
    close(fd);
    text[count < 0 ? 0 : count] = 0;
    const char *name_end = strrchr(text, ')');
    return name_end == NULL ? "" : name_end + 1;
}

int64_t clinux_start_time(int pid) {
    char text[stat_length];
    const char *field = read_stat(pid, text);
    // It is the 20th field after the name: proc(5).
    for (int skipped = 0; skipped < 19 && *field; skipped++) field += 1 + strcspn(field + 1, " ");
    return *field ? atoll(field) : -ESRCH;
}

int clinux_processes(struct clinux_process *processes, int capacity) {
    DIR *proc = opendir("/proc");
    if (proc == NULL) return -errno;
    int count = 0;
    for (struct dirent *entry; (entry = readdir(proc)) != NULL;) {
        struct clinux_process found = {.pid = atoi(entry->d_name)};
        char text[stat_length];
        if (entry->d_name[0] < '1' || entry->d_name[0] > '9') continue;
        if (sscanf(read_stat(found.pid, text), " %*c %d %d", &found.parent, &found.group) != 2)
            continue;
        if (count < capacity) processes[count] = found;
        count++;
    }
    closedir(proc);
    return count;
}

static int has_child(idtype_t kind, int id) {
    siginfo_t unused;
    return waitid(kind, (id_t)id, &unused, WEXITED | WNOHANG | WNOWAIT) == 0;
}

int clinux_has_child_in(int group) { return has_child(P_PGID, group); }

void clinux_kill_children(void) {
    enum { pid_limit = 1 << 22 };
    // The IDs of descendants usually follow that of this process closely.
    for (int own = getpid(), step = 1; step < pid_limit; step++) {
        int pid = (own + step) % pid_limit;
        if (!has_child(P_PID, pid) || kill(pid, SIGKILL) < 0) continue;
        // After this, its children are ours.
        waitpid(pid, NULL, 0);
        if (!has_child(P_ALL, 0)) return;
    }
}

int clinux_is_ignored(int number) {
    struct sigaction action;
    return sigaction(number, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

static void exit_by(int number) { _exit(128 + number); }

void clinux_exit_on_signals(void) {
    signal(SIGTERM, exit_by);
    signal(SIGINT, exit_by);
    signal(SIGQUIT, exit_by);
}
