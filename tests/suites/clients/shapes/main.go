// SPDX-License-Identifier: Apache-2.0

// The readers for Go, in the versions of go.mod or old.mod. Arguments: LIBRARY, and then those that readers.py describes.
package main

import (
	"context"
	"fmt"
	"os"
	"strconv"
	"strings"

	"github.com/IBM/sarama"
	"github.com/segmentio/kafka-go"
	"github.com/twmb/franz-go/pkg/kgo"
)

type job struct {
	name, topic, group string
	committed          bool
	bytes              int32
}

var readers = map[string]func(job){"franz-go": readFranz, "kafka-go": readKafkaGo, "sarama": readSarama}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func (j job) print(offset int64, key, value []byte) {
	fmt.Println(j.name, offset, string(key), len(value))
}

func readFranz(j job) {
	isolation := kgo.ReadUncommitted()
	if j.committed {
		isolation = kgo.ReadCommitted()
	}
	pollFranz(j, kgo.FetchIsolationLevel(isolation))
}

func pollFranz(j job, option kgo.Opt) {
	client := must(kgo.NewClient(kgo.SeedBrokers(os.Args[2]), kgo.ConsumeTopics(j.topic),
		kgo.FetchMaxPartitionBytes(j.bytes), option))
	for {
		fetches := client.PollFetches(context.Background())
		fetches.EachError(func(topic string, _ int32, err error) { fmt.Println(topic, err) })
		fetches.EachRecord(func(record *kgo.Record) { j.print(record.Offset, record.Key, record.Value) })
	}
}

func readKafkaGo(j job) {
	config := kafka.ReaderConfig{Brokers: os.Args[2:3], Topic: j.topic, MaxBytes: int(j.bytes)}
	if j.committed {
		config.IsolationLevel = kafka.ReadCommitted
	}
	for reader := kafka.NewReader(config); ; {
		record := must(reader.ReadMessage(context.Background()))
		j.print(record.Offset, record.Key, record.Value)
	}
}

func readSarama(j job) {
	config := sarama.NewConfig()
	if !config.Version.IsAtLeast(sarama.V2_1_0_0) {
		config.Version = sarama.V2_1_0_0
	}
	config.Consumer.Fetch.Default = j.bytes
	if j.committed {
		config.Consumer.IsolationLevel = sarama.ReadCommitted
	}
	consumer := must(sarama.NewConsumer(os.Args[2:3], config))
	for record := range must(consumer.ConsumePartition(j.topic, 0, sarama.OffsetOldest)).Messages() {
		j.print(record.Offset, record.Key, record.Value)
	}
}

func main() {
	for _, name := range os.Args[3:] {
		parts := strings.Split(name, ",")
		go readers[os.Args[1]](job{name, parts[0], parts[3], parts[1] == "read_committed", int32(must(strconv.Atoi(parts[2])))})
	}
	select {}
}
