// SPDX-License-Identifier: Apache-2.0
// What `--help` prints for Kafka's tools; app/cli/usage.h has those for topics, groups and security.
// Defaults stand in parentheses. pure
#pragma once

#include <string_view>

namespace ottla::app {

inline constexpr std::string_view kKafkaClientMetricsUsage =
    R"~(usage: kafka-client-metrics --bootstrap-server HOST:PORT [--command-config FILE]
  --list | --describe [--name NAME] | --delete --name NAME
  --alter --name NAME | --generate-name  [--metrics PREFIX,...] [--interval MS] [--match k=v,...]
  an empty value restores the default)~";
inline constexpr std::string_view kKafkaRunClassUsage =
    R"~(usage: kafka-run-class CLASS [OPTION]...
  CLASS: the main class of a tool that `ottla help tools` lists, from Kafka 3 or 4, such as
      kafka.tools.GetOffsetShell or org.apache.kafka.tools.TopicCommand)~";
inline constexpr std::string_view kKafkaConsoleConsumerUsage =
    R"~(usage: kafka-console-consumer --bootstrap-server HOST:PORT [--command-config FILE]
  --topic TOPIC | --include REGEX  [--group GROUP | --partition N [--offset N|earliest|latest]]
  [--from-beginning] [--max-messages N] [--timeout-ms MS] [--isolation-level LEVEL]
  [--command-property key=value]... [--formatter-property key=value]... [--formatter-config FILE]
  formatter properties: print.timestamp, print.partition, print.offset, print.headers, print.key,
      print.value, key.separator, line.separator, headers.separator, null.literal, and
      key.deserializer, value.deserializer and headers.deserializer (Kafka's, except for List)
  [--formatter CLASS]: Kafka's Default, NoOp, Offsets, GroupMetadata or TransactionLog formatter)~";
inline constexpr std::string_view kKafkaConsoleShareConsumerUsage =
    R"~(usage: kafka-console-share-consumer --bootstrap-server HOST:PORT [--command-config FILE]
  --topic TOPIC [--group GROUP] [--release | --reject] [--reject-message-on-error]
  [--max-messages N] [--timeout-ms MS]
  [--command-property key=value]... [--formatter-property key=value]... [--formatter-config FILE]
  formatter properties: print.delivery, and those of kafka-console-consumer)~";
inline constexpr std::string_view kKafkaConsoleProducerUsage =
    R"~(usage: kafka-console-producer --bootstrap-server HOST:PORT [--command-config FILE]
  --topic TOPIC [--compression-codec [CODEC]] [--request-required-acks ACKS] [--sync]
  [--command-property key=value]... [--reader-property key=value]... [--reader-config FILE]
  reader properties: parse.key, key.separator, parse.headers, headers.delimiter,
      headers.separator, headers.key.separator, null.marker, ignore.error)~";
inline constexpr std::string_view kKafkaConsumerPerfTestUsage =
    R"~(usage: kafka-consumer-perf-test --bootstrap-server HOST:PORT [--command-config FILE]
  --topic TOPIC | --include REGEX  --num-records N [--group GROUP] [--from-latest]
  [--timeout MS (10000)] [--fetch-size BYTES (1048576)] [--command-property key=value]...
  [--show-detailed-stats [--reporting-interval MS (5000)]] [--hide-header] [--date-format FORMAT])~";
inline constexpr std::string_view kKafkaDeleteRecordsUsage =
    R"~(usage: kafka-delete-records --bootstrap-server HOST:PORT [--command-config FILE]
  --offset-json-file FILE
  FILE: {"version": 1, "partitions": [{"topic": "t", "partition": 0, "offset": 5}]}; -1 is the end)~";
inline constexpr std::string_view kKafkaFeaturesUsage =
    R"~(usage: kafka-features --bootstrap-server HOST:PORT [--command-config FILE]
  or with --bootstrap-controller HOST:PORT
  describe [--node-id ID]
  upgrade --feature NAME=LEVEL... | --release-version VERSION  [--dry-run]
  downgrade --feature NAME=LEVEL... | --release-version VERSION  [--unsafe] [--dry-run]
  disable --feature NAME... [--unsafe] [--dry-run]
  version-mapping [--release-version VERSION]
  feature-dependencies --feature NAME=LEVEL...)~";
inline constexpr std::string_view kKafkaGetOffsetsUsage =
    R"~(usage: kafka-get-offsets --bootstrap-server HOST:PORT [--command-config FILE]
  [--topic REGEX] [--partitions 0,1] | [--topic-partitions REGEX:0,REGEX:2-5,...]
  [--time latest|earliest|max-timestamp|earliest-local|MS] [--exclude-internal-topics])~";
