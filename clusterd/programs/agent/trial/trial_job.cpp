// See trial_job.hpp.
#include "clusterd/programs/agent/trial/trial_job.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/os/package_locks.hpp"
#include "clusterd/programs/agent/trial/attempt.hpp"
#include "clusterd/programs/agent/trial/steps.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"
#include "resources/common/inspection_tools.hpp"

#include <sys/wait.h>
#include <unistd.h>
#include <map>

namespace clusterd {
namespace {

void watch_what_it_needs(trial::ChangeWatch& watch, GroupSpec const& group) {
    watch.add_system_files();
    for (FilesSpec const& files : group.files) watch.add_tree(files.path);
    for (ResourceSpec const& resource : group.resources) {
        std::string const unit = Attributes(resource.attributes).text("unit");
        if (unit.empty()) continue;
        for (char const* const parent : {"/var/lib/", "/var/log/", "/var/spool/", "/usr/share/"})
            watch.add_named_path(parent + unit.substr(0, unit.find_first_of("@.")));
        for (std::string const& path : machine::expand_paths(machine::unit_profile(unit).configuration))
            watch.add_paths_named_in(path);
    }
    for (FilesSpec const& files : group.files) watch.add_paths_named_in(files.path);
}

// Empty if the loader finds everything. It does not run the program.
std::string loader_complaint(std::string const& program) {
    std::string const listed = run_for_inspection({"ldd", program}).output;
    for (std::string_view const line : split_lines(listed))
        if (line.find("not found") != std::string_view::npos || line.find("error while loading") != std::string_view::npos)
            return program + " cannot load a library: " + std::string(trim(line));
    return {};
}

// A missing library can keep the sandbox's own programs from starting, so the servers' programs are examined beforehand.
std::map<std::string, std::string> loader_complaints(trial::TrialPlan const& plan) {
    std::map<std::string, std::string> by_resource;
    for (trial::Candidate const& candidate : plan.candidates)
        for (std::string const& program : candidate.profile.programs)
            if (candidate.resource.type == "service" && ::access(program.c_str(), X_OK) == 0)
                by_resource.emplace(candidate.resource.name, loader_complaint(program));
    return by_resource;
}

std::string conduct_trial(TrialOrder const& order, int cancel_fd) {
    auto const not_run = [&order](std::string const& why) {
        return trial_report_json(uniform_report(order, trial_outcome::not_run, why));
    };
    if (package_manager_is_at_work()) return trial_report_json({.postponed = true});
    ParseResult const parsed = parse_config(order.xml, "cluster.xml", Standing::counts);
    GroupSpec const* const group = parsed.spec ? find_group(*parsed.spec, order.group) : nullptr;
    if (group == nullptr) return not_run("cluster-agent cannot read the configuration; run 'systemctl reload clusterd'");
    trial::ChangeWatch watch(job_shared_descriptor);
    watch_what_it_needs(watch, *group);
    trial::TrialPlan const plan = trial::plan_trial(*parsed.spec, *group, order);
    auto const work = [&](std::vector<std::string> const& hidden) {
        return trial_report_json({.groups = {{order.group, trial::attempt_starts(plan, hidden)}}});
    };
    auto complaints = loader_complaints(plan);
    auto const report = trial::run_in_sandbox(plan.sandbox, work, cancel_fd, watch);
    if (package_manager_is_at_work()) return trial_report_json({.postponed = true});
    if (report) return *report;
    TrialReport without_sandbox = uniform_report(order, trial_outcome::not_run, report.error());
    for (TrialStatus& each : without_sandbox.groups[0].trials)
        if (!complaints[each.resource].empty()) each = {each.resource, trial_outcome::failed, complaints[each.resource]};
    return trial_report_json(without_sandbox);
}

}  // namespace

// The worker ends a job by closing the channel and killing its process group. The supervisor leaves that group, so that it can
// remove the sandbox's cgroup.
void run_trial_job(JobChannel& channel) {
    auto const order = read_trial_order(channel.receive());
    if (!order) throw std::runtime_error(order.error());
    pid_t const supervisor = ::fork();
    trial::must(supervisor >= 0, "start a process");
    if (supervisor > 0) {
        ::waitpid(supervisor, nullptr, 0);
        return;
    }
    ::setsid();
    channel.send(conduct_trial(*order, channel.fd()));
    ::_exit(0);
}

}  // namespace clusterd
