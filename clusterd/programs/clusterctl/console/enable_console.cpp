// `clusterctl console --enable` and `--disable`. Each node's daemon does the work (programs/agent/console).
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/console/console_verb.hpp"
#include "clusterd/programs/clusterctl/setup/system_tools.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/node_addresses.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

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

std::string console_reply_json(std::string const& node, std::vector<std::string> urls, ConsoleReply reply) {
    for (auto* const list : {&urls, &reply.notes})
        for (std::string& text : *list) text = json_text(text);
    return fmt::format(R"({{"node":{},"urls":[{}],"fingerprint":{},"notes":[{}]}})", json_text(node), fmt::join(urls, ","),
                       json_text(reply.fingerprint), fmt::join(reply.notes, ","));
}

}  // namespace

int switch_permanent_console(Options const& options, bool on, ConsoleSetup const& wanted) {
    Daemon daemon(options.socket);
    Status const status = setup::value_or_stop(parse_status(daemon.get("/v1/status")));
    if (wanted.port == status.facts.port)
        throw Stop{exit_usage, fmt::format("--port: the nodes' links use port {}. Choose another port", status.facts.port)};
    std::vector<std::string> results;
    std::vector<std::string> failures;
    for (NodeStatus const& node : status.nodes) {
        ConsoleSetup own = wanted;
        own.names = console_host_names(daemon, node.name, wanted.names);
        Reply const answer =
            try_duty(daemon, on ? "console/enable" : "console/disable", console_json(ConsoleRequest{.setup = own}), node.name);
        if (answer.status == 404) throw Stop{exit_failed, "the running clusterd is too old. Run 'systemctl reload clusterd'"};
        if (!answer.ok()) {
            failures.push_back(fmt::format("on {}: {}", node.name, failure_of(answer).message));
            continue;
        }
        ConsoleReply const reply = setup::value_or_stop(parse_console_reply(answer.body));
        auto const urls = console_urls(own.names, reply);
        results.push_back(console_reply_json(node.name, urls, reply));
        if (!options.json) print_console_reply(node.name, urls, reply);
    }
    std::string const result = fmt::format(R"({{"nodes":[{}]}})", fmt::join(results, ","));
    if (!failures.empty())
        throw Stop{.message = fmt::format("{}\nFix the cause, and repeat the command.", fmt::join(failures, "\n")),
                   .result = result};
    if (options.json)
        fmt::print("{}\n", result);
    else if (on)
        fmt::print("\nIf the browser warns about a certificate, compare its SHA-256 fingerprint first.\n");
    return exit_done;
}

}  // namespace clusterd::tool
