// SPDX-License-Identifier: Apache-2.0

/// Where LLVM's runtime keeps the counters. The path is compiled in, because many tests start their programs with an
/// empty environment, in which LLVM_PROFILE_FILE would be missing.
extern const char __llvm_profile_filename[];
