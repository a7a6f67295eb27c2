// SPDX-License-Identifier: Apache-2.0

// The reader of reading.py in Go.
package main

import (
	"bufio"
	"context"
	"electd"
	"encoding/json"
	"fmt"
	"log"
	"os"
	"os/signal"
	"syscall"
	"time"
)

func describe(m electd.Member) string {
	return fmt.Sprintf("%s,%s,%s,%t,%t", m.Name, m.Host, m.Labels["port"], m.Up, m.IsLocal)
}

func show(view electd.View) {
	words := []any{view.Epoch, "unknown"}
	if view.Leader != nil {
		words[1] = describe(*view.Leader)
	}
	for _, member := range view.Members {
		words = append(words, describe(member))
	}
	fmt.Println(words...)
	// The view belongs to the reader, so this must not count as a change.
	for _, member := range view.Members {
		member.Labels["port"] = "modified"
	}
}

func query(ctx context.Context) electd.View {
	limited, cancel := context.WithTimeout(ctx, 200*time.Millisecond)
	defer cancel()
	view, _ := electd.GetView(limited)
	return view
}

func poll(ctx context.Context) {
	for shown := ""; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		view := query(ctx)
		if text, _ := json.Marshal(view); string(text) != shown {
			shown = string(text)
			show(view)
		}
	}
}

func main() {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGTERM)
	defer cancel()
	if os.Args[len(os.Args)-1] == "poll" {
		poll(ctx)
	} else if os.Args[len(os.Args)-1] == "asked" {
		for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
			show(query(ctx))
		}
	} else if len(os.Args) > 1 {
		view, err := electd.GetView(ctx)
		if err != nil {
			log.Fatal(err)
		}
		show(view)
	} else if err := electd.Follow(ctx, show); err != nil {
		log.Fatal(err)
	}
}
