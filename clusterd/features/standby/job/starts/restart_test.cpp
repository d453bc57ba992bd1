// Finds out, without disturbing a running server, whether its next start on this node would fail.
#include "clusterd/adapters/hosts/resource_context.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/features/standby/job/trial/excuses.hpp"
#include "clusterd/features/standby/job/trial/trial_plan.hpp"
#include "clusterd/platform/machine/footprint.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"
#include "config/text/words.hpp"
#include "resources/common/one_shot.hpp"
#include "resources/common/readiness.hpp"
#include "resources/replication/postgres/installation.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd {
namespace {

// A configuration can load code, and a test can create log files. Only a server that starts as root is therefore tested as root.
os::ChildOptions test_before_restart(trial::Candidate const& candidate) {
    Attributes const given(candidate.resource.attributes);
    if (candidate.resource.type == "process") {
        auto const settings = command_settings(candidate.resource.name, candidate.resource.attributes);
        if (candidate.test.empty() || !settings || given.text("user", "root") != "root") return {};
        std::vector<std::string> words{"env", "-C", given.text("working-directory", "/")};
        words.insert(words.end(), candidate.test.begin(), candidate.test.end());
        return {.argv = words, .environment = os::environment_with(settings->env)};
    }
    machine::Footprint const footprint = machine::footprint_of(candidate.resource);
    auto const is_root = [](std::string const& user) { return user == "root"; };
    if (!footprint.is_complete || !std::ranges::all_of(footprint.users, is_root)) return {};
    auto const words = split_words(footprint.validate);
    return {.argv = words && !words->empty() ? *words : candidate.test};
}

// To print one setting, the server has to read them all.
os::ChildOptions test_of_postgres(ResourceSpec const& resource) {
    auto const found = postgres::find_installation(resource);
    if (!found || found->programs.empty()) return {};
    std::vector<std::string> words{"setpriv",
                                   fmt::format("--reuid={}", found->data.owner().uid),
                                   fmt::format("--regid={}", found->data.owner().gid),
                                   "--init-groups",
                                   found->program("postgres"),
                                   "-C",
                                   "port"};
    for (std::string& argument : found->server_arguments(found->data)) words.push_back(std::move(argument));
    return {.argv = words};
}

// It is empty in case of doubt.
std::string why_restart_fails(trial::Candidate const& candidate, InspectionRequest const& request) {
    bool const is_postgres = candidate.resource.type == "postgres";
    Inspection const found = is_postgres ? Inspection{} : inspect_resource(candidate.resource, request, nullptr);
    for (Finding const& lack : found.lacks)
        if (lack.definite) return lack.message;
    os::ChildOptions const test = is_postgres ? test_of_postgres(candidate.resource) : test_before_restart(candidate);
    if (test.argv.empty()) return {};
    auto const ran = os::run_child(test, {.timeout = std::chrono::seconds(10)});
    if (!ran || ran->end != os::RunEnd::exited || ran->success()) return {};
    return "the test of its configuration failed: " + trial::last_words(ran->output);
}

}  // namespace

void run_restart_test_job(JobChannel& channel) {
    auto const order = read_trial_order(channel.receive());
    ParseResult const parsed = parse_config(order ? order->xml : "", "cluster.xml", Standing::counts);
    GroupTrial failed;
    if (GroupSpec const* const group = parsed.spec ? find_group(*parsed.spec, order->group) : nullptr) {
        std::optional<Readiness> const no_peer;
        InspectionRequests const requests(*parsed.spec, *group, no_peer);
        GroupSpec without_files = *group;
        without_files.files.clear();  // There is no sandbox here, so only the servers' own tests run, and no `validate` command.
        trial::TrialPlan plan = trial::plan_trial(*parsed.spec, without_files, *order);
        for (trial::Candidate& candidate : plan.candidates) {
            choose_values_of_node(candidate.resource, order->node);
            if (std::string why = why_restart_fails(candidate, requests.of(candidate.resource, false)); !why.empty())
                failed.trials.push_back({candidate.resource.name, trial_outcome::failed, std::move(why)});
        }
    }
    channel.send(trial_report_json({.groups = {failed}}));
}

}  // namespace clusterd
