// `clusterctl check-standby`: could each node take over what the other one has, now? Both look again and say what they lack.
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/diagnosis/verdict_json.hpp"
#include "clusterd/programs/clusterctl/text/status_text.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/fresh_readiness.hpp"
#include "clusterd/features/standby/command/commands.hpp"
#include "clusterd/programs/clusterctl/text/group_checks_text.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/programs/clusterctl/text/trials_text.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/diagnosis/takeover_evidence.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/readiness.hpp"
#include "clusterd/wire/trial.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/wire/readiness_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <memory>

namespace clusterd::tool {
namespace {

constexpr auto patience = std::chrono::seconds(15), patience_with_busy_node = std::chrono::seconds(80);

Status status_of(Daemon& daemon) {
    auto status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    return std::move(*status);
}

bool is_member(NodeStatus const& node) { return (node.state == NodeState::up || node.state == NodeState::paused) && !node.leaving; }
bool is_up(Status const& s) { return is_member(s.nodes[at(other(s.self))]); }

bool is_busy(std::optional<Readiness> const& r) { return r && !r->unchecked.empty(); }

// What each has seen since it was asked; of one that didn't answer, nothing.
Readinesses fresh(Daemon& daemon) {
    auto const began = std::chrono::steady_clock::now();
    ReadinessPoll poll = poll_readiness(daemon, patience_with_busy_node, [&](ReadinessPoll const& p) {
        bool const is_late = std::chrono::steady_clock::now() - began >= patience;
        auto const is_done = [is_late](bool is_new, std::optional<Readiness> const& r) { return is_new || (is_late && !is_busy(r)); };
        return is_done(p.own_is_new, p.latest.own) && (is_done(p.peer_is_new, p.latest.peer) || !is_up(status_of(daemon)));
    });
    auto const settle = [](bool is_new, std::optional<Readiness>& r) {
        if (is_new) r->unchecked.clear();  // These belong to a later look.
        else if (!is_busy(r)) r.reset();
    };
    settle(poll.own_is_new, poll.latest.own);
    settle(poll.peer_is_new, poll.latest.peer);
    return std::move(poll.latest);
}

// A resource that runs on both nodes is not inspected for this, because its state on the standby is known.
void add_failed_clones(Readinesses& both, Status const& s) {
    for (auto const& g : s.groups)
        for (auto const& r : g.resources) {
            auto& standby = g.owner == s.self ? both.peer : both.own;
            if (!standby || !r.on_standby || r.on_standby->state != ResourceState::failed) continue;
            std::string const why = r.on_standby->message.empty() ? "" : ": " + r.on_standby->message;
            standby->lacks.push_back({.message = "the resource runs on both nodes, and has failed on this node" + why, .next = "once the cause is fixed: clusterctl reset " + r.name, .resource = r.name});
        }
}

// A failing check of a group does not prevent a takeover, so it is only a remark.
void add_failing_group_checks(Readinesses& both, Status const& s) {
    for (auto const& g : s.groups) {
        auto& standby = g.owner == s.self ? both.peer : both.own;
        if (!standby || !g.owner) continue;
        for (auto& text : failing_check_texts(s, g, other(*g.owner))) standby->remarks.push_back({.message = std::move(text)});
    }
}

// The standby looks up the accounts that the owner has reported, so it can answer a new one only in the next round.
bool accounts_are_unanswered(Readinesses const& both) {
    if (!both.own || !both.peer) return false;
    auto const unanswered = [](Readiness const& owner, Readiness const& standby) {
        return std::any_of(owner.settings.begin(), owner.settings.end(), [&](auto const& asked) {
            auto const answers = [&](auto const& s) { return s.resource == asked.resource && s.setting.kind == asked.setting.kind && s.setting.name == asked.setting.name; };
            return std::none_of(standby.settings.begin(), standby.settings.end(), answers);
        });
    };
    return unanswered(*both.own, *both.peer) || unanswered(*both.peer, *both.own);
}

void print_items(std::vector<Finding> const& items, char const* label, Paint const& paint) {
    for (Finding const& lack : items) {
        std::printf("  %s\n", wrapped(fmt::format("{}{}{}", label, lack.resource.empty() ? "" : lack.resource + ": ", lack.message), paint.width, 4).c_str());
        if (!lack.next.empty()) std::printf("    %s%s\n", paint.utf8 ? "\u2192 " : "> ", wrapped(lack.next, paint.width, 6).c_str());
    }
}

// What the checks have found besides the obstacles to a takeover.
std::vector<Finding> other_results(Status const& s) {
    constexpr std::array causes{Cause::service_unreachable, Cause::http_status_changed, Cause::answer_changed, Cause::certificate_expired, Cause::certificate_expiring, Cause::next_start_at_risk, Cause::program_replaced};
    std::vector<Finding> found;
    for (Finding const& warning : s.typed_warnings)
        if (std::ranges::count(causes, warning.cause) > 0) found.push_back({.message = warning.message, .next = warning.next});
    return found;
}

// A node keeps at least one entry, so its readiness does not change.
void keep_only_causes(Readinesses& both, Status const& s, std::vector<Finding> const& findings) {
    for (GroupedProblem const& problem : grouped_problems(s, findings))
        for (auto* const node : {&both.own, &both.peer}) {
            if (!*node || problem.findings.size() == 1) continue;
            auto const is_part = [&](Finding const& lack) {
                return std::ranges::any_of(problem.findings, [&](std::size_t place) {
                    Finding const& part = findings[place];
                    bool const lags = part.cause == Cause::outdated_replica || part.cause == Cause::replica_not_current;
                    std::string const& name = (*node)->node;
                    return with_node_named(part.message, name).find(with_node_named(lack.message, name)) != std::string::npos ||
                           (lags && lack.message.ends_with("group " + part.group + " cannot run on this node"));
                });
            };
            if (std::ranges::count_if((*node)->lacks, is_part) < 2) continue;
            std::erase_if((*node)->lacks, is_part);
            (*node)->lacks.push_back({.message = message_with_groups(problem), .next = problem.finding.next});
        }
}

// Ready, or all that it lacks.
bool print_node(NodeStatus const& node, std::optional<Readiness> const& r, Paint const& paint) {
    auto const line = [&](Tone tone, char const* sign, std::string const& text) { std::printf("%s%s\n", paint(tone, sign).c_str(), wrapped(text, paint.width, 2).c_str()); };
    std::string const& name = node.name;
    if (!is_member(node) || !r) {
        char const* const why = node.state == NodeState::seeking && !node.leaving ? "has no quorum" : is_member(node) ? "does not respond" : "is not up";
        line(Tone::bad, "! ", fmt::format("{} {}, so that node cannot take over any group. See 'clusterctl status'.", name, why));
        return false;
    }
    if (!r->lacks.empty()) line(Tone::bad, "! ", fmt::format("{} is not ready to take over, because of these problems:", name));
    else if (is_busy(r)) line(Tone::warn, "? ", fmt::format("{} is not checked yet, because its inspections are slow. Repeat this command in a minute.", name));
    else line(Tone::good, paint.utf8 ? "\u2713 " : "+ ", r->looked_at.empty() ? fmt::format("{} is ready, but is currently not the standby for any group.", name) : fmt::format("No problem was found on {} with: {}", name, fmt::join(r->looked_at, ", ")));
    print_items(r->lacks, "", paint);
    print_items(r->remarks, "Note: ", paint);
    return r->lacks.empty() && !is_busy(r);
}

int check(Options const& options, bool with_trials) {
    Daemon daemon(options.socket);
    catch_interrupts();
    try_duty(daemon, "compare/now");  // Its findings become part of the readiness.
    try_duty(daemon, "audit/now");
    Status const before = status_of(daemon);
    for (NodeStatus const& node : before.nodes)
        if (is_member(node) && is_up(before)) try_duty(daemon, "self-check/checks", "{}", node.name);
    auto const trials = with_trials ? run_trials(daemon, before, options.json) : run_usual_trials(daemon, before, options.json);
    Readinesses both = fresh(daemon);
    if (accounts_are_unanswered(both)) both = fresh(daemon);
    Status const status = status_of(daemon);
    add_failed_clones(both, status);
    add_failing_group_checks(both, status);
    NodeStatus const &own = status.nodes[at(status.self)], &peer = status.nodes[at(other(status.self))];
    bool ready = false;
    if (options.json) {
        JsonObject json = JsonObject::encoded(readinesses_json(both));
        if (with_trials || !trials.empty()) json.add("trials", JsonValue::encoded(trials_json(trials)));
        JsonObject verdicts;
        for (GroupStatus const& g : status.groups)
            if (!g.failover.answer.empty()) verdicts.add(g.name, JsonValue::encoded(failover_verdict_json(g.failover)));
        print_json(json.add("failover", verdicts).add("evidence", JsonValue::encoded(evidence_by_group_json(status))));
        ready = is_member(own) && is_member(peer) && both.own && both.own->lacks.empty() && both.peer && both.peer->lacks.empty() && !is_busy(both.own) && !is_busy(both.peer);
    } else {
        Paint const paint = stdout_paint();
        std::vector<Finding> const findings = diagnosis_at(status, wall_now_ms()).findings;
        if (paint.terminal) keep_only_causes(both, status, findings);
        bool const own_ready = print_node(own, both.own, paint);
        ready = print_node(peer, both.peer, paint) && own_ready;
        print_items(other_results(status), "Note: ", paint);
        std::printf("%s%s", verdicts_text(status.groups, ready ? std::vector<Finding>() : findings, paint).c_str(), evidence_text(status, paint, wall_now_ms()).c_str());
        if (ready) std::printf("\nTo test a group with a real move, run 'clusterctl drill GROUP'.\n");
    }
    return ready ? exit_done : exit_failed;
}

}  // namespace

void add_standby(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("check-standby", "Check that each node could take over now, and show the evidence. The command inspects and compares the nodes, tests the services as a client, and, as root, repeats the trial starts");
    auto const trial = std::make_shared<bool>();
    verb.add_flag("--trial", *trial, "Also try the services and processes that have no automatic trial starts. Requires root");
    verb.callback([&options, &chosen, trial] { chosen = [&options, trial] { return check(options, *trial); }; });
}

}  // namespace clusterd::tool
