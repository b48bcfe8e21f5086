// SPDX-License-Identifier: Apache-2.0
#include "app/cli/help.h"

#include <algorithm>

namespace ottla::app {
namespace {

constexpr std::pair<std::string_view, std::string_view> kHelpTexts[] = {
    {"start", R"(
  FILE               a server.properties or YAML file; without one, a single node on port 9092
                     that keeps its data in ./ottla-data
  --override K=V     wins over the file and over KAFKA_* variables

Examples:
  $ ottla start
  $ ottla start server.properties --override num.partitions=3
)"},
    {"sandbox", R"(
Runs real nodes on 127.0.0.1, in a temporary folder. When they are ready, it prints their addresses:
as one line of JSON, unless the output is a terminal. It ends and deletes its data when standard
input closes, on Ctrl-C, and when its parent process ends.

  --nodes 1|3      default: 1; topics get a replica on every node
  --port N         node 1 listens there, and the others on the next ports; default: free ports
  --topic NAME     creates a topic; NAME:6 has six partitions
  --override K=V   a setting of every node; KAFKA_* variables are ignored
  --timeout-ms N   for the start, and for each command without "timeout_ms"; default: 30000

Each line of standard input is a command. When clients can see its effect, it gets the response
{"ok": true}, or else {"ok": false, "error": "..."}.

  {"command": "kill", "node": 2}             also stop, pause, resume and start
  {"command": "leader", "topic": "orders", "partition": 0}
  {"command": "move_leader", "topic": "orders", "partition": 0, "node": 3}
  {"command": "wait_for_group", "group": "billing", "members": 2}
  {"command": "wait_for_group", "group": "billing", "no_lag": true, "timeout_ms": 5000}

Examples:
  $ ottla sandbox
  $ ottla sandbox --nodes 3 --topic orders:6 --override num.partitions=3
)"},
    {"topic", R"(
  --partitions N           default: the brokers' num.partitions; it can only grow
  --replication-factor N   default: the brokers' default.replication.factor
  --at-once N              default: 20
  --throttle RATE          bytes per second and broker, such as 50M; default: unlimited
  replicate                raises all topics to three replicas, and min.insync.replicas to 2
  moves                    shows the moves in progress, and changes or removes their throttle
  --yes                    delete an internal topic without asking
  trash                    lists deleted topics, and logs that the metadata does not explain
  undelete, purge          makes one of them a topic again, or removes it for good
  --id ID                  chooses among several with one name
  --as NAME                restores it under another name
  --accept-loss            also if a partition has no complete replica

Examples:
  $ ottla topic create orders --partitions 6 --config retention.ms=86400000
  $ ottla topic describe orders --output json
  $ ottla topic reassign orders --brokers 1,2,4 --execute --throttle 50M
)"},
    {"group", R"(
  describe        the members, offsets and lag of each partition; for a share group also the
                  records in flight, the redeliveries and the waiting records
  members         the partitions of each member, or its tasks in a streams group
  rebalances      the causes of the last rebalances
  redrive         counts the new dead letters of a share group; --execute appends them to their
                  partitions again, where every group reads them
  --from TOPIC    default: the group's dead-letter topic
  --cause CAUSE   rejected, delivery-limit, expired or other; default: all
  reset-offsets   prints the new offsets; --execute sets them, while the group has no members

Examples:
  $ ottla group describe billing
  $ ottla group reset-offsets billing --topic orders --by-duration PT1H --execute
)"},
    {"txn", R"(
  find-hanging   open transactions that no coordinator will end; default: in all topics

Examples:
  $ ottla txn find-hanging orders
  $ ottla txn abort billing-1
)"},
    {"produce", R"(
  --file PATH            default: standard input
  --input lines          a record for each line (default)
  --input json           an object for each line, as `ottla consume --output json` prints them
  --input whole          a record for each file, byte for byte
  --key KEY              the key of records that have none
  --key-separator TEXT   splits a line into key and value; \t, \0, \\ and \xHH are escapes
  --partition N          default: the JSON line's, else by the hash of the key, else in turn
  --repartition          ignore the partitions of JSON lines
  --compression CODEC    default: none
  --deliver-at WHEN      for share groups: a span from now (15m) or a time (2026-01-31T12:00:00)
  --expires-at WHEN      from then on, share groups give the record up
  --encode               convert values from JSON with the latest schema of TOPIC-value; each
                         --value-* option implies it. --encode-key and --key-* do that for keys
  --avro-json            a string for an Avro decimal is its bytes; by default it is an error
  A rejected record is reported with its line. The others are stored, and the exit code is 1.

Examples:
  $ echo 'id7:paid' | ottla produce orders --key-separator : --header source=cli
  $ ottla produce images --input whole --file logo.png --key logo
  $ ottla consume orders --to-end --output json | ottla produce copy --input json
)"},
    {"consume", R"(
  --group GROUP     resume at the group's offsets, and commit what was printed
  --share           GROUP is a share group: take records as from a queue, and accept them
  --release         with --share: give printed records back for another delivery
  --reject          with --share: archive printed records, or send them to the dead-letter topic
  --partition N     default: all partitions
  --offset OFFSET   a number, -N for the last N of each partition, earliest or latest;
                    default: latest, but earliest with --until or --to-end
  --since, --until  TIME is 2026-01-31T12:00:00 (UTC unless it has a zone), milliseconds since
                    1970, now, or a span before now such as 30s, 15m, 2h or 7d
  --to-end          exit at the current end; by default it waits for new records
  --idle-ms N       exit after N ms without a record
  --isolation-level default: read_uncommitted
  --format FORMAT   default: '%v\n'. %t topic, %p partition, %o offset, %d timestamp, %k key,
                    %v value, %h headers, %K and %V sizes, %% a percent sign.
                    {hex}, {base64} or {json} may follow %k, %v and %h, and {iso} may follow %d.
  --output json     an object for each record; bytes that are not UTF-8 are also in *_base64
  --decode          print keys and values that have a schema id as JSON; see `ottla help schema`
  --avro-json       name the branch of each union, and print decimals as bytes
  At a terminal, the control characters of records are escaped.

Examples:
  $ ottla consume orders --offset -10 --keys --headers
  $ ottla consume orders --since 2h --until 1h --output json
  $ ottla consume orders --partition 0 --to-end --format '%o %d{iso} %v{hex}\n'
)"},
    {"schema", R"(
  --schema-registry URL  default: schema.registry.url of --command-config, else the brokers' own
  VERSION                a number, or latest (the default of get)
  --type TYPE            default: by the extension of FILE (.avsc, .proto, .json)
  --reference            NAME is the Avro type, the Protobuf import or the JSON $ref
  check exits with 1 if the subject would not accept FILE. diff compares the last two versions
  by default. Without --permanent, the records of a deleted version can still be decoded.

Examples:
  $ ottla schema register orders-value order.avsc
  $ ottla schema check orders-value order.proto --reference money.proto=money@2
  $ ottla schema diff orders-value 1 latest
)"},
    {"apply", R"(
  FILE        YAML, or - for standard input:
                topics: [{name: orders, partitions: 6, configs: {retention.ms: 86400000}}]
                schemas: [{subject: orders-value, file: order.avsc, compatibility: FULL}]
                acls: [{principal: billing, operations: [read], resources: ["topic:orders"]}]
                quotas: [{user: billing, consumer_byte_rate: 10485760}]
  --dry-run   only print the plan; by default it is also carried out
  --prune     also remove the other settings, ACLs and quotas of the topics, principals and
              entities in the file. No topic is ever deleted.
  --widen-access   also prune a DENY, or a resource's last ACLs under
              allow.everyone.if.no.acl.found; by default they stay, and the exit code is 1

Examples:
  $ ottla apply topics.yaml --dry-run
  $ ottla apply topics.yaml
)"},
    {"cluster", R"(
  health exits with 1 if it finds a problem.
  balancer shows each goal, its progress and why it waits or is blocked; --moves lists the plan,
  and --load the bytes and the sustained traffic of each broker.

Examples:
  $ ottla cluster health --bootstrap-server node1:9092
  $ ottla cluster new-id
)"},
    {"doctor", R"(
  Checks DNS, the port, TLS, SASL, the cluster id, advertised addresses, certificates, the clock,
  disks and file limits. It exits with 1 if it finds a problem. Run it where the client runs.
  --cluster-id ID   the expected cluster; default: that of the first bootstrap server

Examples:
  $ ottla doctor --bootstrap-server kafka:9092 --command-config client.properties
)"},
    {"migrate", R"(
  Examines the feature levels, quorum, settings, topics and groups of a running Kafka cluster, and
  changes nothing. It exits with 1 if something must be done first, or if a check could not run.

Examples:
  $ ottla migrate check --bootstrap-server kafka:9092
)"},
    {"mirror", R"(
  All of these go to the destination. A mirrored topic is read-only there until it is promoted.
  --source HOST:PORT     required, unless the brokers' configuration has ottla.mirror.NAME.*
  --source-config FILE   the client properties for the source: TLS and the login
  --set K=V              topics.include, topics.exclude, groups.include, groups.exclude,
                         topic.properties.exclude, acls.enable, follow.log.start, sync.interval.ms,
                         max.bytes.per.second, schema.registry.url
  --adopt                continues local topics that have the source's records, for a failback
  --accept-loss          lets promote, alter and --adopt go on although records are lost or repeated;
                         with resume, continues stopped partitions at their local end
  --findings             what differs from the source, as rows; all commands print it as notes
  promote                waits until the source is idle and all is copied; stop its clients first
  failover               does not need the source, and gives up what has not arrived
  --execute              without it, promote and failover only show a preview

Examples:
  $ ottla mirror create old --source kafka:9092 --set 'topics.include=orders.*'
  $ ottla mirror describe old
  $ ottla mirror promote old --all-topics --execute
)"},
    {"feature", R"(
  LEVEL       a number; for metadata.version also a release, such as 4.3 or 4.3-IV0
  --dry-run   only ask the controller whether it would accept the change
  --unsafe    ask for a downgrade even if it loses metadata

Examples:
  $ ottla feature list
  $ ottla feature upgrade kraft.version=1
  $ ottla feature upgrade share.version=2 streams.version=1
)"},
    {"profile", R"(
  Commands use the profile of --profile, else of $OTTLA_PROFILE, else of `ottla profile use`. The
  last two do not apply to a command with --bootstrap-server. Profiles are stored in
  ~/.config/ottla/profiles, with the path of FILE but not its content.

Examples:
  $ ottla profile set prod --bootstrap-server node1:9092 --command-config prod.properties
  $ ottla profile use prod
)"},
    {"completion", R"(
  Prints a script that completes commands, options, profiles, topics and groups. The packages
  install it; otherwise load it in the shell's start file.

Examples:
  $ source <(ottla completion bash)
  $ ottla completion fish > ~/.config/fish/completions/ottla.fish
)"},
    {"broker", R"(
  decommission      prints a plan; with --execute the controller empties the brokers, and
                    unregisters them once they are stopped
  --no-wait         do not wait until they are empty
  drain --execute   also cordons the broker: it gets no new partitions until uncordon
  --log-dir DIR     drain only this directory, into the others of the same broker
  --accept-loss     succeed although the last copy of a deleted topic or of a set-aside
                    log is still there
  --at-once N       default: 20
  --throttle RATE   bytes per second and broker, such as 50M; default: unlimited

Examples:
  $ ottla broker list
  $ ottla broker decommission 4 --execute
  $ ottla broker drain 4 --execute --throttle 50M
)"},
    {"quorum", R"(
  --listener NAME   default: the controller listener of the present voters
  FILE              the node's configuration, as for `ottla start`
  --from DIR        another node's log directory, or its __cluster_metadata-0, to compare
  --use DIR         the copy to continue with; default: the one that contains all others
  --voters LIST     the new voters; default: controller.quorum.voters
  --accept-loss     go on although a copy is corrupt, or has changes that the chosen one lacks
  --execute         default: only show the copies and what would be lost

Examples:
  $ ottla quorum describe
  $ ottla quorum add-voter 4 node4:9093
)"},
    {"storage", R"(
  DIR...              all log.dirs of a stopped node; afterwards Apache Kafka can open them
  --accept-loss       if the journals cannot be replayed, keep what the segments have;
                      also remove the unfinished copy of a log that no DIR has
  orphans             delete the remote objects that the running cluster does not know
  FILE                a broker's configuration, for the store and its credentials
  --older-than TIME   keep newer objects: a time, a span such as 7d, or now; default: 1h
  --unknown-topics    also delete the objects of topics that the cluster has no trace of

Examples:
  $ ottla storage close ./ottla-data
  $ ottla storage orphans server.properties --dry-run
)"},
    {"restore", R"(
Run it on every node of the new cluster before that node's first start (docs/RESTORE.md).

  FILE                 the node's configuration, as for `ottla start`
  --dry-run            verify the backup and show what would come back; safe at any time
  --list               show the restore points and what each lacks; safe at any time
  --verify             with --list: also download the records and check them
  --topic NAME         with --list or --rehearse: only this topic; repeatable
  --at TIME            use the last point up to this time; default: the newest whole one
  --reattach           also bring back the later records of plain and tiered topics
  --point-rights       take the point's users, tokens and ACLs; default: the newest
  --rehearse           make a cluster that reads the store and never writes to it
  --release TIME       let the held points up to this time expire
  --reclaim            give the store back to this node's cluster, from a restore that has taken it
  --brokers 1,2,3      the brokers of the new cluster; default: those of the old one
  --standalone         make this controller, and no other, the first voter of a dynamic quorum
  --accept-loss        go on without what is missing or corrupt, and abandon later records
  --force              take the store from a cluster that seems to run, or from another restore
  --ignore-formatted   succeed without a change if the node has data

Examples:
  $ ottla restore server.properties --dry-run
  $ ottla restore server.properties
  $ ottla restore server.properties --at 2026-03-02T09:40:00Z --reattach
)"},
    {"inspect", R"(
  KIND        default: by the name of each file
  --records   also print the records of each batch

Examples:
  $ ottla inspect ottla-data/orders-0 --records
)"},
    {"audit", R"(
  --key-file FILE   the key of the hash chain; default: none

Examples:
  $ ottla audit verify audit.log
)"},
    {"client", R"(
  Lists the clients of the last 15 minutes, with their rates over the last 10 to 20 s. The one
  that causes the most work comes first; cpu_percent estimates that work in percent of one core.
  --topic TOPIC   only those that write or read it, with their bytes in it; default: all
  --limit N       default: 100

Examples:
  $ ottla client list --limit 10
  $ ottla client list --topic orders
)"},
    {"quota", R"(
  Rates are per second, and apply on each broker separately. By default there is no quota.

Examples:
  $ ottla quota set producer_byte_rate=1048576 --user billing
  $ ottla quota remove producer_byte_rate --default-client-id
)"},
    {"acl", R"(
  OPERATION        read, write, create, delete, alter, describe, describe_configs, all, ...
  --host ADDRESS   default: every host; for check, 127.0.0.1
  --exit-code      exit with 1 if the operation is denied; by default check exits with 0
  --effect EFFECT  select only ALLOW or only DENY; by default both
  --dry-run        only print what remove would remove; by default it is carried out
  --widen-access   also remove a DENY, or a resource's last ACLs under
                   allow.everyone.if.no.acl.found; by default they stay, and the exit code is 1

Examples:
  $ ottla acl allow billing read,describe topic:orders 'group:billing*'
  $ ottla acl remove topic:orders --user billing --effect allow --dry-run
  $ ottla acl check billing write topic:orders --exit-code
)"},
    {"user", R"(
  --mechanism NAME   default: both mechanisms
  --iterations N     default: 4096

Examples:
  $ ottla user set billing < password.txt
  $ ottla user list
)"},
    {"token", R"(
  --owner USER          default: the user who is logged in
  --max-lifetime-ms N   default: the brokers' delegation.token.max.lifetime.ms
  --period-ms N         default: delegation.token.expiry.time.ms for renew, at once for expire

Examples:
  $ ottla token create --renewer scheduler
  $ ottla token list
)"},
    {"config", R"(
  --all      also show the settings that have their default value
  check      says which settings of FILE take effect, and exits with 1 if a node would not start
  --strict   also exit with 1 for a warning, such as an unknown key

Examples:
  $ ottla config alter topic orders --set retention.ms=3600000
  $ ottla config describe broker 1 --all
  $ ottla config check server.properties
)"},
};

}  // namespace

std::string_view help_of(std::string_view verb) {
    for (const auto& [name, text] : kHelpTexts) {
        if (name == verb) return text;
    }
    return {};
}

std::vector<std::string> actions_of(std::string_view verb, std::string_view usage) {
    constexpr std::string_view kLetters = "abcdefghijklmnopqrstuvwxyz-";
    const std::string start = "ottla " + std::string(verb) + " ";
    std::vector<std::string> actions;
    for (size_t at = 0; (at = usage.find(start, at)) != std::string_view::npos;) {
        at += start.size();
        // The actions of a line are its first word and those after a bar.
        std::string_view line = usage.substr(at, usage.find('\n', at) - at);
        if (line.starts_with('[')) line.remove_prefix(1);
        if (line.empty() || line.front() == '-' || !kLetters.contains(line.front())) continue;
        line = line.substr(0, line.find("[--output"));
        while (!line.empty()) {
            line.remove_prefix(std::min(line.find_first_not_of("| "), line.size()));
            if (!line.starts_with('-'))
                actions.emplace_back(line.substr(0, line.find_first_not_of(kLetters)));
            line.remove_prefix(std::min(line.find('|'), line.size()));
        }
    }
    return actions;
}

}  // namespace ottla::app
