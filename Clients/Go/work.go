// SPDX-License-Identifier: Apache-2.0

package electd

import (
	"context"
	"database/sql"
	"errors"
	"strings"
)

// Work is the leader's job. It must run until ctx is cancelled and return soon afterwards, and should
// send the epoch with each write as a fencing token. The context is also cancelled when the work
// returns, so that its goroutines end too.
type Work func(ctx context.Context, epoch uint64) error

type outcome struct {
	// Whether the work has ended because it was asked to, so that it may run again.
	hasObeyed bool
	err       error
}

func (work Work) start(ctx context.Context, epoch uint64) <-chan outcome {
	ended := make(chan outcome, 1)
	go func() {
		result := outcome{err: errors.New("electd: the work has called runtime.Goexit")}
		defer func() {
			// Lead must not return during a panic, or main could exit before it is printed.
			if value := recover(); value != nil {
				panic(value)
			}
			ended <- result
		}()
		err := work(ctx, epoch)
		result = outcome{ctx.Err() != nil && (err == nil || isCancellation(ctx, err)), err}
	}()
	return ended
}

// isCancellation reports whether the end of ctx has itself caused the error. A killed child and
// http.ErrServerClosed do not count, because grandchildren and handlers may still be running.
func isCancellation(ctx context.Context, err error) bool {
	// database/sql rolls a transaction back when its context ends.
	for _, known := range []error{ctx.Err(), causeOf(ctx), context.Canceled, sql.ErrTxDone} {
		if errors.Is(err, known) || quotes(err, known) {
			return true
		}
	}
	const queryCanceled = "57014"
	var postgres interface{ SQLState() string }
	return errors.As(err, &postgres) && postgres.SQLState() == queryCanceled
}

// quotes recognises the wrappers that keep only the text of an error: %v, and the status of gRPC.
func quotes(outer, inner error) bool {
	return strings.HasSuffix(outer.Error(), ": "+inner.Error()) ||
		strings.HasSuffix(outer.Error(), " desc = "+inner.Error())
}
