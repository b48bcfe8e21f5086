// SPDX-License-Identifier: Apache-2.0
// ottla feature list|upgrade|downgrade|disable
#include "app/cli/feature_levels.h"
#include "app/cli/usage.h"

namespace ottla::app {
namespace feature_verbs {
namespace {

Cell level_cell(const std::string& feature, int16_t level) {
    const std::string number = std::to_string(level);
    const std::string name = level_name(feature, level);
    return Shown{name == number ? number : number + " (" + name + ")", number};
}

class List final : public Command {
public:
    Task<Status> run(Session session) override {
        CO_TRY(const ClusterFeatures cluster, co_await describe_features(session));
        Rows rows{.columns = {"feature", "level", "min_supported", "max_supported"}, .rows = {}};
        for (const auto& [name, state] : cluster.features) {
            rows.rows.push_back({name, level_cell(name, state.finalized),
                                 level_cell(name, state.min), level_cell(name, state.max)});
        }
        print(render(rows, session.format));
        co_return Status();
    }
};

class Update final : public Command {
public:
    LevelMap levels;
    LevelChange change = LevelChange::upgrade;
    bool is_dry_run = false;

    Task<Status> run(Session session) override {
        CO_TRY(ClusterFeatures before, co_await describe_features(session));
        CO_TRY(const auto outcomes, co_await update_features(session, levels, change, is_dry_run));
        Rows rows{.columns = {"feature", "level", "new_level"}, .rows = {}};
        Status result;
        for (const auto& [name, level] : levels) {
            const Status& outcome = outcomes.at(name);
            if (outcome)
                rows.rows.push_back({name, level_cell(name, before.features[name].finalized),
                                     level_cell(name, level)});
            if (result) result = outcome;
        }
        if (!rows.rows.empty()) print(render(rows, session.format));
        if (result && is_dry_run) notice("dry run, nothing was changed");
        co_return result;
    }
};

Result<std::unique_ptr<Command>> read_feature(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list" || verb == "describe") return std::make_unique<List>();
    if (verb != "upgrade" && verb != "downgrade" && verb != "disable")
        return usage_error(kFeatureUsage);
    auto update = std::make_unique<Update>();
    update->is_dry_run = arguments.flag("--dry-run");
    if (verb != "upgrade")
        update->change =
            arguments.flag("--unsafe") ? LevelChange::unsafe_downgrade : LevelChange::downgrade;
    TRY(update->levels, parse_levels(arguments.words(), verb == "disable"));
    if (update->levels.empty()) return usage_error(kFeatureUsage);
    return update;
}

}  // namespace
}  // namespace feature_verbs

int feature_command(Arguments arguments) {
    return run_parsed(std::move(arguments), feature_verbs::read_feature);
}

}  // namespace ottla::app
