// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"
)

const tick = 50 * time.Millisecond

func take(order string) bool {
	return os.Remove(os.Getenv("JOB_ORDERS")+"/"+order) == nil
}

func note(epoch uint64, state string) {
	file, _ := os.OpenFile(os.Getenv("JOB_LOG"), os.O_APPEND|os.O_WRONLY, 0)
	defer file.Close()
	fmt.Fprintln(file, float64(time.Now().UnixMicro())/1e6, os.Getenv("HOST"), epoch, state, os.Getpid())
}

func keepNoting(epoch uint64, state string, span time.Duration) {
	for end := time.Now().Add(span); time.Now().Before(end); time.Sleep(tick) {
		note(epoch, state)
	}
}

// Work is the job of trial.py.
func Work(ctx context.Context, epoch uint64) error {
	for ctx.Err() == nil {
		switch {
		case take("fail"):
			return errors.New("the job has failed")
		case take("return"):
			return nil
		case take("ignore"):
			keepNoting(epoch, "ignores", time.Hour)
		case take("step"):
			keepNoting(epoch, "steps", time.Second)
		default:
			keepNoting(epoch, "works", tick)
		}
	}
	span, _ := time.ParseDuration(os.Getenv("JOB_STOP") + "s")
	keepNoting(epoch, "stops", span)
	note(epoch, "ended")
	return ctx.Err()
}
