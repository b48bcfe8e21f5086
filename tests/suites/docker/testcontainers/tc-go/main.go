// SPDX-License-Identifier: Apache-2.0

// Testcontainers for Go; see ../modules.py.
package main

import (
	"context"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/testcontainers/testcontainers-go"
	"github.com/testcontainers/testcontainers-go/modules/kafka"
	"github.com/twmb/franz-go/pkg/kgo"
)

func check(ctx context.Context) error {
	container, err := kafka.Run(ctx, os.Args[1]+":7.6.0", kafka.WithClusterID("test-cluster"))
	defer testcontainers.TerminateContainer(container, testcontainers.StopTimeout(0))
	if err != nil {
		return err
	}
	brokers, err := container.Brokers(ctx)
	if err != nil {
		return err
	}
	client, err := kgo.NewClient(kgo.SeedBrokers(brokers...), kgo.AllowAutoTopicCreation(),
		kgo.ConsumerGroup("g"), kgo.ConsumeTopics("t"))
	if err != nil {
		return err
	}
	defer client.Close()
	if err := client.ProduceSync(ctx, &kgo.Record{Topic: "t", Value: []byte("KRaft")}).FirstErr(); err != nil {
		return err
	}
	fetches := client.PollFetches(ctx)
	fetches.EachRecord(func(record *kgo.Record) { fmt.Printf("ok %s\n", record.Value) })
	return fetches.Err()
}

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if err := check(ctx); err != nil {
		log.Fatal(err)
	}
}
