// SPDX-License-Identifier: Apache-2.0

// The plain idempotent producer of a chaos run that keeps several requests in flight.
// Arguments, input and output are those of tests/suites/cluster/workload.py.
package main

import (
	"context"
	"fmt"
	"io"
	"math/rand"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const (
	name       = "franz-produce"
	burst      = 4
	produceKey = 0
)

// pipelining counts the Produce requests that were written before an earlier one had its response.
type pipelining struct {
	sync.Mutex
	inFlight map[int32]int
	count    atomic.Int64
}

func (p *pipelining) OnBrokerWrite(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	p.Lock()
	defer p.Unlock()
	if key == produceKey && err == nil {
		p.inFlight[broker.NodeID]++
	}
}

func (p *pipelining) OnBrokerRead(broker kgo.BrokerMetadata, key int16, _ int, _, _ time.Duration, err error) {
	p.Lock()
	defer p.Unlock()
	if key != produceKey {
		return
	}
	if err == nil && p.inFlight[broker.NodeID] > 1 {
		p.count.Add(1)
	}
	p.inFlight[broker.NodeID] = 0
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func delivered(record *kgo.Record, err error) {
	if err == nil {
		fmt.Println("ack", string(record.Value), record.Offset)
	} else {
		fmt.Println("error", string(record.Value), err)
	}
}

func main() {
	partitions, rate := must(strconv.Atoi(os.Args[3])), must(strconv.Atoi(os.Args[4]))
	chance := rand.New(rand.NewSource(must(strconv.ParseInt(os.Args[5], 10, 64))))
	pipelined := &pipelining{inFlight: map[int32]int{}}
	client := must(kgo.NewClient(
		kgo.SeedBrokers(strings.Split(os.Args[1], ",")...), kgo.ClientID(name), kgo.DefaultProduceTopic(os.Args[2]),
		kgo.RecordPartitioner(kgo.ManualPartitioner()), kgo.ProducerLinger(0), kgo.WithHooks(pipelined),
		// Shorter than most faults, so that requests are sent again while the first attempt may still arrive.
		kgo.ProduceRequestTimeout(3*time.Second), kgo.RequestTimeoutOverhead(time.Second),
		kgo.MetadataMinAge(time.Second), kgo.MetadataMaxAge(5*time.Second),
		// A rejected sequence number is an error, not a reason to start over with a new epoch.
		kgo.StopProducerOnDataLossDetected(),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, nil))))

	var stopping atomic.Bool
	go func() {
		for sequence, last := 0, false; !last; time.Sleep(burst * time.Second / time.Duration(rate)) {
			last = stopping.Load()
			partition := int32(chance.Intn(partitions))
			for range burst {
				sequence++
				value := fmt.Sprintf("%s:%d", name, sequence)
				fmt.Println("send", value, partition, 0)
				client.Produce(context.Background(), &kgo.Record{Partition: partition, Value: []byte(value)}, delivered)
				time.Sleep(200 * time.Microsecond)
			}
		}
		if err := client.Flush(context.Background()); err != nil || pipelined.count.Load() == 0 {
			fmt.Println("error", name, "flush:", err, "pipelined requests:", pipelined.count.Load())
		}
		fmt.Println("done", name)
	}()
	_, _ = os.Stdin.Read(make([]byte, 1))
	stopping.Store(true)
	_, _ = io.Copy(io.Discard, os.Stdin)
}
