// SPDX-License-Identifier: Apache-2.0

package main

import (
	"context"
	"encoding/binary"
	"errors"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"
)

var ctx = context.Background()

// What kminion and Redpanda Console both ask for. Returns the committed offsets of each group.
func refresh(admin *kadm.Client, shown *overview) map[string]kadm.OffsetResponses {
	metadata := must(admin.Metadata(ctx))
	check(metadata.Topics.Error())
	shown.Brokers = len(metadata.Brokers)
	for _, directories := range must(admin.DescribeAllLogDirs(ctx, nil)) {
		check(directories.Error())
		expect(directories.Size() > 0, "the size of the logs")
	}
	topics := metadata.Topics.Names()
	for _, topic := range must(admin.DescribeTopicConfigs(ctx, topics...)) {
		check(topic.Err)
	}
	check(must(admin.ListStartOffsets(ctx, topics...)).Error())
	ends := must(admin.ListEndOffsets(ctx, topics...))
	check(ends.Error())
	committed := map[string]kadm.OffsetResponses{}
	for name, group := range must(admin.DescribeGroups(ctx, must(admin.ListGroups(ctx)).Groups()...)) {
		// DescribeGroups knows only classic groups, in Kafka too (KIP-1043).
		if !errors.Is(group.Err, kerr.GroupIDNotFound) {
			check(group.Err)
		}
		group.AssignedPartitions().Each(func(string, int32) { shown.Assigned[name]++ })
		committed[name] = must(admin.FetchOffsets(ctx, name))
		check(committed[name].Error())
		committed[name].Each(func(o kadm.OffsetResponse) { shown.Lag[name] += ends[o.Topic][o.Partition].Offset - o.At })
	}
	return committed
}

// In its offsetsTopic mode kminion decodes __consumer_offsets: every current commit must be found there.
func kminion(bootstrap []string, shown *overview) {
	client := must(kgo.NewClient(kgo.SeedBrokers(bootstrap...), kgo.ConsumeTopics(offsetsTopic)))
	defer client.Close()
	type commit struct {
		group, topic string
		partition    int32
		offset       int64
	}
	missing := map[commit]bool{}
	for group, offsets := range refresh(kadm.NewClient(client), shown) {
		offsets.Each(func(o kadm.OffsetResponse) { missing[commit{group, o.Topic, o.Partition, o.At}] = true })
	}
	for len(missing) > 0 {
		fetches := client.PollFetches(ctx)
		check(fetches.Err())
		for _, record := range fetches.Records() {
			if record.Value == nil { // A tombstone, which kminion does not decode.
				continue
			}
			switch binary.BigEndian.Uint16(record.Key) {
			case 0, 1:
				key, value := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
				check(errors.Join(key.ReadFrom(record.Key), value.ReadFrom(record.Value)))
				delete(missing, commit{key.Group, key.Topic, key.Partition, value.Offset})
			case 2:
				check(new(kmsg.GroupMetadataValue).ReadFrom(record.Value))
			}
		}
	}
}

func redpandaConsole(bootstrap []string, shown *overview) {
	client := must(kgo.NewClient(kgo.SeedBrokers(bootstrap...)))
	defer client.Close()
	admin := kadm.NewClient(client)
	// It shows a page only if the API behind it is advertised.
	pages := []kmsg.Key{
		kmsg.DeleteRecords, kmsg.OffsetCommit, kmsg.DeleteGroups, kmsg.OffsetDelete, kmsg.IncrementalAlterConfigs,
		kmsg.ListPartitionReassignments, kmsg.AlterPartitionAssignments, kmsg.DescribeClientQuotas,
		kmsg.DescribeUserSCRAMCredentials, kmsg.AlterUserSCRAMCredentials,
	}
	for id, versions := range must(admin.ApiVersions(ctx)) {
		check(versions.Err)
		for _, key := range pages {
			_, advertised := versions.KeyMaxVersion(key.Int16())
			expect(advertised, key.Name())
		}
		check(must(admin.DescribeBrokerConfigs(ctx, id))[0].Err)
	}
	refresh(admin, shown)
	must(admin.ListPartitionReassignments(ctx, must(admin.ListTopics(ctx)).TopicsSet()))
	must(admin.DescribeClientQuotas(ctx, false, nil))
	must(admin.DescribeUserSCRAMs(ctx))
}
