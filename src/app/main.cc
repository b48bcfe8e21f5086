// SPDX-License-Identifier: Apache-2.0
// The `ottla` program: one verb, then its words.
#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "app/cli/cli.h"
#include "app/cli/client_command.h"
#include "app/cli/completion.h"
#include "app/cli/help.h"
#include "app/cli/usage.h"
#include "app/common/spelling.h"
#include "app/kafka_tools/kafka_tools.h"
#include "app/sandbox/sandbox_command.h"
#include "base/printable.h"
#include "base/version.h"

namespace ottla::app {

namespace {

struct Verb {
    std::string_view name;
    int (*run)(Arguments);
    std::string_view prose;
    std::string_view usage;
};

constexpr std::array kVerbs = {
    Verb{"start", start_command, "[FILE] [--override key=value]...: run a broker", kStartUsage},
    Verb{"sandbox", sandbox::sandbox_command,
         "[--nodes 1|3] [--topic NAME]...: run a temporary cluster for a test",
         sandbox::kSandboxUsage},
    Verb{"topic", topic_command,
         "create|list|describe|alter|delete, reassign|replicate|balance|moves|elect-leaders",
         kTopicUsage},
    Verb{"group", group_command, "list|describe|members|rebalances|reset-offsets|redrive|delete",
         kGroupUsage},
    Verb{"txn", txn_command, "list|describe|find-hanging|abort: transactions", kTxnUsage},
    Verb{"produce", produce_command, "TOPIC: produce one record per line of standard input",
         kProduceUsage},
    Verb{"consume", consume_command, "TOPIC [--group GROUP] [--from-beginning] [--max-messages N]",
         kConsumeUsage},
    Verb{"schema", schema_command, "list|get|register|check|diff|delete: the schema registry",
         kSchemaUsage},
    Verb{"apply", apply_command,
         "FILE: create and update topics, schemas, ACLs and quotas from YAML", kApplyUsage},
    Verb{"cluster", cluster_command,
         "health|balancer|new-id: check a cluster, or print an id for a new one", kClusterUsage},
    Verb{"doctor", doctor_command, "connect as a client does, and explain what is wrong",
         kDoctorUsage},
    Verb{"migrate", migrate_command, "check: can a running Kafka cluster be replaced node by node?",
         kMigrateUsage},
    Verb{"mirror", mirror_command, "copy another cluster with equal offsets, and switch over",
         kMirrorUsage},
    Verb{"feature", feature_command, "list|upgrade|downgrade|disable: feature levels",
         kFeatureUsage},
    Verb{"profile", profile_command, "list|set|use|remove: named connections", kProfileUsage},
    Verb{"broker", broker_command, "list|decommission|drain|uncordon|unregister", kBrokerUsage},
    Verb{"quorum", quorum_command,
         "describe|add-voter|remove-voter|unregister|recover: the metadata quorum", kQuorumUsage},
    Verb{"storage", storage_command,
         "close|orphans: recover log directories offline, or clean the remote store",
         kStorageUsage},
    Verb{"restore", restore_command, "[FILE]: rebuild a lost cluster's node from the remote store",
         kRestoreUsage},
    Verb{"inspect", inspect_command,
         "[KIND] FILE|FOLDER...: dump and verify the files of a log directory", kInspectUsage},
    Verb{"audit", audit_command, "verify [FILE]: verify the hash chain of an audit log",
         kAuditUsage},
    Verb{"client", client_command, "list: who loads the cluster, busiest first", kClientUsage},
    Verb{"quota", quota_command, "list|set|remove: quotas of users, client ids and IP addresses",
         kQuotaUsage},
    Verb{"acl", acl_command, "list|allow|deny|remove|check: ACLs", kAclUsage},
    Verb{"user", user_command, "list|set|remove: SCRAM credentials", kUserUsage},
    Verb{"token", token_command, "create|list|renew|expire: delegation tokens", kTokenUsage},
    Verb{"config", config_command,
         "describe|alter|check|document: broker, topic and group configuration", kConfigUsage},
    Verb{"completion", completion_command, "bash|zsh|fish: print the shell completion",
         kCompletionUsage},
};

bool asks_for_help(std::string_view word) { return word == "--help" || word == "-h"; }

std::string overview() {
    std::string text = "usage: ottla VERB ...\n\n";
    for (const Verb& verb : kVerbs) text += fmt::format("  {:<10} {}\n", verb.name, verb.prose);
    return text +
           "\n"
           "Commands that connect to a broker accept --bootstrap-server HOST:PORT (default "
           "localhost:9092),\n"
           "--command-config FILE, --profile NAME, --output table|json (default table),\n"
           "--timeout-ms N (default 30000) and --wait-ms N (default 0).\n"
           "`ottla VERB --help` shows defaults and examples; `ottla version` prints the "
           "version.\n"
           "`ottla help tools` lists the names under which this program is one of Kafka's tools.\n";
}

int print_version() {
    print(fmt::format("ottla {}\n", version()));
    return 0;
}


int run_verb(const Verb& verb, std::vector<std::string> words) {
    const std::string first = words.empty() ? "" : words.front();
    const int code = verb.run(Arguments(std::move(words)));
    const std::string action =
        code == 2 ? nearest_word(first, actions_of(verb.name, verb.usage)) : "";
    if (!action.empty()) notice(fmt::format("did you mean ottla {} {}?", verb.name, action));
    return code;
}

int run(std::vector<std::string> words) {
    const auto next = [&words] {
        if (words.empty()) return std::string();
        std::string word = std::move(words.front());
        words.erase(words.begin());
        return word;
    };
    std::string name = next();
    if (name == "__complete") {
        std::map<std::string, std::string_view> usages;
        for (const Verb& verb : kVerbs) usages.emplace(verb.name, verb.usage);
        print_completions(usages, words);
        return 0;
    }
    const bool asked = name == "help" || asks_for_help(name);
    if (asked) name = next();  // `ottla help topic` is `ottla topic --help`.
    if (asked && name.empty()) {
        print(overview());
        return 0;
    }
    if (asked && name == "tools") {
        for (const KafkaTool& tool : kafka_tools()) print(fmt::format("{}\n", tool.name));
        return 0;
    }
    for (const Verb& verb : kVerbs) {
        if (verb.name != name) continue;
        if (!asked && std::ranges::none_of(words, asks_for_help)) {
            return run_verb(verb, std::move(words));
        }
        print(fmt::format("{}\n{}", verb.usage, help_of(verb.name)));
        return 0;
    }
    if (name == "version" || name == "--version") return print_version();
    if (!name.empty()) print_error(fmt::format("ottla: unknown command {}\n", in_quotes(name)));
    std::vector<std::string> names{"help", "version"};
    for (const Verb& verb : kVerbs) names.emplace_back(verb.name);
    const std::string nearest = nearest_word(name, names);
    print_error(nearest.empty() ? overview()
                                : fmt::format("ottla: did you mean ottla {}?\n", nearest));
    return 2;
}

}  // namespace

}  // namespace ottla::app

int main(int argc, char** argv) {
    ottla::app::hold_standard_streams();
    std::vector<std::string> words(argv + std::min(argc, 1), argv + argc);
    const ottla::app::KafkaTool* tool = argc > 0 ? ottla::app::find_kafka_tool(argv[0]) : nullptr;
    // A node that runs out of memory aborts, which leaves a trace of where.
    if (words.empty() || words.front() != "start") ottla::app::exit_when_out_of_memory();
    if (tool != nullptr) return ottla::app::run_as(*tool, std::move(words));
    const std::string unknown = argc > 0 ? ottla::app::unknown_kafka_tool(argv[0]) : "";
    if (!unknown.empty()) {
        ottla::app::print_error(unknown + "\n");
        return 2;
    }
    return ottla::app::run(std::move(words));
}
