/* SPDX-License-Identifier: Apache-2.0 */

/* The main function is libFuzzer's. It would clash with that of a Swift program, so this program is one in C. */
int electfuzz;
