// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/binary"
	"errors"
	"maps"
	"slices"

	"github.com/IBM/sarama"
	"github.com/twmb/franz-go/pkg/kmsg"
)

// kafka_exporter speaks as a client of Kafka 2.0, and asks for groups in version 0.
func kafkaExporter(bootstrap []string, shown *overview) {
	config := sarama.NewConfig()
	config.Version = sarama.V2_0_0_0
	client := must(sarama.NewClient(bootstrap, config))
	defer client.Close()
	for _, topic := range must(client.Topics()) {
		for _, partition := range must(client.Partitions(topic)) {
			leader := must(client.Leader(topic, partition)).ID()
			expect(slices.Contains(must(client.InSyncReplicas(topic, partition)), leader), "a leader in sync")
			must(client.GetOffset(topic, partition, sarama.OffsetOldest))
			must(client.GetOffset(topic, partition, sarama.OffsetNewest))
		}
	}
	for _, known := range client.Brokers() {
		shown.Brokers++
		broker := must(client.Broker(known.ID()))
		listed := must(broker.ListGroups(&sarama.ListGroupsRequest{}))
		request := sarama.DescribeGroupsRequest{Groups: slices.Collect(maps.Keys(listed.Groups))}
		for _, group := range must(broker.DescribeGroups(&request)).Groups {
			expect(group.Err == sarama.ErrNoError, "a description of "+group.GroupId)
			for _, member := range group.Members {
				shown.Assigned[group.GroupId] += len(must(member.GetMemberAssignment()).Topics["numbers"])
			}
			fetch := sarama.OffsetFetchRequest{ConsumerGroup: group.GroupId, Version: 4}
			for topic, partitions := range must(broker.FetchOffset(&fetch)).Blocks {
				for partition, block := range partitions {
					end := must(client.GetOffset(topic, partition, sarama.OffsetNewest))
					shown.Lag[group.GroupId] += end - block.Offset
				}
			}
		}
	}
}

// Burrow learns commits and owners only from the records of __consumer_offsets.
func burrow(bootstrap []string, shown *overview) {
	config := sarama.NewConfig()
	config.Version = sarama.V2_8_0_0
	client := must(sarama.NewClient(bootstrap, config))
	defer client.Close()
	shown.Brokers = len(client.Brokers())
	latest := map[string][]byte{}
	for _, partition := range must(client.Partitions(offsetsTopic)) {
		readLatest(client, partition, latest)
	}
	for key, value := range latest {
		if value == nil { // A tombstone.
			continue
		}
		switch binary.BigEndian.Uint16([]byte(key)) {
		case 0, 1:
			name, commit := kmsg.NewOffsetCommitKey(), kmsg.NewOffsetCommitValue()
			check(errors.Join(name.ReadFrom([]byte(key)), commit.ReadFrom(value)))
			expect(slices.Contains([]int16{0, 1, 3, 4}, commit.Version), "a commit in a version that Burrow decodes")
			shown.Lag[name.Group] += must(client.GetOffset(name.Topic, name.Partition, sarama.OffsetNewest)) - commit.Offset
		case 2:
			name, group := kmsg.NewGroupMetadataKey(), kmsg.NewGroupMetadataValue()
			check(errors.Join(name.ReadFrom([]byte(key)), group.ReadFrom(value)))
			expect(group.Version <= 3, "a group in a version that Burrow decodes")
			for _, member := range group.Members {
				assignment := kmsg.NewConsumerMemberAssignment()
				check(assignment.ReadFrom(member.Assignment))
				shown.Assigned[name.Group] += len(assignment.Topics[0].Partitions)
			}
		}
	}
}

// Reads a partition of __consumer_offsets to its end, and keeps the last value of each key.
func readLatest(client sarama.Client, partition int32, latest map[string][]byte) {
	leader := must(client.Leader(offsetsTopic, partition))
	next := must(client.GetOffset(offsetsTopic, partition, sarama.OffsetOldest))
	for end := must(client.GetOffset(offsetsTopic, partition, sarama.OffsetNewest)); next < end; {
		request := sarama.FetchRequest{Version: 11, MaxBytes: 1 << 20, SessionEpoch: -1}
		request.AddBlock(offsetsTopic, partition, next, 1<<20, -1)
		block := must(leader.Fetch(&request)).GetBlock(offsetsTopic, partition)
		expect(block.Err == sarama.ErrNoError, "records of "+offsetsTopic)
		for _, records := range block.RecordsSet {
			next = records.RecordBatch.LastOffset() + 1
			if records.RecordBatch.Control {
				continue
			}
			for _, record := range records.RecordBatch.Records {
				latest[string(record.Key)] = record.Value
			}
		}
	}
}
