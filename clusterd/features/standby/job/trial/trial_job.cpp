#include "agents/text.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/standby/job/clients/trial_questions.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/features/standby/job/trial/attempt.hpp"
#include "clusterd/features/standby/job/trial/input_stamp.hpp"
#include "clusterd/features/standby/job/trial/inputs.hpp"
#include "clusterd/features/standby/job/trial/steps.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/profiles.hpp"
#include "clusterd/platform/machine/stamp.hpp"
#include "clusterd/platform/os/apparmor_denials.hpp"
#include "config/parse.hpp"
#include "resources/common/inspection_tools.hpp"

#include <sys/wait.h>
#include <unistd.h>
#include <map>

namespace clusterd {
namespace {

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

TrialResult trial_not_run(TrialOrder const& order, std::string const& why) {
    TrialResult result;
    for (std::string const& resource : order.resources) result.attempts.push_back({{resource, trial_outcome::not_run, why}});
    return result;
}

TrialResult try_in_sandbox(trial::TrialPlan const& plan, TrialTask const& task, int cancel_fd) {
    auto const work = [&](std::vector<std::string> const& hidden) {
        return trial_document_json(trial::attempt_starts(plan, task.baselines, hidden));
    };
    auto complaints = loader_complaints(plan);
    trial::NameRelay names;
    auto const began = std::chrono::system_clock::now();
    auto const line = trial::run_in_sandbox(plan.sandbox, work, cancel_fd, &names);
    auto result = line ? parse_trial_document<TrialResult>(*line) : line.failure();
    if (result) {
        // The sandbox cannot read the kernel's log.
        for (TrialAttempt& each : result->attempts)
            if (each.status.outcome == trial_outcome::failed) each.status.message += os::remark_on_denial_since(began);
        result->names = names.names();
        result->name_servers = names.servers();
        return std::move(*result);
    }
    TrialResult without_sandbox = trial_not_run(task.order, result.error());
    for (TrialAttempt& each : without_sandbox.attempts)
        if (std::string const& complaint = complaints[each.status.resource]; !complaint.empty())
            each = {.status = {each.status.resource, trial_outcome::failed, complaint}, .is_rejected = true};
    return without_sandbox;
}

// A copy that receives a moment during the trial may look damaged.
std::uint32_t stamp_of_copies(trial::TrialPlan const& plan) {
    std::uint32_t stamp = 0;
    for (trial::DataCopy const& copy : plan.sandbox.copies)
        if (!copy.files.empty()) stamp += machine::stamp_of(std::filesystem::path(copy.files).parent_path());
    return stamp;
}

std::vector<clients::Note> watched_notes(GroupSpec const& group, std::string const& state_dir) {
    if (!group.client_check) return {};
    std::string const path = state_dir + clients::notes_file_name;
    trial::stamp_and_watch({path}, job_shared_descriptor);
    auto const text = os::read_file(path, 8U << 20U);
    auto stored = clients::parse_survey(text ? *text : "");
    return stored ? std::move(stored->notes) : std::vector<clients::Note>();
}

// The sandbox keeps its writes in memory.
void reject_full_filesystem(TrialResult& result) {
    if (result.attempts.empty() || result.attempts.front().reach < TrialReach::started) return;
    for (std::filesystem::path const path : result.written) {
        struct statvfs space{};
        if (::statvfs(path.parent_path().c_str(), &space) != 0 || !trial::is_full(space)) continue;
        TrialAttempt& first = result.attempts.front();
        first.reach = TrialReach::nothing;
        first.status.outcome = trial_outcome::failed;
        first.status.message = "the filesystem of " + one_line(path.parent_path().native()) + ", to which it writes, is full";
        return;
    }
}

TrialResult conduct_trial(TrialTask const& task, int cancel_fd) {
    if (machine::package_manager().is_at_work()) return {.postponed = true};
    ParseResult const parsed = parse_config(task.order.xml, "cluster.xml", Standing::counts);
    GroupSpec const* const group = parsed.spec ? find_group(*parsed.spec, task.order.group) : nullptr;
    if (group == nullptr)
        return trial_not_run(task.order, "cluster-agent cannot read the configuration; run 'systemctl reload clusterd'");
    trial::Inputs inputs(*group, task.order.state_dir, job_shared_descriptor);
    bool const has_changed = inputs.have_changed();
    std::vector<clients::Note> notes = watched_notes(*group, task.order.state_dir);
    bool const has_new_questions = inputs.take_questions(clients::questions_stamp(notes, group->name));
    if (task.only_looks) return {.has_changed = has_changed, .has_new_questions = has_new_questions};
    inputs.add_expected();
    inputs.have_changed();
    trial::TrialPlan plan = trial::plan_trial(*parsed.spec, *group, task.order, task.with_copies);
    plan.notes = std::move(notes);
    plan.named = inputs.named();
    std::uint32_t const copies = stamp_of_copies(plan);
    TrialResult result = try_in_sandbox(plan, task, cancel_fd);
    if (machine::package_manager().is_at_work()) return {.postponed = true, .has_changed = has_changed};
    bool const is_outdated = inputs.have_changed();
    result.has_changed = has_changed || is_outdated;
    result.has_new_questions = has_new_questions;
    result.is_disturbed = is_outdated || copies != stamp_of_copies(plan);
    reject_full_filesystem(result);
    inputs.add_observed(result);
    inputs.have_changed();
    inputs.store(!is_outdated);
    result.newest_change_ms = inputs.newest_change_ms();
    result.files.clear();
    result.written.clear();
    return result;
}

}  // namespace

// The worker ends a job by closing the channel and killing its process group. The supervisor leaves that group, so that it can
// remove the sandbox's cgroup.
void run_trial_job(JobChannel& channel) {
    auto const task = parse_trial_document<TrialTask>(channel.receive());
    if (!task) throw std::runtime_error(task.error());
    pid_t const supervisor = ::fork();
    trial::must(supervisor >= 0, "start a process");
    if (supervisor > 0) {
        ::waitpid(supervisor, nullptr, 0);
        return;
    }
    ::setsid();
    channel.send(trial_document_json(conduct_trial(*task, channel.fd())));
    ::_exit(0);
}

}  // namespace clusterd
