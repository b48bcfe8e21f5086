// SPDX-License-Identifier: Apache-2.0

// Two share consumers of franz-go. Arguments, behaviour and output are described in tests/suites/cluster/share_workload.py.
package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

func work() {
	var failed atomic.Bool
	client, err := kgo.NewClient(kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ConsumeTopics(os.Args[2]),
		kgo.ShareGroup(os.Args[3]), kgo.ShareAckCallback(func(_ *kgo.Client, results kgo.ShareAckResults) {
			for _, result := range results {
				if result.Err != nil {
					failed.Store(true)
					fmt.Println("unconfirmed", result.Partition, result.Err)
				}
			}
		}))
	if err != nil {
		panic(err)
	}
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(_ string, _ int32, err error) { fmt.Println("error", err) })
		time.Sleep(300 * time.Millisecond)
		accepted := []any{"confirmed"}
		fetches.EachRecord(func(record *kgo.Record) {
			value, _ := strconv.Atoi(string(record.Value))
			fmt.Println("got", value, record.DeliveryCount())
			switch {
			case value%10 == 3:
				record.Ack(kgo.AckReject)
			case value%10 == 7 && record.DeliveryCount() == 1:
				record.Ack(kgo.AckRelease)
			default:
				record.Ack(kgo.AckAccept)
				accepted = append(accepted, value)
			}
		})
		if client.FlushAcks(context.Background()) == nil && !failed.Swap(false) {
			fmt.Println(accepted...)
		}
	}
}

func main() {
	go work()
	go work()
	io.Copy(io.Discard, os.Stdin)
}
