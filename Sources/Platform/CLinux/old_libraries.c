// SPDX-License-Identifier: Apache-2.0
// Swift's runtime refers to functions that have new symbol versions in glibc 2.35 and GCC 12. The
// services are linked with --wrap for these, so that they also start with glibc 2.34 and GCC 11.

#include <math.h>
#include <pthread.h>

float __wrap_hypotf(float x, float y) { return (float)hypotl(x, y); }

double __wrap_hypot(double x, double y) { return (double)hypotl(x, y); }

// std::condition_variable::wait(std::unique_lock<std::mutex> &). By the ABI of libstdc++, the object
// is a pthread_cond_t, and the lock begins with a pointer to its mutex.
void __wrap__ZNSt18condition_variable4waitERSt11unique_lockISt5mutexE(
    pthread_cond_t *condition, pthread_mutex_t **lock) {
    pthread_cond_wait(condition, *lock);
}
