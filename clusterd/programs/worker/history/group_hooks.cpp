#include "clusterd/programs/worker/history/group_hooks.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "config/text/words.hpp"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <utility>

namespace clusterd {
namespace {

constexpr std::size_t most_waiting_hooks = 64;
constexpr Duration hook_host_grace = std::chrono::seconds(10);  // The agent host may have to be started first.
constexpr Duration longest_shutdown_hooks = std::chrono::seconds(25);

constexpr std::array hook_event_names{"start", "stop", "fail", "shutdown"};
constexpr std::array keepalived_states{"MASTER", "BACKUP", "FAULT", "STOP"};
constexpr std::array<std::string_view, 4> group_role_names{"undecided", "active", "standby", "fault"};

char const* hook_event_name(HookEvent event) {
    return hook_event_names.at(static_cast<std::size_t>(event));
}

}  // namespace

GroupHooks::GroupHooks(Loop& loop, Node const& node, Hosts& hosts, EventRecorder& recorder, std::string const& run_dir)
    : loop_(loop), node_(node), hosts_(hosts), recorder_(recorder), directory_(run_dir + "/hooks") {
    hosts_.on_hook_ended([this](Hosts::HookResult const& result) { finish(result); });
}

void GroupHooks::after_step(Event const& event) {
    if (shutting_down_) return;
    bool const reconfigured = config_ != node_.config();
    if (reconfigured) follow_configuration();
    if (groups_.empty()) return;
    RoleFacts const facts = node_.role_facts();
    // An emergency stop also kills what a hook has started, so the role ends even if the node has a new permit at once.
    bool const killed = std::holds_alternative<event::EmergencyStopped>(event);
    std::tuple const seen{facts.report.sequence, id_of(node_.decision()), facts.may_run, facts.may_start};
    if (std::exchange(seen_, seen) == seen && !reconfigured && !killed) return;
    for (auto& [name, hooked] : groups_) {
        if (hooked.role == GroupRole::active && (killed || hooked.group == nullptr)) change_role(name, hooked, GroupRole::standby);
        if (hooked.group != nullptr) change_role(name, hooked, next_role(hooked.role, *hooked.group, facts));
        run_next(name, hooked);
    }
}

void GroupHooks::follow_configuration() {
    config_ = node_.config();
    std::erase_if(groups_, [](auto const& entry) { return entry.second.group == nullptr && entry.second.jobs.empty(); });
    for (auto& [name, hooked] : groups_) hooked.group = nullptr;
    for (GroupSpec const& group : config_->spec.groups) {
        if (group.hooks.empty() && !groups_.contains(group.name)) continue;
        auto const [entry, is_new] = groups_.try_emplace(group.name);
        if (is_new) entry->second.role = noted_role(group.name);
        if (entry->second.hooks != group.hooks) entry->second.failure = {};
        entry->second.group = &group;
        entry->second.hooks = group.hooks;
    }
}

void GroupHooks::change_role(std::string const& name, Hooked& hooked, GroupRole role) {
    if (std::exchange(hooked.role, role) == role) return;
    note_role(name, GroupRole::undecided);
    // A start hook must not begin on a node that has lost the group.
    if (hooked.ticket != 0 && hooked.jobs.front().event == HookEvent::start && hosts_.cancel_hook(hooked.ticket)) hooked.ticket = 0;
    auto const waiting = hooked.jobs.begin() + (hooked.ticket != 0 ? 1 : 0);
    bool const too_many = hooked.jobs.size() > most_waiting_hooks;
    auto const kept_end =
        std::remove_if(waiting, hooked.jobs.end(), [&](Job const& job) { return too_many || job.event == HookEvent::start; });
    auto const skipped = hooked.jobs.end() - kept_end;
    hooked.jobs.erase(kept_end, hooked.jobs.end());
    if (too_many) recorder_.record(record_of(Severity::warning, EventKind::hook, reasons::hooks_skipped(skipped), {.group = name}));
    enqueue(name, hooked,
            role == GroupRole::active  ? HookEvent::start
            : role == GroupRole::fault ? HookEvent::fail
                                       : HookEvent::stop);
}

void GroupHooks::enqueue(std::string const& name, Hooked& hooked, HookEvent event) {
    for (HookSpec const& hook : hooked.hooks) {
        if (!hook.runs_on(event)) continue;
        hooked.jobs.push_back({event, hook});
        hooked.failure = {};
    }
    if (hooked.jobs.empty()) note_role(name, shutting_down_ ? GroupRole::undecided : hooked.role);
}

void GroupHooks::run_next(std::string const& name, Hooked& hooked) {
    if (hooked.ticket != 0) return;
    hooked.overdue.reset();
    if (hooked.jobs.empty()) return;
    Job const& job = hooked.jobs.front();
    if (job.event == HookEvent::start && !node_.role_facts().may_run) return;  // The role is about to change.
    hooked.began = loop_.now().mono;
    hooked.ticket = hosts_.run_hook(request_for(name, job));
    hooked.overdue = loop_.at(hooked.began + job.hook.timeout + hook_host_grace, [this, ticket = hooked.ticket] {
        hosts_.cancel_hook(ticket);
        loop_.post([this, ticket] { finish({ticket, "the hook did not finish in time, and could not be killed", false}); });
    });
}

void GroupHooks::finish(Hosts::HookResult const& result) {
    auto const found = std::ranges::find_if(groups_, [&](auto const& entry) { return entry.second.ticket == result.ticket; });
    if (found == groups_.end()) return;
    auto& [name, hooked] = *found;
    hooked.ticket = 0;
    Job& job = hooked.jobs.front();
    // An emergency stop kills the agent host. The hooks that give up the role matter most then.
    if (result.interrupted && job.event != HookEvent::start && !std::exchange(job.repeated, true)) return run_next(name, hooked);
    char const* const event = hook_event_name(job.event);
    Reason const outcome =
        result.error.empty() ? reasons::hook_ran(event, request_for(name, job).argv.front(), to_ms(loop_.now().mono - hooked.began))
                             : reasons::hook_failed(event, result.error);
    if (!result.error.empty()) hooked.failure = outcome;
    hooked.jobs.pop_front();
    recorder_.record(
        record_of(result.error.empty() ? Severity::info : Severity::warning, EventKind::hook, outcome, {.group = name}));
    if (hooked.jobs.empty()) note_role(name, shutting_down_ ? GroupRole::undecided : hooked.role);
    run_next(name, hooked);
    finish_shutdown_if_idle();
}

void GroupHooks::shut_down(std::function<void()> done) {
    shutting_down_ = true;
    after_shutdown_ = std::move(done);
    for (auto& [name, hooked] : groups_) {
        if (hooked.role == GroupRole::active) change_role(name, hooked, GroupRole::standby);
        if (hooked.group != nullptr) enqueue(name, hooked, HookEvent::shutdown);
        run_next(name, hooked);
    }
    shutdown_limit_ = loop_.at(loop_.now().mono + longest_shutdown_hooks, [this] {
        if (after_shutdown_) std::exchange(after_shutdown_, {})();
    });
    finish_shutdown_if_idle();
}

void GroupHooks::finish_shutdown_if_idle() {
    bool const idle = std::ranges::all_of(groups_, [](auto const& entry) { return entry.second.jobs.empty(); });
    if (idle && after_shutdown_) std::exchange(after_shutdown_, {})();
}

host::Hook GroupHooks::request_for(std::string const& name, Job const& job) const {
    HookSpec const& hook = job.hook;
    auto const words = split_words(hook.command);
    host::Hook request;
    request.argv = words && !words->empty() ? *words : std::vector{hook.command};
    if (hook.arguments != HookSpec::Arguments::none) {
        request.argv.insert(request.argv.end(),
                            {hook.arguments == HookSpec::Arguments::keepalived ? "INSTANCE" : "GROUP", hook.instance,
                             keepalived_states.at(static_cast<std::size_t>(job.event)), std::to_string(hook.priority)});
    }
    request.environment = {"CLUSTERD_HOOK_EVENT=" + std::string(hook_event_name(job.event)), "CLUSTERD_HOOK_GROUP=" + name,
                           "CLUSTERD_HOOK_NODE=" + name_of(config_->spec, node_.role_facts().report.node)};
    request.user = hook.user;
    request.timeout = hook.timeout;
    return request;
}

void GroupHooks::add_warnings(Status& status) const {
    for (auto const& [name, hooked] : groups_) {
        if (hooked.failure && hooked.group != nullptr)
            status.warn(Cause::hook_failing, "Group " + name + ": " + text_of(hooked.failure) + ".", {}, name);
    }
}

GroupRole GroupHooks::noted_role(std::string const& name) const {
    std::string word;
    std::ifstream(directory_ + "/" + name) >> word;
    auto const* const found = std::ranges::find(group_role_names, word);
    return found == group_role_names.end() ? GroupRole::undecided : static_cast<GroupRole>(found - group_role_names.begin());
}

// If the note cannot be written, the next worker only repeats the hooks.
void GroupHooks::note_role(std::string const& name, GroupRole role) const {
    std::error_code ignored;
    std::filesystem::remove(directory_ + "/" + name, ignored);
    if (role == GroupRole::undecided) return;
    std::filesystem::create_directory(directory_, ignored);
    std::ofstream(directory_ + "/" + name) << group_role_names.at(static_cast<std::size_t>(role)) << '\n';
}

}  // namespace clusterd
