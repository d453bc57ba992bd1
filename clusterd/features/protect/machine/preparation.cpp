#include "clusterd/features/protect/machine/preparation.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"
#include "clusterd/platform/os/run_child.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <filesystem>

namespace clusterd::applications {
namespace {

// The shipped profiles name the package's directory. Under another prefix, and in a build tree, it is found beside this program.
std::string installed_preparer(std::string const& program) {
    if (!program.starts_with("/usr/libexec/clusterd/")) return program;
    std::error_code error;
    auto const here = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
    for (auto const& folder : {here, here.parent_path() / "libexec/clusterd"})
        if (std::string const path = folder / file_name_of(program); ::access(path.c_str(), X_OK) == 0) return path;
    return program;
}

std::string output_of_preparer(Texts command, std::string const& group, std::string const& address, std::size_t shares,
                               std::string const& unit = {}) {
    command[0] = installed_preparer(command[0]);
    Texts const environment =
        os::environment_with({"PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin", "LC_ALL=C",
                              "CLUSTERD_UNIT=" + unit, "CLUSTERD_GROUP=" + group, fmt::format("CLUSTERD_SHARES={}", shares),
                              "CLUSTERD_ADDRESS=" + address.substr(0, address.find('/'))});
    auto const run = os::run_child({.argv = command, .environment = environment, .own_process_group = true},
                                   {.timeout = std::chrono::seconds(60),
                                    .max_output = longest_preparation,
                                    .errors = os::ErrorOutput::separate,
                                    .kill_on_excess_output = true});
    if (run && run->success()) return run->output;
    std::string const why = !run                             ? run.error()
                            : run->end == os::RunEnd::exited ? std::string(trim(run->errors, " \n."))
                                                             : "it did not finish";
    throw procedures::Stop{procedures::exit_failed, fmt::format("'{} {}' has failed: {}", command[0], command[1], why)};
}

}  // namespace

Preparation plan_preparation(std::string const& program, std::string const& unit, ProtectOptions const& requested) {
    auto found =
        parse_preparation(output_of_preparer({program, "plan"}, requested.group, requested.address, requested.shared.size(), unit));
    if (!found) throw procedures::Stop{procedures::exit_failed, fmt::format("the output of '{} plan', {}", program, found.error())};
    for (ServerSetting& setting : found->settings) {
        setting.program = program;
        setting.unit = unit;
    }
    return std::move(*found);
}

void apply_settings(std::vector<ServerSetting> const& settings, std::string const& group, std::string const& address) {
    std::map<std::string, Texts> commands;
    for (ServerSetting const& setting : settings)
        commands.try_emplace(setting.program, Texts{setting.program, "apply"})
            .first->second.push_back(setting.name.substr(setting_prefix.size()));
    for (auto const& [program, command] : commands) output_of_preparer(command, group, address, 0);
}

}  // namespace clusterd::applications
