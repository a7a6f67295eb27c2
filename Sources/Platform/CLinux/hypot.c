// SPDX-License-Identifier: Apache-2.0
// Swift's module Glibc refers to hypotf, which has a new version in glibc 2.35. The daemons are
// linked with --wrap=hypotf, so that they also start on glibc 2.34.

#include <math.h>

float __wrap_hypotf(float x, float y) { return (float)sqrt((double)x * x + (double)y * y); }
