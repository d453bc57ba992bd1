#include "clusterd/features/update/command/late_migration.hpp"

#include "clusterd/features/update/model/data_versions.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"

#include <fmt/format.h>

#include <unistd.h>
#include <csignal>

namespace clusterd::tool {
namespace {

// A script that is ended halfway would leave the data of no version, and one whose success is not recorded would run again.
void run_migration_script(ops::PackageVersion const& mark) {
    for (int const signal : {SIGHUP, SIGINT, SIGPIPE}) (void)std::signal(signal, SIG_IGN);
    os::ProgramResult const done = os::run_program({"/usr/libexec/clusterd/data-versions", "migrate", mark.package, mark.version},
                                                   {.timeout = std::chrono::hours(7 * 24), .ends_with_caller = false});
    (void)std::fputs((done.out + done.err).c_str(), stderr);
    if (done.code != 0)
        throw Stop{exit_failed,
                   fmt::format("the script of {} has failed. Correct the cause, and repeat the command", mark.package)};
}

}  // namespace

int migrate_late(Options const& options, std::string const& group, bool runs_scripts) {
    Daemon daemon(options.socket);
    auto const known = ops::parse_versions<ops::DataVersions>(ask_duty(daemon, "data-versions/now"));
    if (!known) throw Stop{exit_failed, known.error()};
    if (!known->has_data_of(group) || (runs_scripts && (::geteuid() != 0 || options.socket.starts_with("https://"))))
        throw Stop{
            exit_refused,
            fmt::format("refused: {} is no application with data on this node. Run the command as root on its owner", group)};
    for (ops::PackageVersion const& mark : known->unmigrated()) {
        if (mark.group != group) continue;
        ops::PackageVersion const& installed = known->installed_for(mark);
        if (runs_scripts) {
            fmt::print(stderr, "Running the script of {} {} for data of version {}\n", mark.package, installed.version,
                       mark.version);
            run_migration_script(mark);
        }
        ask_duty(daemon, "data-versions/accept", ops::versions_json(ops::DataVersions{.installed = {installed}}));
    }
    fmt::print("{}\n", options.json ? "{}" : "The data of " + group + " counts as migrated by the installed versions.");
    return exit_done;
}

}  // namespace clusterd::tool
