// SPDX-License-Identifier: Apache-2.0

package electd_test

import (
	"context"
	"electd"
	"fmt"
	"log"
	"net/http"
	"time"
)

// A server asks at each request, and treats an error as an unknown leader.
func ExampleGetView() {
	http.HandleFunc("/leader", func(w http.ResponseWriter, r *http.Request) {
		view, err := electd.GetView(r.Context(), electd.Wait(time.Second))
		if err != nil || view.Leader == nil {
			http.Error(w, "the leader is unknown", http.StatusServiceUnavailable)
			return
		}
		fmt.Fprintln(w, view.Leader.Host)
	})
}

func ExampleGetMembers() {
	list, err := electd.GetMembers(context.Background())
	if err != nil || !list.IsCurrent {
		return
	}
	for _, member := range list.Members {
		if member.Up && !member.Drained && member.Role != "witness" {
			fmt.Println(member.Name, "gets a share under decree", list.Decree)
		}
	}
}

// Follow does not fail while electd is absent, but reports an unknown leader.
func ExampleFollow() {
	ctx, cancel := context.WithCancel(context.Background())
	err := electd.Follow(ctx, func(view electd.View) {
		fmt.Println("the leader is known:", view.Leader != nil)
		cancel()
	}, electd.Socket("/nonexistent/electd.sock"))
	if err != nil {
		log.Fatal(err)
	}
	// Output: the leader is known: false
}

func ExampleLead() {
	err := electd.Lead(context.Background(), "app", func(ctx context.Context, epoch uint64) error {
		log.Println("leading under epoch", epoch)
		<-ctx.Done()
		return nil
	})
	if err != nil {
		log.Fatal(err)
	}
}
