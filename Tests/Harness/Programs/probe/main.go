// SPDX-License-Identifier: Apache-2.0

// The probe of lead_probes.py in Go.
package main

import (
	"context"
	"electd"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
)

func work(ctx context.Context, epoch uint64) error {
	fmt.Println("working under epoch", epoch)
	<-ctx.Done()
	if os.Getenv("PROBE_WAITS") != "" {
		fmt.Println("stopping")
		fmt.Scanln()
	}
	fmt.Println("stopped")
	return nil
}

func main() {
	var options []electd.Option
	if os.Getenv("PROBE_CALLBACK") != "" {
		options = append(options, electd.OnOverrun(func(epoch uint64) { fmt.Println("overrun", epoch) }))
	}
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	if err := electd.Lead(ctx, "app-Go"+os.Getenv("PROBE_SUFFIX"), work, options...); err != nil {
		log.Fatal(err)
	}
}
