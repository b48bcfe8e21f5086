// SPDX-License-Identifier: Apache-2.0
// Also the command: ottla profile list|set|use|remove
#include "app/cli/profiles.h"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>

#include "app/cli/cli.h"
#include "app/cli/usage.h"
#include "app/common/environment.h"
#include "app/common/spelling.h"
#include "app/common/text_file.h"
#include "base/java_text.h"

namespace ottla::app {
namespace profile_verbs {
namespace {

namespace fs = std::filesystem;

/// Empty for a user without a home directory.
fs::path folder() {
    auto variables = environment_variables();
    if (!variables["XDG_CONFIG_HOME"].empty())
        return fs::path(variables["XDG_CONFIG_HOME"]) / "ottla/profiles";
    return variables["HOME"].empty() ? fs::path()
                                     : fs::path(variables["HOME"]) / ".config/ottla/profiles";
}

fs::path file_of(const std::string& name) { return folder() / (name + ".properties"); }

std::vector<std::string> names() {
    std::vector<std::string> found;
    std::error_code error;
    for (fs::directory_iterator at(folder(), error), end; !error && at != end;
         at.increment(error)) {
        if (at->path().extension() == ".properties") found.push_back(at->path().stem());
    }
    std::ranges::sort(found);
    return found;
}

std::string current() {
    if (folder().empty()) return {};
    return std::string(java_trim(read_text_file(folder() / "current").value_or("")));
}

Status check_exists(const std::string& name) {
    const std::vector<std::string> known = names();
    if (std::ranges::count(known, name) != 0) return {};
    return fail(ErrorCode::not_found,
                fmt::format("profile {} does not exist{}; see `ottla profile list`", name,
                            suggestion(name, known)));
}

Result<Profile> load(const std::string& name) {
    TRY_STATUS(check_exists(name));
    TRY(const std::string text, read_text_file(file_of(name)));
    const KeyValues values = parse_properties(text).value_or(KeyValues());
    Profile profile{name, trimmed_property(values, "bootstrap.servers"),
                    trimmed_property(values, "command.config")};
    if (!profile.bootstrap_servers.empty()) return profile;
    return fail(ErrorCode::invalid_config,
                fmt::format("{}: bootstrap.servers is missing", file_of(name).string()));
}

/// Replaces the file in one step, so that a concurrent command never reads half of it.
Status store(const fs::path& path, const std::string& text) {
    if (folder().empty())
        return fail(ErrorCode::not_found, "profiles require HOME or XDG_CONFIG_HOME");
    std::error_code error;
    fs::create_directories(folder(), error);
    const fs::path temporary = fmt::format("{}.{}.tmp", path.string(), ::getpid());
    if (!error && !(std::ofstream(temporary) << text << std::flush))
        error = {errno, std::generic_category()};
    if (!error) fs::rename(temporary, path, error);
    if (!error) return {};
    return fail(ErrorCode::io_error,
                fmt::format("cannot write {}: {}", path.string(), error.message()));
}

Status erase(const fs::path& path) {
    std::error_code error;
    if (!folder().empty()) fs::remove(path, error);
    if (!error) return {};
    return fail(ErrorCode::io_error,
                fmt::format("cannot remove {}: {}", path.string(), error.message()));
}

Status list(Arguments& arguments) {
    TRY(const std::string output, arguments.option_or("--output", "table"));
    TRY(const OutputFormat format, parse_output_format(output));
    TRY_STATUS(arguments.finish());
    Rows rows{.columns = {"profile", "current", "bootstrap_server", "command_config"}, .rows = {}};
    for (const std::string& name : names()) {
        TRY(const Profile profile, load(name));
        rows.rows.push_back({name, name == current(), profile.bootstrap_servers,
                             profile.command_config.empty() ? Cell(std::monostate())
                                                            : Cell(profile.command_config)});
    }
    print(render(rows, format));
    return {};
}

Status set(Arguments& arguments) {
    TRY(const auto servers, arguments.option("--bootstrap-server"));
    TRY(const auto file, arguments.option("--command-config"));
    const std::string name = arguments.word().value_or("");
    if (name.empty() || !servers) return usage_error(kProfileUsage);
    TRY_STATUS(arguments.finish());
    const auto is_allowed = [](char c) {
        return std::isalnum(static_cast<unsigned char>(c)) != 0 || c == '-' || c == '_' || c == '.';
    };
    if (name.size() > 100 || !std::ranges::all_of(name, is_allowed)) {
        return usage_error("a profile name has up to 100 letters, digits, '.', '_' or '-'");
    }
    TRY_STATUS(client::parse_bootstrap(*servers));
    std::string text = fmt::format("bootstrap.servers={}\n", escape_property(*servers));
    if (file) {
        TRY_STATUS(read_text_file(*file));
        std::error_code ignored;
        text += fmt::format("command.config={}\n",
                            escape_property(fs::absolute(*file, ignored).string()));
    }
    return store(file_of(name), text);
}

Status run(Arguments& arguments) {
    const std::string verb = arguments.word().value_or("");
    if (verb == "list") return list(arguments);
    if (verb == "set") return set(arguments);
    const bool selects_none = verb == "use" && arguments.flag("--none");
    const auto name = arguments.word();
    if ((verb != "use" && verb != "remove") || name.has_value() == selects_none)
        return usage_error(kProfileUsage);
    TRY_STATUS(arguments.finish());
    if (selects_none) return erase(folder() / "current");
    TRY_STATUS(check_exists(*name));
    if (verb == "use") return store(folder() / "current", *name + "\n");
    if (current() == *name) TRY_STATUS(erase(folder() / "current"));
    return erase(file_of(*name));
}

}  // namespace
}  // namespace profile_verbs

std::vector<std::string> profile_names() { return profile_verbs::names(); }

Result<std::optional<Profile>> choose_profile(std::optional<std::string> name) {
    if (!name) {
        name = environment_variables()["OTTLA_PROFILE"];
        if (name->empty()) name = profile_verbs::current();
        if (name->empty()) return std::nullopt;
    }
    return profile_verbs::load(*name);
}

int profile_command(Arguments arguments) {
    const Status done = profile_verbs::run(arguments);
    return done ? 0 : complain(done.error());
}

}  // namespace ottla::app
