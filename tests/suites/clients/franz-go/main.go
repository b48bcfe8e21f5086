// SPDX-License-Identifier: Apache-2.0

// The client of ../driver.py with franz-go.
package main

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

var background = context.Background()

func must[T any](value T, err error) T {
	if err != nil {
		log.Panic(err)
	}
	return value
}

func options(name string) []kgo.Opt {
	prefix := func() string { return time.Now().Format("15:04:05.000 ") + name + " " }
	return []kgo.Opt{
		kgo.SeedBrokers(strings.Split(os.Args[2], ",")...),
		kgo.RecordPartitioner(kgo.ManualPartitioner()),
		kgo.MetadataMinAge(500 * time.Millisecond),
		kgo.FetchMaxWait(500 * time.Millisecond),
		kgo.WithLogger(kgo.BasicLogger(os.Stderr, kgo.LogLevelInfo, prefix)),
	}
}

func produce() {
	client := must(kgo.NewClient(options("producer")...))
	defer client.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		partition := int32(must(strconv.Atoi(lines.Text())) % 6)
		record := &kgo.Record{Topic: "numbers", Partition: partition, Value: []byte(lines.Text())}
		client.Produce(background, record, func(r *kgo.Record, err error) { must(r, err) })
	}
	must(0, client.Flush(background))
}

type member struct{ name, group string }

func (m member) options(more ...kgo.Opt) []kgo.Opt {
	all := append(options(m.group), kgo.ConsumerGroup(m.group), kgo.ConsumeTopics("numbers"),
		kgo.SessionTimeout(10*time.Second), kgo.HeartbeatInterval(500*time.Millisecond))
	switch _, protocol, _ := strings.Cut(m.group, "-"); protocol {
	case "eager":
		all = append(all, kgo.Balancers(kgo.RangeBalancer()))
	case "consumer":
		all = append(all, kgo.ServerSideBalancer())
	}
	return append(all, more...)
}

func (m member) report(fetches kgo.Fetches) []*kgo.Record {
	fetches.EachError(func(_ string, partition int32, err error) { log.Println(m.group, partition, err) })
	records := fetches.Records()
	for _, r := range records {
		fmt.Println("record", m.group, m.name, r.Partition, r.Offset, string(r.Value))
	}
	return records
}

func (m member) read(running context.Context) {
	client := must(kgo.NewClient(m.options(kgo.DisableAutoCommit(), kgo.BlockRebalanceOnPoll())...))
	defer client.Close()
	for running.Err() == nil {
		records := m.report(client.PollFetches(running))
		if err := client.CommitRecords(background, records...); err != nil {
			log.Println(m.group, err)
		} else {
			for _, r := range records {
				fmt.Println("committed", m.group, m.name, r.Partition, r.Offset+1)
			}
		}
		client.AllowRebalance()
	}
}

// franz-go does not retry the end of a transaction when it cannot connect; the application starts a new session.
func (m member) copy(running context.Context) {
	for err := m.copySession(running); err != nil; err = m.copySession(running) {
		if _, isNetwork := errors.AsType[*net.OpError](err); !isNetwork {
			log.Panic(err)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func (m member) copySession(running context.Context) error {
	session := must(kgo.NewGroupTransactSession(m.options(kgo.TransactionalID(m.group+"-"+m.name),
		kgo.FetchIsolationLevel(kgo.ReadCommitted()))...))
	defer session.Close()
	// This aborts what a killed predecessor left open; until then the group's offsets are not stable.
	if _, _, err := session.Client().ProducerID(background); err != nil {
		return err
	}
	for count := 1; running.Err() == nil; count++ {
		records := m.report(session.PollFetches(running))
		aborts := count%5 == 0
		var copies []*kgo.Record
		for _, r := range records {
			value := r.Value
			if aborts {
				value = []byte("aborted")
			}
			copies = append(copies, &kgo.Record{Topic: m.group, Partition: r.Partition, Value: value})
		}
		if err := session.Begin(); err != nil {
			return err
		}
		err := session.ProduceSync(background, copies...).FirstErr()
		if _, err := session.End(background, kgo.TransactionEndTry(err == nil && !aborts)); err != nil {
			return err
		}
	}
	return nil
}

func main() {
	if os.Args[1] == "produce" {
		produce()
		return
	}
	running, end := context.WithCancel(background)
	var members sync.WaitGroup
	for _, group := range os.Args[4:] {
		job := member.read
		if strings.HasPrefix(group, "copy-") {
			job = member.copy
		}
		members.Go(func() { job(member{os.Args[3], group}, running) })
	}
	must(io.Copy(io.Discard, os.Stdin))
	end()
	members.Wait()
}
