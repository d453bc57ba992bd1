// `clusterctl console --enable` and `--disable`. Each node's daemon does the work (programs/agent/console).
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/console/console_verb.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/programs/clusterctl/text/dialog.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "clusterd/wire/node_addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <pwd.h>
#include <algorithm>

namespace clusterd::tool {
namespace {

std::vector<std::string> console_host_names(Daemon& daemon, std::string const& node, std::vector<std::string> names) {
    names.insert(names.begin(), node);
    auto const addresses = setup::value_or_stop(parse_node_addresses(daemon.get("/v1/addresses")));
    for (NodeAddress const& each : addresses) {
        std::string const address = each.address.substr(0, each.address.find('/'));
        if (each.node == node && each.interface != "lo" && !address.starts_with("fe80:")) names.push_back(address);
    }
    return names;
}

std::vector<std::string> console_urls(std::vector<std::string> hosts, ConsoleReply const& reply) {
    if (reply.port.empty()) return {};
    if (reply.address != "0.0.0.0" && reply.address != "::") hosts = {reply.address};
    for (std::string& host : hosts)
        host = fmt::format("https://{}:{}/", host.find(':') == std::string::npos ? host : "[" + host + "]", reply.port);
    return hosts;
}

void print_console_reply(std::string const& node, std::vector<std::string> const& urls, ConsoleReply const& reply) {
    Paint const paint = stdout_paint();
    fmt::print("{}\n", paint(Tone::strong, node));
    for (std::string const& url : urls) fmt::print("  {}\n", printable(url));
    if (!reply.fingerprint.empty()) fmt::print("  SHA-256: {}\n", printable(reply.fingerprint));
    for (std::string const& note : reply.notes) fmt::print("  {}\n", wrapped(note, paint.width, 2));
}

struct SwitchedNodes {
    std::vector<std::pair<std::string, ConsoleReply>> replies;
    std::vector<std::vector<std::string>> urls;
    std::vector<std::string> failures;

