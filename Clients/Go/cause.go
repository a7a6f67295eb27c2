// SPDX-License-Identifier: Apache-2.0

//go:build go1.20

package electd

import "context"

func causeOf(ctx context.Context) error { return context.Cause(ctx) }
