// SPDX-License-Identifier: Apache-2.0

// Answers a request to stop with each kind of error, and prints whether Lead takes that for a failure.
package main

import (
	"context"
	"database/sql"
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

// afterStop is a step that returns this error when it is asked to stop.
func afterStop(err error) func(context.Context, func()) error {
	return func(_ context.Context, stop func()) error {
		stop()
		return err
	}
}

// postgresError has the method through which lib/pq and pgx offer the server's error code.
type postgresError string

func (e postgresError) Error() string    { return "pq: error " + string(e) }
func (e postgresError) SQLState() string { return string(e) }

// tryPanic returns when Leading has survived a panic, and has started the work again.
func tryPanic() {
	runs := make(chan context.Context)
	stop := electd.Leading(context.Background(), "app", func(ctx context.Context, _ uint64) error {
		runs <- ctx
		panic("a bug")
	})
	defer stop()
	first := <-runs
	<-first.Done()
	<-runs
	fmt.Println("fails panic")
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
	// These are the errors of grpc-go 1.33, lib/pq 1.10 and database/sql after a cancellation.
	try("grpc", afterStop(errors.New("rpc error: code = Canceled desc = context canceled")))
	try("cancelled_query", afterStop(postgresError("57014")))
	try("late_commit", afterStop(sql.ErrTxDone))
	try("failed_clean_up", afterStop(errors.New("cannot roll back")))
	try("deadlock", afterStop(postgresError("40P01")))
	try("killed_child", func(ctx context.Context, stop func()) error {
		child := exec.CommandContext(ctx, "sleep", "60")
		child.Start()
		stop()
		return child.Wait()
	})
	try("unasked", func(context.Context, func()) error { return context.Canceled })
	tryPanic()
}
