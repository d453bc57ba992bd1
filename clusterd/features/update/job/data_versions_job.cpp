#include "clusterd/core/model/text.hpp"
#include "clusterd/features/update/job/operation_job.hpp"
#include "clusterd/features/update/model/data_versions.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "config/text/values.hpp"

#include <filesystem>

namespace clusterd::ops {

void run_data_versions_job(JobChannel& channel) {
    std::string const order = channel.receive();
    auto const earlier = parse_versions<VersionSurvey>(order);
    if (!earlier) return;
    std::string const& database = machine::package_manager().traits.database;
    VersionSurvey survey{earlier->applications, {}, database, machine::stamp_of(database)};
    if (earlier->database == database && earlier->stamp == survey.stamp) return channel.send(order);
    auto const listed = os::output_of({std::filesystem::read_symlink("/proc/self/exe").replace_filename("data-versions"), "list"},
                                      {.max_output = 1U << 20U, .input = survey.applications});
    if (!listed) return;
    for (std::string_view const line : split_lines(*listed)) {
        auto words = split_blanks(line);
        words.resize(5);
        survey.installed.push_back({words[0], words[1], words[2], words[3], std::strtoll(words[4].c_str(), nullptr, 10)});
    }
    channel.send(versions_json(survey));
}

}  // namespace clusterd::ops
