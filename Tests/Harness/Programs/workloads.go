// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"time"
)

// WithAHelper is the job of trial.py with a goroutine that only the context can stop.
func WithAHelper(ctx context.Context, epoch uint64) error {
	go func() {
		for ctx.Err() == nil {
			keepNoting(epoch, "helps", tick)
		}
	}()
	return Work(ctx, epoch)
}

// SendReports is one run of a scheduled job.
func SendReports(epoch uint64) {
	keepNoting(epoch, "works", time.Second)
}
