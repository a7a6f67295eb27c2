// SPDX-License-Identifier: Apache-2.0

// A web server that answers with the leader's host. Its standard input is the listening socket.
package main

import (
	"electd"
	"fmt"
	"log"
	"net"
	"net/http"
	"os"
	"time"
)

func main() {
	listener, err := net.FileListener(os.Stdin)
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.Serve(listener, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		view, err := electd.GetView(r.Context(), electd.Wait(time.Second))
		if err != nil || view.Leader == nil {
			fmt.Fprint(w, "unknown")
			return
		}
		fmt.Fprint(w, view.Leader.Host)
	})))
}
