#include "clusterd/programs/clusterctl/commands/unseen_changes.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/api.hpp"
#include "config/attributes.hpp"
#include "config/edit/command_stamp.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <cstdio>
#include <set>

namespace clusterd::tool {
namespace {

constexpr std::size_t most_undone_names = 6;

// If the history does not reach back that far, its oldest revision comes nearest.
std::string ancestor_with_stamp(Options const& options, std::string const& stamp) {
    Daemon daemon(options.socket);
    Reply const list = daemon.request("GET", "/v1/config/revisions", "", answer_within());
    auto const revisions = parse_revisions(list.body);
    std::string xml;
    for (std::size_t left = list.ok() && revisions ? revisions->size() : 0; left > 0; --left) {
        std::string const path = fmt::format("/v1/config/revisions/{}", (*revisions)[left - 1].revision);
        Reply const reply = daemon.request("GET", path, "", answer_within());
        if (!reply.ok()) continue;
        xml = reply.body;
        if (editing::stamp_of(xml) == stamp) break;
    }
    return xml;
}

std::set<std::string> units_among(Spec const& spec) {
    std::set<std::string> units;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) units.insert(Attributes(resource.attributes).text("unit"));
    return units;
}

}  // namespace

std::string warn_about_unseen_changes(Options const& options, std::string const& active, std::string const& file) {
    std::string const stamp = editing::stamp_of(active);
    if (stamp.empty() || stamp == editing::stamp_of(file)) return {};
    std::string const ancestor = ancestor_with_stamp(options, editing::stamp_of(file));
    if (!parse_config(ancestor, "", Standing::counts).spec) return {};
    std::vector<std::string> subjects = editing::undone_changes(ancestor, active, file);
    if (subjects.empty()) return {};
    if (std::size_t const count = subjects.size(); count > most_undone_names) {
        subjects.resize(most_undone_names - 1);
        subjects.push_back(fmt::format("{} more", count - subjects.size()));
    }
    std::string undone = printable(listed(subjects));
    (void)std::fflush(stdout);
    fmt::print(stderr,
               "clusterctl: warning: this file undoes what commands have changed since it was written: {}. To keep that, make your "
               "edit in the output of 'clusterctl show config'\n",
               undone);
    return undone;
}

bool warn_about_dropped_jobs(Spec const& active, Spec const& proposed) {
    std::set<std::string> const kept = units_among(proposed);
    bool any = false;
    for (GroupSpec const& group : active.groups) {
        std::vector<std::string> jobs;
        for (ResourceSpec const& resource : group.resources) {
            std::string const unit = Attributes(resource.attributes).text("unit");
            if (kept.contains(unit)) continue;
            if (unit.starts_with("clusterd-cron@")) jobs.emplace_back("its cron jobs");
            if (unit.ends_with(".timer")) jobs.push_back(unit);
        }
        if (jobs.empty()) continue;
        any = true;
        (void)std::fflush(stdout);
        fmt::print(stderr,
                   "clusterctl: warning: these jobs of the group {0} will run on neither node: {1}. To let one node keep them, use "
                   "'clusterctl remove {0} --hand-back' instead\n",
                   group.name, listed(jobs));
    }
    return any;
}

}  // namespace clusterd::tool
