// SPDX-License-Identifier: Apache-2.0

#include "path.h"

// With %m, all processes of a program share one file. With %c, they map it and count in it, so SIGKILL loses nothing.
const char __llvm_profile_filename[] = DIRECTORY "/%m%c.profraw";
