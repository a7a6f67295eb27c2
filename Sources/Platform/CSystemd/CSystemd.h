// SPDX-License-Identifier: Apache-2.0
// The parts of libsystemd that electd uses. It is a shared library only, so static programs cannot
// use this module.

#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-login.h>
