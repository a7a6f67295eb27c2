// SPDX-License-Identifier: Apache-2.0

//go:build !go1.20

package electd

import "context"

// Contexts have no separate cause before Go 1.20.
func causeOf(ctx context.Context) error { return ctx.Err() }
