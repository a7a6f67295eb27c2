# SPDX-License-Identifier: Apache-2.0
root: true
extends: eslint:recommended
env: { es6: true, node: true }
globals:
  AbortController: readonly
  AggregateError: readonly
  Atomics: readonly
  BigInt: readonly
  SharedArrayBuffer: readonly
parserOptions: { ecmaVersion: 2020 }
rules:
  eqeqeq: error
  max-len: [error, 120]
  prefer-const: error
overrides:
  - files: "*.mjs"
    parserOptions: { sourceType: module }
  # The console can block the event loop, so the library has log.js.
  - files: Clients/Node/*.js
    rules: { no-console: error }
