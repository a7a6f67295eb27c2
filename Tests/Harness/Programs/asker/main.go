// SPDX-License-Identifier: Apache-2.0

// main.py in Go.
package main

import (
	"context"
	"electd"
	"fmt"
	"log"
	"os"
	"sort"
	"time"
)

func main() {
	var options []electd.Option
	if len(os.Args) > 1 {
		wait, err := time.ParseDuration(os.Args[1] + "s")
		if err != nil {
			log.Fatal(err)
		}
		options = append(options, electd.Wait(wait))
	}
	for {
		var count int
		if _, err := fmt.Scan(&count); err != nil {
			return
		}
		times := make([]int, count)
		for i := range times {
			began := time.Now()
			if view, err := electd.GetView(context.Background(), options...); view.Leader == nil {
				log.Fatal("no leader: ", err)
			}
			times[i] = int(time.Since(began))
		}
		sort.Ints(times)
		fmt.Println(times[count/2])
	}
}
