// SPDX-License-Identifier: Apache-2.0
// How each verb of the `ottla` program is called: what `ottla VERB --help` prints, and what a verb that
// was called wrongly complains with, so that both say the same.
// pure
#pragma once

#include <string_view>

namespace ottla::app {

/// What each of them begins with.
inline constexpr std::string_view kUsage = "usage: ottla ";

inline constexpr std::string_view kStartUsage =
    "usage: ottla start [FILE] [--override key=value]... [--when-ready TEXT] [--container]\n"
    "       --container: apply the rules of the container image (docs/DOCKER.md)\n"
    "       --when-ready: also log TEXT when the node is ready, for scripts that wait for that "
    "line";
inline constexpr std::string_view kTopicUsage =
    "usage: ottla topic list | describe [NAME]... | delete NAME... [--yes]\n"
    "       ottla topic create NAME [--partitions N] [--replication-factor N]\n"
    "             [--config key=value]... [--if-not-exists]\n"
    "       ottla topic alter NAME [--partitions N] [--config key=value]...\n"
    "             [--delete-config key]...\n"
    "       ottla topic trash | purge NAME [--id ID]\n"
    "       ottla topic undelete NAME [--id ID] [--as NAME] [--accept-loss]\n"
    "             [--config key=value]...\n"
    "       ottla topic reassign NAME... [--brokers 1,2,3] [--replication-factor N]\n"
    "             [--execute [--at-once N] [--throttle RATE]] | --cancel\n"
    "       ottla topic balance [NAME]... [--execute [--at-once N] [--throttle RATE]]\n"
    "       ottla topic moves [--throttle RATE|off]\n"
    "       ottla topic replicate [--replication-factor N] [--execute] [--at-once N]\n"
    "                             [--throttle RATE]\n"
    "       ottla topic elect-leaders [NAME]... [--unclean]\n"
    "       reassign and balance print a plan; --execute carries it out, --at-once N moves at a "
    "time\n"
    "       --unclean: also elect a replica outside the ISR, which can lose acknowledged records";
inline constexpr std::string_view kClusterUsage =
    "usage: ottla cluster health | new-id\n"
    "       ottla cluster balancer [--moves | --load]\n"
    "       health: check the quorum, brokers, leaders and replicas\n"
    "       new-id: print a random cluster.id for a new cluster; it needs no broker";
inline constexpr std::string_view kQuorumUsage =
    "usage: ottla quorum describe\n"
    "       ottla quorum add-voter ID HOST:PORT [--listener NAME]\n"
    "       ottla quorum remove-voter ID [--force]\n"
    "       ottla quorum unregister ID\n"
    "       ottla quorum recover [FILE] [--override KEY=VALUE]... [--from DIR]... [--use DIR]\n"
    "           [--voters ID@HOST:PORT,...] [--accept-loss] [--execute]\n"
    "       recover: prepare a stopped node for a new quorum, after the old one is lost\n"
    "       unregister: forget a controller that is gone, so that it limits no feature level\n"
    "       HOST:PORT: the address of the new voter's controller listener\n"
    "       --force: remove a voter although it is still running";
inline constexpr std::string_view kBrokerUsage =
    "usage: ottla broker list\n"
    "       ottla broker decommission ID... [--execute [--no-wait | --accept-loss] | --cancel]\n"
    "       ottla broker drain ID [--log-dir DIR] [--accept-loss]\n"
    "                          [--execute [--at-once N] [--throttle RATE]]\n"
    "       ottla broker uncordon ID\n"
    "       ottla broker unregister ID [--force]\n"
    "       drain prints a plan; --execute carries it out, --at-once N moves at a time\n"
    "       --force: unregister a broker although it still has replicas";
inline constexpr std::string_view kGroupUsage =
    "usage: ottla group list | describe GROUP... | rebalances GROUP... | delete GROUP...\n"
    "       ottla group members GROUP...\n"
    "       ottla group redrive GROUP [--from TOPIC] [--cause CAUSE] [--execute]\n"
    "       ottla group reset-offsets GROUP --all-topics | --topic TOPIC[:0,1,2]...\n"
    "             --to-earliest | --to-latest | --to-current | --to-offset N | --shift-by N |\n"
    "             --to-datetime TIME | --by-duration SPAN  [--execute]\n"
    "       TIME: 2026-01-31T12:00:00.000 (UTC), or '2026-01-31 12:00:00 +01:00'\n"
    "       SPAN: ISO 8601, such as PT15M";
inline constexpr std::string_view kTxnUsage =
    "usage: ottla txn list | describe ID... | find-hanging [TOPIC]...\n"
    "       ottla txn abort ID    (in all its partitions; the producer is fenced)\n"
    "       ottla txn abort --topic TOPIC --partition N --start-offset N    (a hanging "
    "transaction)\n"
    "             [--force]    (although no coordinator lists its producer)";
inline constexpr std::string_view kAuditUsage =
    "usage: ottla audit verify [FILE] [--key-file FILE] [--expect HASH]... [--partial]\n"
    "       FILE is read with its rotated files; the default is standard input\n"
    "       --expect: require a line with this hash; --partial: allow expired lines at the start";
inline constexpr std::string_view kProduceUsage =
    "usage: ottla produce TOPIC [--file PATH]... [--input lines|json|whole] [--key KEY]\n"
    "             [--key-separator TEXT] [--header KEY=VALUE]... [--partition N | --repartition]\n"
    "             [--compression none|gzip|snappy|lz4|zstd] [--deliver-at WHEN] [--expires-at "
    "WHEN]\n"
    "             [--encode] [--encode-key] [--avro-json] [--schema-registry URL]\n"
    "             [--value-subject S] [--value-version N | --value-schema-id N]\n"
    "             [--key-subject S] [--key-version N | --key-schema-id N]\n"
    "             [--value-message NAME] [--key-message NAME]";
inline constexpr std::string_view kConsumeUsage =
    "usage: ottla consume TOPIC... [--group GROUP | --partition N[,N]...]\n"
    "             [--from-beginning | --offset OFFSET | --since TIME] [--until TIME] [--to-end]\n"
    "             [--max-messages N] [--idle-ms N] [--keys] [--headers] [--format FORMAT]\n"
    "             [--isolation-level read_uncommitted|read_committed]\n"
    "             [--share] [--release | --reject]\n"
    "             [--decode [--avro-json] [--schema-registry URL]]";
inline constexpr std::string_view kSchemaUsage =
    "usage: ottla schema list [SUBJECT] [--deleted] [--schema-registry URL]\n"
    "       ottla schema get SUBJECT [VERSION] [--deleted] | get --id ID\n"
    "       ottla schema register|check SUBJECT FILE [--type avro|protobuf|json] [--normalize]\n"
    "             [--reference NAME=SUBJECT[@VERSION]]...\n"
    "       ottla schema diff SUBJECT [OLD] [NEW | --file FILE]\n"
    "       ottla schema delete SUBJECT VERSION | --all-versions  [--permanent]";
inline constexpr std::string_view kApplyUsage =
    "usage: ottla apply FILE [--dry-run] [--prune] [--widen-access] [--schema-registry URL]";
inline constexpr std::string_view kClientUsage =
    "usage: ottla client list [--topic TOPIC] [--limit N]";
inline constexpr std::string_view kQuotaUsage =
    "usage: ottla quota list [ENTITY] | set QUOTA=N... ENTITY | remove QUOTA... ENTITY\n"
    "       ENTITY: --user U | --default-user, --client-id C | --default-client-id,\n"
    "               or --ip A | --default-ip\n"
    "       QUOTA: producer_byte_rate, consumer_byte_rate, request_percentage,\n"
    "              controller_mutation_rate; connection_creation_rate (with --ip)";
inline constexpr std::string_view kAclUsage =
    "usage: ottla acl list [RESOURCE] [--user USER] [--effect allow|deny] [--host ADDRESS]\n"
    "       ottla acl allow|deny USER OPERATION[,OPERATION]... RESOURCE... [--host ADDRESS]\n"
    "       ottla acl remove [RESOURCE] [--user USER] [--operation OPERATION] | --all\n"
    "             [--effect allow|deny] [--host ADDRESS] [--dry-run] [--widen-access]\n"
    "       ottla acl check USER OPERATION RESOURCE [--host ADDRESS] [--exit-code]\n"
    "       RESOURCE: topic:NAME, group:NAME, transactional-id:NAME, cluster; NAME* is a prefix";
inline constexpr std::string_view kUserUsage =
    "usage: ottla user list [NAME]... | set NAME < PASSWORD | remove NAME\n"
    "             [--mechanism SCRAM-SHA-256|SCRAM-SHA-512] [--iterations N]";
inline constexpr std::string_view kTokenUsage =
    "usage: ottla token create [--owner USER] [--renewer USER]... [--max-lifetime-ms N]\n"
    "       ottla token list [--owner USER]... [--show-hmac]\n"
    "       ottla token renew|expire ID [--period-ms N]";
inline constexpr std::string_view kStorageUsage =
    "usage: ottla storage close DIR... [--accept-loss]\n"
    "       ottla storage orphans [FILE] [--override key=value]... [--dry-run]\n"
    "             [--older-than TIME] [--unknown-topics]";
inline constexpr std::string_view kRestoreUsage =
    "usage: ottla restore [FILE] [--override key=value]... [--dry-run] [--brokers 1,2,3]\n"
    "             [--standalone] [--accept-loss] [--force] [--ignore-formatted]\n"
    "             [--at TIME] [--reattach] [--point-rights] [--output table|json]\n"
    "             [--rehearse [--topic NAME]...]\n"
    "       ottla restore [FILE] --list [--topic NAME]... [--verify]\n"
    "       ottla restore [FILE] --release TIME | --reclaim [--force]";
inline constexpr std::string_view kInspectUsage =
    "usage: ottla inspect [segment|index|timeindex|txnindex|journal|snapshot|checkpoint|"
    "quorum-state|metadata|sums] FILE|FOLDER... [--records] [--entries] [--output table|json]\n"
    "       ottla inspect message [--output json] < lines";
inline constexpr std::string_view kConfigUsage =
    "usage: ottla config describe RESOURCE [--all]\n"
    "       ottla config alter RESOURCE [--set key=value]... [--unset key]...\n"
    "       RESOURCE: topic NAME | broker ID | brokers | group NAME\n"
    "       ottla config check FILE [--override key=value]... [--strict]\n"
    "       ottla config document";
inline constexpr std::string_view kCompletionUsage = "usage: ottla completion bash|zsh|fish";
inline constexpr std::string_view kDoctorUsage = "usage: ottla doctor [--cluster-id ID]";
inline constexpr std::string_view kMigrateUsage = "usage: ottla migrate check";
inline constexpr std::string_view kMirrorUsage =
    "usage: ottla mirror create NAME [--source HOST:PORT] [--source-config FILE] [--set K=V]...\n"
    "             [--adopt [--accept-loss]] [--dry-run]\n"
    "       ottla mirror alter NAME [--source HOST:PORT] [--source-config FILE] [--set K=V]...\n"
    "             [--unset K]... [--adopt [--accept-loss]] [--dry-run]\n"
    "       ottla mirror list\n"
    "       ottla mirror describe NAME [--groups | --settings | --findings]\n"
    "       ottla mirror pause NAME TOPIC... | --all-topics\n"
    "       ottla mirror resume NAME TOPIC... | --all-topics [--accept-loss]\n"
    "       ottla mirror promote NAME TOPIC... | --all-topics [--execute] [--accept-loss]\n"
    "       ottla mirror failover NAME TOPIC... | --all-topics [--execute]\n"
    "       ottla mirror delete NAME";
inline constexpr std::string_view kFeatureUsage =
    "usage: ottla feature list\n"
    "       ottla feature upgrade NAME=LEVEL... [--dry-run]\n"
    "       ottla feature downgrade NAME=LEVEL... | disable NAME... [--unsafe] [--dry-run]";
inline constexpr std::string_view kProfileUsage =
    "usage: ottla profile list | use NAME | use --none | remove NAME\n"
    "       ottla profile set NAME --bootstrap-server HOST:PORT[,...] [--command-config FILE]";

inline constexpr std::string_view kKafkaTopicsUsage =
    "usage: kafka-topics --bootstrap-server HOST:PORT[,...] [--command-config FILE] ACTION\n"
    "  --list [--topic NAME|REGEX] [--exclude-internal]\n"
    "  --describe [--topic NAME|REGEX | --topic-id ID] [--exclude-internal] [--if-exists]\n"
    "      [--partition-size-limit-per-response N]\n"
    "      [--under-replicated-partitions] [--unavailable-partitions]\n"
    "      [--under-min-isr-partitions] [--at-min-isr-partitions] [--topics-with-overrides]\n"
    "  --create --topic NAME [--partitions N] [--replication-factor N]\n"
    "      [--replica-assignment BROKERS] [--config key=value]... [--if-not-exists]\n"
    "  --alter --topic NAME|REGEX --partitions N [--replica-assignment BROKERS] [--if-exists]\n"
    "  --delete --topic NAME|REGEX [--if-exists]\n"
    "  BROKERS: the replicas of each partition, starting with partition 0, such as 1:2,2:3";
inline constexpr std::string_view kKafkaConfigsUsage =
    "usage: kafka-configs --bootstrap-server HOST:PORT[,...] [--command-config FILE] ACTION "
    "ENTITY\n"
    "  --describe [--all]\n"
    "  --alter [--add-config k=v,k=[v,v]]... [--add-config-file FILE] [--delete-config k,k]...\n"
    "  ENTITY: --topic T | --broker ID | --broker-defaults | --broker-logger ID | --group G |\n"
    "          --client-metrics M | --user U | --client C | --ip A | --user-defaults, ... |\n"
    "          --entity-type TYPE [--entity-name N | --entity-default]\n"
    "  TYPE: topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips\n"
    "  SCRAM credentials of a user: --add-config 'SCRAM-SHA-256=[iterations=4096,password=SECRET]'";
inline constexpr std::string_view kKafkaConsumerGroupsUsage =
    "usage: kafka-consumer-groups --bootstrap-server HOST:PORT[,...] [--command-config FILE]\n"
    "             [--timeout MS] ACTION\n"
    "  --list [--state [STATES]] [--type [TYPES]]\n"
    "  --describe GROUPS [--offsets | --members | --state] [--verbose]\n"
    "  --delete GROUPS\n"
    "  --delete-offsets --group G --topic TOPIC[:0,1,2]...\n"
    "  --reset-offsets GROUPS --all-topics | --topic TOPIC[:0,1,2]...  [--dry-run | --execute]\n"
    "      --to-earliest | --to-latest | --to-current | --to-offset N | --shift-by N |\n"
    "      --to-datetime TIME | --by-duration SPAN  [--export]\n"
    "  --reset-offsets GROUPS --from-file CSV [--dry-run | --execute] [--export]\n"
    "  --validate-regex REGEX, --version: these need no broker\n"
    "  CSV: lines of GROUP,TOPIC,PARTITION,OFFSET; with one --group also without GROUP\n"
    "  GROUPS: --group G... | --all-groups";

inline constexpr std::string_view kKafkaDelegationTokensUsage =
    "usage: kafka-delegation-tokens --bootstrap-server HOST:PORT --command-config FILE ACTION\n"
    "  --create --max-life-time-period MS [--owner-principal P] [--renewer-principal P]...\n"
    "  --renew --hmac HMAC --renew-time-period MS\n"
    "  --expire --hmac HMAC --expiry-time-period MS\n"
    "  --describe [--owner-principal P]...\n"
    "  P is User:NAME; -1 for MS means the cluster's default, or immediately with --expire";
inline constexpr std::string_view kKafkaStorageUsage =
    "usage: kafka-storage random-uuid | info --config FILE\n"
    "       kafka-storage version-mapping [--release-version VERSION]\n"
    "       kafka-storage feature-dependencies --feature NAME=LEVEL...\n"
    "       kafka-storage format --cluster-id ID --config FILE [--ignore-formatted]\n"
    "             [--release-version VERSION] [--feature NAME=LEVEL]...\n"
    "             [--standalone | --no-initial-controllers]\n"
    "             [--add-scram 'SCRAM-SHA-256=[name=USER,password=SECRET]']...";
inline constexpr std::string_view kKafkaAclsUsage =
    "usage: kafka-acls --bootstrap-server HOST:PORT[,...] [--command-config FILE] ACTION\n"
    "  or with --bootstrap-controller HOST:PORT\n"
    "  --list [RESOURCE]... [--principal TYPE:NAME]...\n"
    "  --add RESOURCE... PRINCIPAL... [--operation OPERATION]... | [--producer [--idempotent]] "
    "[--consumer]\n"
    "  --remove RESOURCE... [PRINCIPAL...] [--operation OPERATION]... [--force]\n"
    "  PRINCIPAL: --allow-principal TYPE:NAME [--allow-host H], --deny-principal TYPE:NAME "
    "[--deny-host H]\n"
    "  RESOURCE: --topic T, --group G, --cluster, --transactional-id I, --delegation-token D,\n"
    "            --user-principal P; [--resource-pattern-type literal|prefixed|match|any]";
inline constexpr std::string_view kKafkaBrokerApiVersionsUsage =
    "usage: kafka-broker-api-versions --bootstrap-server HOST:PORT[,...] [--command-config FILE]";
inline constexpr std::string_view kKafkaClusterUsage =
    "usage: kafka-cluster cluster-id --bootstrap-server HOST:PORT[,...]";

}  // namespace ottla::app
