// SPDX-License-Identifier: Apache-2.0
#include "app/cli/completion.h"

#include <algorithm>
#include <set>

#include "app/cli/help.h"
#include "app/cli/profiles.h"
#include "app/cli/topics.h"
#include "app/cli/usage.h"
#include "client/groups.h"

namespace ottla::app {
namespace completion {
namespace {

using Words = std::vector<std::string>;

// Bash splits its own list of words at colons, as in host:9092.
constexpr std::string_view kBashScript = R"~(# bash completion for ottla
_ottla() {
    local line=${COMP_LINE:0:COMP_POINT} words
    read -ra words <<<"$line"
    [[ $line != *[[:space:]] ]] || words+=('')
    mapfile -t COMPREPLY < <("${words[0]/#\~/$HOME}" __complete "${words[@]:1}" 2>/dev/null)
}
complete -o default -F _ottla ottla
)~";
constexpr std::string_view kZshScript = R"~(#compdef ottla
_ottla() {
    local -a offered
    offered=(${(f)"$(${~words[1]} __complete "${(@Q)words[2,CURRENT]}" 2>/dev/null)"})
    if (( $#offered )); then compadd -- $offered; else _files; fi
}
if [[ $funcstack[1] == _ottla ]]; then _ottla "$@"; else compdef _ottla ottla; fi
)~";
constexpr std::string_view kFishScript = R"~(# fish completion for ottla
function __ottla_complete
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    set -l offered ($words[1] __complete $words[2..-1] "$current" 2>/dev/null)
    if set -q offered[1]
        printf '%s\n' $offered
    else
        __fish_complete_path "$current"
    end
end
complete -c ottla -f -a '(__ottla_complete)'
)~";

constexpr std::string_view kLowerCase = "abcdefghijklmnopqrstuvwxyz-_";
constexpr std::string_view kConnectionUsage =
    " --bootstrap-server HOST --command-config FILE --profile NAME --output table|json "
    "--timeout-ms N --wait-ms N ";

bool is_among(std::string_view word, std::initializer_list<std::string_view> list) {
    return std::ranges::find(list, word) != list.end();
}

/// Group names can be any text, so those that a shell would interpret are left out.
void offer(const Words& candidates, std::string_view prefix) {
    const auto is_plain = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '.' || c == '_' || c == '-';
    };
    for (const std::string& word : std::set(candidates.begin(), candidates.end())) {
        if (!word.empty() && word.starts_with(prefix) && std::ranges::all_of(word, is_plain))
            print(word + "\n");
    }
}

class ListNames final : public Command {
public:
    bool lists_groups = false;
    std::string prefix;

    Task<Status> run(Session session) override {
        Words names;
        if (lists_groups) {
            client::Groups groups(session.client);
            CO_TRY(const auto listed, co_await groups.list(session.deadline()));
            for (const client::ListedGroup& group : listed) names.push_back(group.id);
        } else {
            CO_TRY(const auto metadata, co_await ask_metadata(session, {}));
            for (const auto& topic : metadata.topics) names.push_back(topic.name.value_or(""));
        }
        offer(names, prefix);
        co_return Status();
    }
};

/// From the cluster that the command line names so far. It waits a second, unless --timeout-ms is there.
void offer_names(const Words& words, bool lists_groups) {
    Words earlier{"--timeout-ms", "1000"};
    earlier.insert(earlier.end(), words.begin(), words.end() - 1);
    earlier.emplace_back();  // The value of an option at the end.
    Arguments arguments(std::move(earlier));
    auto options = take_session_options(arguments);
    if (!options) return;
    options->wait = {};
    ListNames command;
    command.lists_groups = lists_groups;
    command.prefix = words.back();
    (void)run_session(*options, command);
}

Words options_in(std::string_view usage) {
    Words options{"--help"};
    for (size_t at = 0; (at = usage.find("--", at)) != std::string_view::npos;
         at += options.back().size()) {
        options.emplace_back(usage.substr(at, usage.find_first_not_of(kLowerCase, at) - at));
    }
    return options;
}

/// Nothing for a flag; the words of `--option a|b`; no words for any other value.
std::optional<Words> values_of(std::string_view usage, const std::string& option) {
    const size_t at = option.starts_with("--") ? usage.find(option + " ") : std::string_view::npos;
    if (at == std::string_view::npos) return std::nullopt;
    std::string_view value = usage.substr(at + option.size() + 1);
    value = value.substr(0, value.find_first_of(" ]\n"));
    if (value.empty() || std::isalnum(static_cast<unsigned char>(value.front())) == 0)
        return std::nullopt;
    Words values;
    for (const bool has_choices = value.contains('|'); has_choices && !value.empty();) {
        const std::string_view choice = value.substr(0, value.find('|'));
        if (choice != "RATE") values.emplace_back(choice);
        value.remove_prefix(std::min(choice.size() + 1, value.size()));
    }
    return values;
}

void offer_arguments(const Words& words, std::string usage) {
    const std::string& verb = words.front();
    const std::string& action = words[1];
    const std::string& previous = words[words.size() - 2];
    const std::string& current = words.back();
    if (!is_among(verb, {"start", "storage", "inspect", "audit", "profile", "completion"}))
        usage += kConnectionUsage;
    const bool is_config = verb == "config" && is_among(action, {"describe", "alter"});
    const auto values = values_of(usage, previous);
    if (previous == "--profile" ||
        (verb == "profile" && is_among(previous, {"use", "remove"}) && !current.starts_with('-'))) {
        offer(profile_names(), current);
    } else if (is_among(previous, {"--topic", "--group"}) ||
               (is_config && words.size() == 4 && is_among(previous, {"topic", "group"}))) {
        offer_names(words, previous.ends_with("group"));
    } else if (values) {
        offer(*values, current);
    } else if (current.starts_with('-')) {
        offer(options_in(usage), current);
    } else if (words.size() == 2 && !is_among(verb, {"consume", "produce"})) {
        offer(actions_of(verb, usage), current);
    } else if (is_config && words.size() == 3) {
        offer({"topic", "broker", "brokers", "group"}, current);
    } else if (is_among(verb, {"consume", "produce", "topic", "group"}) &&
               !is_among(action, {"list", "create", "moves"})) {
        offer_names(words, verb == "group");
    }
}

}  // namespace
}  // namespace completion

void print_completions(const std::map<std::string, std::string_view>& usages,
                       const std::vector<std::string>& words) {
    if (words.empty()) return;
    if (words.size() == 1 || (words.size() == 2 && words.front() == "help")) {
        std::vector<std::string> verbs{words.size() == 1 ? "help" : "tools", "version"};
        for (const auto& [verb, usage] : usages) verbs.push_back(verb);
        completion::offer(verbs, words.back());
    } else if (usages.contains(words.front())) {
        completion::offer_arguments(words, std::string(usages.at(words.front())));
    }
}

int completion_command(Arguments arguments) {
    const std::string shell = arguments.word().value_or("");
    if (!completion::is_among(shell, {"bash", "zsh", "fish"}) || !arguments.finish())
        return complain(usage_error(kCompletionUsage).error());
    print(shell == "bash"  ? completion::kBashScript
          : shell == "zsh" ? completion::kZshScript
                           : completion::kFishScript);
    return 0;
}

}  // namespace ottla::app
