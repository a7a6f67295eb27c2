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

// Work is the job of trial.py.
func Work(ctx context.Context, epoch uint64) error {
	file, err := os.OpenFile(os.Getenv("JOB_LOG"), os.O_APPEND|os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	note := func(state string) {
		fmt.Fprintln(file, float64(time.Now().UnixMicro())/1e6, os.Getenv("HOST"), epoch, state, os.Getpid())
	}
	keepNoting := func(state string, span time.Duration) {
		for end := time.Now().Add(span); time.Now().Before(end); time.Sleep(tick) {
			note(state)
		}
	}
	for ctx.Err() == nil {
		switch {
		case take("fail"):
			return errors.New("the job has failed")
		case take("return"):
			return nil
		case take("ignore"):
			keepNoting("ignores", time.Hour)
		case take("step"):
			keepNoting("steps", time.Second)
		default:
			keepNoting("works", tick)
		}
	}
	span, _ := time.ParseDuration(os.Getenv("JOB_STOP") + "s")
	keepNoting("stops", span)
	note("ended")
	return ctx.Err()
}
