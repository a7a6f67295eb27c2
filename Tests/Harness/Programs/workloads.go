// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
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
	if take("step") {
		keepNoting(epoch, "steps", 2*time.Second)
	}
	keepNoting(epoch, "works", time.Second)
}

// FailOnOrder waits for the end of ctx, unless the trial orders a failure first.
func FailOnOrder(ctx context.Context) error {
	for ; ctx.Err() == nil; time.Sleep(tick) {
		if take("raise") {
			return errors.New("the job has failed")
		}
	}
	return nil
}