    bool admits_nobody() const {
        return failures.empty() &&
               std::ranges::all_of(replies, [](auto const& each) { return each.second.users && each.second.users->empty(); });
    }
};

void report_unknown_users(ConsoleSetup const& wanted, SwitchedNodes& switched) {
    for (std::string const& user : wanted.revoked.value_or(std::vector<std::string>())) {
        std::vector<std::string> nodes;
        for (auto const& [node, reply] : switched.replies)
            if (reply.unknown && std::ranges::count(*reply.unknown, user) > 0) nodes.push_back(node);
        if (!nodes.empty() && nodes.size() == switched.replies.size())
            switched.failures.push_back(
                fmt::format("--revoke: there is no user '{}' on {}. Check the name.", user, fmt::join(nodes, " or ")));
    }
}

SwitchedNodes switch_nodes(Options const& options, bool on, ConsoleSetup const& wanted) {
    Daemon daemon(options.socket);
    Status const status = setup::value_or_stop(parse_status(daemon.get("/v1/status")));
    if (wanted.port == status.facts.port)
        throw Stop{exit_usage, fmt::format("--port: the nodes' links use port {}. Choose another port", status.facts.port)};
    SwitchedNodes switched;
    bool const only_revokes = wanted.revoked && wanted.admins.empty() && !wanted.administrators && !wanted.port &&
                              !wanted.read_only && wanted.names.empty();
    std::string absent;
    for (NodeStatus const& node : status.nodes) {
        if (only_revokes && node.state == NodeState::down && &node != &status.nodes[at(status.self)]) {
            absent = node.name;
            continue;
        }
        ConsoleSetup own = wanted;
        own.names = console_host_names(daemon, node.name, wanted.names);
        Reply const answer =
            try_duty(daemon, on ? "console/enable" : "console/disable", console_json(ConsoleRequest{.setup = own}), node.name);
        if (answer.status == 404) throw Stop{exit_failed, "the running clusterd is too old. Run 'systemctl reload clusterd'"};
        if (!answer.ok()) {
            switched.failures.push_back(fmt::format("on {}: {}", node.name, failure_of(answer).message));
            continue;
        }
        ConsoleReply const reply = setup::value_or_stop(parse_console_reply(answer.body));
        if (!reply.users && (wanted.administrators || wanted.revoked))
            switched.failures.push_back(fmt::format("on {}: clusterd is too old for --administrator and --revoke", node.name));
        switched.urls.push_back(console_urls(own.names, reply));
        switched.replies.emplace_back(node.name, reply);
    }
    report_unknown_users(wanted, switched);
    if (absent.empty() || switched.replies.empty()) return switched;
    if (ConsoleReply& own = switched.replies.front().second; own.unknown)
        own.notes.push_back(absent + " is down. It takes the roles away as soon as it reaches this node again.");
    else
        switched.failures.push_back(absent + " is down, and this node's clusterd is too old to tell it later");
    return switched;
}

// There is no proposal, because the role must never be granted by a stray Enter.
std::optional<std::vector<std::string>> ask_for_administrator(setup::Dialog const& dialog) {
    dialog.say(
        "The console's administrator logs in with a Linux password and can change everything, which equals root on both nodes. "
        "Both nodes need the user.");
    std::string const user = dialog.ask("Administrator (a user's name, or 'none')", "", [](std::string const& name) {
        return name == "none" || ::getpwnam(name.c_str()) != nullptr ? std::optional<Error>() : Error{"is not a user of this node"};
    });
    if (user == "none") return std::nullopt;
    return std::vector<std::string>{user};
}

int report_switch(Options const& options, bool on, ConsoleSetup const& wanted, SwitchedNodes const& switched) {
    JsonArray results;
    for (std::size_t index = 0; index < switched.replies.size(); ++index) {
        auto const& [node, reply] = switched.replies[index];
        results.push_back(
            JsonObject{{"node", node}, {"urls", switched.urls[index]}, {"fingerprint", reply.fingerprint}, {"notes", reply.notes}});
        if (!options.json) print_console_reply(node, switched.urls[index], reply);
    }
    std::string const result = JsonObject{{"nodes", results}}.text();
    if (!switched.failures.empty())
        throw Stop{.message = fmt::format("{}\nFix the cause, and repeat the command.", fmt::join(switched.failures, "\n")),
                   .result = result};
    if (options.json)
        fmt::print("{}\n", result);
    else if (on)
        fmt::print("\n{}If the browser warns about a certificate, compare its SHA-256 fingerprint first.\n",
                   wanted.admins.empty() ? "" : "An operator cannot change the configuration. --administrator USER grants that.\n");
    return exit_done;
}

}  // namespace

int switch_permanent_console(Options const& options, bool on, ConsoleSetup const& wanted) {
    SwitchedNodes switched = switch_nodes(options, on, wanted);
    bool const is_attended = !options.json && user_can_answer() && stdout_paint().terminal;
    if (is_attended && !wanted.read_only && !wanted.revoked && switched.admits_nobody()) {
        ConsoleSetup with_administrator = wanted;
        // The console is on by now, so the end of the input only means "none".
        procedures::failure_from([&] { with_administrator.administrators = ask_for_administrator(setup::Dialog(false, false)); });
        if (with_administrator.administrators) switched = switch_nodes(options, on, with_administrator);
    }
    return report_switch(options, on, wanted, switched);
}

void offer_permanent_console(Options const& options) {
    setup::Dialog const dialog(false, false);
    try {
        dialog.print("\n");
        dialog.say(
            "The web console shows the pair in a browser, and can do the usual jobs there. It listens on port 7781 of both nodes.");
        if (!dialog.ask_yes_or_no("Turn the web console on?", "no"))
            return dialog.say("'clusterctl console --enable' turns it on later.");
        ConsoleSetup const wanted{.administrators = ask_for_administrator(dialog)};
        report_switch(options, true, wanted, switch_nodes(options, true, wanted));
    } catch (Stop const& stop) {
        dialog.say("The pair is set up, but its console is not ready. To try again, run 'clusterctl console --enable'.", "",
                   Tone::warn);
        if (stop.code != exit_interrupted) dialog.print(stop.message + "\n");
    }
}

}  // namespace clusterd::tool
