#include "clusterd/core/model/text.hpp"
#include "clusterd/features/update/job/operation_job.hpp"
#include "clusterd/features/update/model/data_versions.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/text/values.hpp"

#include <filesystem>

namespace clusterd::ops {
namespace {

Result<std::string> ask_data_versions_script(std::vector<std::string> arguments, std::string const& input = {}) {
    arguments.insert(arguments.begin(), std::filesystem::read_symlink("/proc/self/exe").replace_filename("data-versions"));
    return os::output_of(arguments, {.max_output = 1U << 20U, .input = input});
}

bool list_installed_versions(VersionSurvey& survey) {
    std::string const& database = machine::package_manager().traits.database;
    std::uint32_t const stamp = machine::stamp_of(database);
    if (survey.database == database && survey.stamp == stamp) return true;
    auto const listed = ask_data_versions_script({"list"}, survey.applications);
    if (!listed) return false;
    survey.database = database;
    survey.stamp = stamp;
    survey.installed.clear();
    for (std::string_view const line : split_lines(*listed)) {
        auto words = split_blanks(line);
        words.resize(5);
        survey.installed.push_back({words[0], words[1], words[2], words[3], std::strtoll(words[4].c_str(), nullptr, 10)});
    }
    return true;
}

}  // namespace

void run_data_versions_job(JobChannel& channel) {
    auto survey = parse_versions<VersionSurvey>(channel.receive());
    if (!survey || !list_installed_versions(*survey)) return;
    std::vector<VersionOrder> orders = survey->orders.value_or(std::vector<VersionOrder>());
    for (VersionOrder& each : orders) {
        auto const answer = ask_data_versions_script({"is-older", each.installed, each.of_data});
        if (!answer) return;
        each.is_older = trim(*answer) == "yes";
    }
    survey->orders = std::move(orders);
    channel.send(versions_json(*survey));
}

}  // namespace clusterd::ops
