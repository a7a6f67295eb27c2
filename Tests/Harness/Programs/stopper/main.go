// SPDX-License-Identifier: Apache-2.0

// Answers a request to stop with each kind of error, and prints whether Lead takes that for a failure.
package main

import (
	"context"
	"electd"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
)

func try(name string, step func(ctx context.Context, stop func()) error) {
	// From Go 1.26 on, this context has the signal as its cause, and net/http returns that.
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	err := electd.Lead(ctx, "app", func(ctx context.Context, _ uint64) error {
		return step(ctx, func() {
			syscall.Kill(os.Getpid(), syscall.SIGTERM)
			<-ctx.Done()
		})
	})
	if err == nil {
		fmt.Println("obeys", name)
	} else {
		fmt.Println("fails", name)
	}
}

func main() {
	try("request", func(ctx context.Context, stop func()) error {
		stop()
		request, _ := http.NewRequestWithContext(ctx, "GET", "http://127.0.0.1:1/", nil)
		_, err := http.DefaultClient.Do(request)
		return err
	})
	try("wrapped", func(ctx context.Context, stop func()) error {
		stop()
		return fmt.Errorf("no report: %v", ctx.Err())
	})
	try("failed_clean_up", func(_ context.Context, stop func()) error {
		stop()
		return errors.New("cannot roll back")
	})
	try("killed_child", func(ctx context.Context, stop func()) error {
		child := exec.CommandContext(ctx, "sleep", "60")
		child.Start()
		stop()
		return child.Wait()
	})
	try("unasked", func(context.Context, func()) error { return context.Canceled })
}
