// `clusterctl fence NODE`: the lost node is switched off by its fence device. `fence confirm NODE`: a person has made sure that it is off.
// `fence on NODE`: it is switched on again. `fence history`: what came of each.
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/event_meaning.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/client/history.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/diagnosis/event_kinds.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <iostream>

namespace clusterd::tool {
namespace {

constexpr auto begins_within = std::chrono::seconds(3);  // its first event: else there was nothing to do

bool is(EventRecord const& e, EventKind kind) { return e.kind == info_of(kind).name; }
bool is_of_fencing(EventRecord const& e) { return is(e, EventKind::fencing) || is(e, EventKind::fenced) || is(e, EventKind::fencing_failed); }

// Follows what is recorded of it. `after`: the newest event before the order.
int wait_until_off(Daemon& daemon, Options const& options, std::string const& node, std::string after) {
    using Clock = std::chrono::steady_clock;
    auto const began = Clock::now();
    bool under_way = false;
    auto const done = [&](std::string const& said) {
        std::printf("%s\n", options.json ? outcome_json("", "done", said).c_str() : printable(said).c_str());
        return exit_done;
    };
    while (Clock::now() - began < options.timeout) {
        for (auto const& e : fetch_events(daemon, after, most_events, 1000)) {
            after = e.id;
            if (is(e, EventKind::fenced)) return done(e.message);
            if (is(e, EventKind::fencing)) {
                under_way = true;
                if (!options.json) std::printf("%s\n", printable(e.message).c_str());
            }
            if (all_fence_devices_failed(e)) throw Stop{.message = e.message, .reason_code = e.code};
        }
        if (under_way || Clock::now() - began < begins_within) continue;
        // Nothing has begun: it is off, or a device was asked before.
        auto const known = fetch_events(daemon, "", most_events, 0);
        auto const last = std::find_if(known.rbegin(), known.rend(), is_of_fencing);
        under_way = last != known.rend() && !is(*last, EventKind::fenced);
        if (!under_way) return done(node + " is already fenced, or has reported that all resources on that node are stopped");
    }
    throw Stop{exit_timed_out, fmt::format("fencing of {} was not confirmed within {}. The cluster is still trying to fence the node. See 'clusterctl events'", node, options.timeout_text)};
}

// By each of its devices; one of them is enough.
int switch_on(Options const& options, std::string const& node) {
    using Clock = std::chrono::steady_clock;
    Daemon daemon(options.socket);
    auto const known = fetch_events(daemon, "", 1, 0);
    std::string after = known.empty() ? "" : known.back().id;
    Reply const reply = daemon.request("POST", "/v1/fence", fence_json({node, user_name(), false, true, options.reason}), answer_within());
    if (!reply.ok()) throw failure_of(reply);
    auto const done = [&](std::string const& said) {
        std::printf("%s\n", options.json ? outcome_json("", "done", said).c_str() : printable(said).c_str());
        return exit_done;
    };
    if (options.no_wait) return done(node + " is being powered on. 'clusterctl events' shows the result");
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    auto left = std::count_if(status->fences.begin(), status->fences.end(), [&](auto const& f) { return status->nodes[at(f.node)].name == node; });
    for (auto const began = Clock::now(); Clock::now() - began < options.timeout;)
        for (auto const& e : fetch_events(daemon, after, most_events, 1000)) {
            after = e.id;
            if (!is_power_on_result(e)) continue;
            if (e.severity == "info") return done(node + " is powered on");
            if (--left <= 0) throw Stop{.message = e.message, .reason_code = e.code};  // one of its devices may have no power itself
        }
    throw Stop{exit_timed_out, fmt::format("no fence device confirmed that {} is powered on within {}. See 'clusterctl events'", node, options.timeout_text)};
}

int give_order(Options const& options, std::string const& node, bool confirmed) {
    Daemon daemon(options.socket);
    if (confirmed) {  // there is no option that skips it; a script can pipe the name
        std::fprintf(stderr,
                     "This declares that %s is powered off. The groups that wait for fencing then start on this node.\nIf %s is still running, or starts again before the node's disks are released, both nodes write to the disks and destroy data.\nCheck the machine or the machine's power supply. To confirm that the machine is off, type the node's name (%s): ",
                     node.c_str(), node.c_str(), node.c_str());
        std::string typed;
        std::getline(std::cin, typed);
        if (typed != node) {
            std::fputs("\n", stderr);
            throw Stop{exit_refused, fmt::format("refused: you did not type '{}'; nothing was done", node)};
        }
    }
    bool const waits = !confirmed && !options.no_wait;
    auto const before = waits ? fetch_events(daemon, "", 1, 0) : std::vector<EventRecord>{};
    Reply const reply = daemon.request("POST", "/v1/fence", fence_json({node, user_name(), confirmed, false, options.reason}), answer_within());
    if (!reply.ok()) throw failure_of(reply);
    if (waits) return wait_until_off(daemon, options, node, before.empty() ? "" : before.back().id);
    std::printf("%s\n", options.json ? reply.body.c_str() : confirmed ? fmt::format("{} is now treated as powered off. 'clusterctl status' shows which groups are taken over", node).c_str() : fmt::format("{} is being fenced. 'clusterctl events' shows the result", node).c_str());
    return exit_done;
}

}  // namespace

void add_fence(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("fence", "Cut the power of a lost node through the node's fence devices, even if no group is waiting for fencing. A storage fence device cuts the node's access to the disks instead of the power");
    auto const node = std::make_shared<std::string>();
    verb.add_option("NODE", *node, "The lost node whose power is cut");
    verb.callback([verb, &options, &chosen, node] {
        if (verb.has_subcommand()) return;
        if (node->empty()) Syntax::misses("NODE");
        chosen = [&options, node] { return give_order(options, *node, false); };
    });
    auto const confirm = verb.add_subcommand("confirm", "Declare that a lost node is powered off, so that the node's groups can be taken over. Check the machine first. You must type the node's name");
    auto const sure = std::make_shared<std::string>();
    confirm.add_option("NODE", *sure, "The lost node that you know is powered off").required();
    confirm.callback([&options, &chosen, sure] { chosen = [&options, sure] { return give_order(options, *sure, true); }; });
    auto const on = verb.add_subcommand("on", "Power on a fenced node through the node's fence devices");
    auto const again = std::make_shared<std::string>();
    on.add_option("NODE", *again, "The node to power on").required();
    on.callback([&options, &chosen, again] { chosen = [&options, again] { return switch_on(options, *again); }; });
    auto const history = verb.add_subcommand("history", "List the fencing attempts, the result of each attempt, and the failures of fence devices");
    history.callback([&options, &chosen] {
        chosen = [&options] { return print_told(options, [](auto const& e) { return is_of_fencing(e) || is(e, EventKind::fence_device); }, "The event history contains no fencing."); };
    });
}

}  // namespace clusterd::tool