inline constexpr std::string_view kKafkaGroupsUsage =
    R"~(usage: kafka-groups --bootstrap-server HOST:PORT [--command-config FILE]
  --list [--consumer | --share | --streams | [--group-type TYPE] [--protocol PROTOCOL]])~";
inline constexpr std::string_view kKafkaLeaderElectionUsage =
    R"~(usage: kafka-leader-election --bootstrap-server HOST:PORT [--command-config FILE]
  --election-type preferred|unclean
  --all-topic-partitions | --topic TOPIC --partition N | --path-to-json-file FILE
  FILE: {"partitions": [{"topic": "t", "partition": 0}]})~";
inline constexpr std::string_view kKafkaLogDirsUsage =
    R"~(usage: kafka-log-dirs --bootstrap-server HOST:PORT [--command-config FILE]
  --describe [--broker-list 1,2] [--topic-list a,b])~";
inline constexpr std::string_view kKafkaMetadataQuorumUsage =
    R"~(usage: kafka-metadata-quorum --bootstrap-server HOST:PORT [--command-config FILE]
  or with --bootstrap-controller HOST:PORT
  describe --status | --replication [--human-readable]
  add-controller [--dry-run], with the new controller's configuration as --command-config
  remove-controller --controller-id ID --controller-directory-id UUID [--dry-run])~";
inline constexpr std::string_view kKafkaProducerPerfTestUsage =
    R"~(usage: kafka-producer-perf-test --bootstrap-server HOST:PORT [--command-config FILE]
  --topic TOPIC --num-records N --throughput RECORDS_PER_SECOND|-1
  --record-size BYTES | --payload-file FILE [--payload-delimiter TEXT] | --payload-monotonic
  [--command-property key=value...] [--warmup-records N] [--reporting-interval MS (5000)]
  [--key-distribution none|range|random --record-key-range N] [--random-seed N]
  [--transactional-id ID] [--transaction-duration-ms MS (3000)]
  properties: acks, batch.size, buffer.memory, compression.type, linger.ms,
      max.in.flight.requests.per.connection)~";
inline constexpr std::string_view kKafkaReassignPartitionsUsage =
    R"~(usage: kafka-reassign-partitions --bootstrap-server HOST:PORT [--command-config FILE]
  --generate --topics-to-move-json-file FILE --broker-list 1,2,3 [--disable-rack-aware]
  --execute --reassignment-json-file FILE [--additional] [--throttle BYTES_PER_SECOND]
      [--replica-alter-log-dirs-throttle BYTES_PER_SECOND] [--disallow-replication-factor-change]
  --verify | --cancel  --reassignment-json-file FILE [--preserve-throttles]
  --list)~";
inline constexpr std::string_view kKafkaShareGroupsUsage =
    R"~(usage: kafka-share-groups --bootstrap-server HOST:PORT [--command-config FILE]
  --list [--state [STATES]]
  --describe GROUPS [--offsets | --members | --state] [--verbose]
  --delete GROUPS
  --delete-offsets --group GROUP --topic TOPIC...
  --reset-offsets GROUPS --all-topics | --topic TOPIC[:0,1,2]...  [--dry-run | --execute] [--export]
      --to-earliest | --to-latest | --to-current | --to-offset N | --to-datetime TIME |
      --from-file FILE
  GROUPS: --group GROUP... | --all-groups)~";
inline constexpr std::string_view kKafkaStreamsGroupsUsage =
    R"~(usage: kafka-streams-groups --bootstrap-server HOST:PORT [--command-config FILE]
  --list [--state [STATES]]
  --describe GROUPS [--offsets | --members | --state] [--verbose]
  --delete GROUPS [--delete-all-internal-topics]
  --delete-offsets --group GROUP TOPICS
  --reset-offsets GROUPS TOPICS [--dry-run | --execute] [--export]
      [--delete-all-internal-topics | --delete-internal-topic TOPIC...]
      --to-earliest | --to-latest | --to-current | --to-offset N | --shift-by N |
      --to-datetime TIME | --by-duration SPAN | --from-file FILE
  GROUPS: --group GROUP... | --all-groups
  TOPICS: --input-topic TOPIC[:0,1,2]... | --all-input-topics)~";
inline constexpr std::string_view kKafkaTransactionsUsage =
    R"~(usage: kafka-transactions --bootstrap-server HOST:PORT [--command-config FILE]
  list [--duration-filter MS] [--transactional-id-pattern REGEX]
  describe --transactional-id ID
  describe-producers --topic TOPIC --partition N [--broker-id ID]
  find-hanging --broker-id ID | --topic TOPIC [--partition N]  [--max-transaction-timeout MIN (15)]
  abort --topic TOPIC --partition N
      --start-offset N | --producer-id N --producer-epoch N --coordinator-epoch N
  forceTerminateTransaction --transactionalId ID)~";

}  // namespace ottla::app
