// SPDX-License-Identifier: Apache-2.0

// main.py in Go.
package main

import (
	"context"
	"electd"
	"fmt"
	"log"
	"sort"
	"time"
)

func main() {
	for {
		var count int
		if _, err := fmt.Scan(&count); err != nil {
			return
		}
		times := make([]int, count)
		for i := range times {
			began := time.Now()
			if view, err := electd.GetView(context.Background()); view.Leader == nil {
				log.Fatal("no leader: ", err)
			}
			times[i] = int(time.Since(began))
		}
		sort.Ints(times)
		fmt.Println(times[count/2])
	}
}
