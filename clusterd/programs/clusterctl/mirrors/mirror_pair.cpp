// See mirror_pair.hpp.
#include "clusterd/programs/clusterctl/mirrors/mirror_pair.hpp"

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/api.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <iostream>
#include <thread>

namespace clusterd::tool {

void MirrorConsent::add_flags(Syntax const& verb) {
    verb.add_flag("--yes", yes, "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
    verb.add_flag("--dry-run", dry_run, "Check both nodes and show the plan, but change nothing");
}

void MirrorConsent::add_erase_option(Syntax const& verb) {
    verb.add_option("--erase", erase, "Destroy the data on the named node's disk; can be repeated").type_name("NODE");
}

MirrorPair::MirrorPair(Options const& options, MirrorConsent const& consent) : options_(options), consent_(consent) {
    if (options.socket.starts_with("https://"))
        throw mirror_refusal("this command changes disks. Run it as root on one of the nodes");
    Daemon daemon(options.socket);
    xml_ = daemon.get("/v1/config");
    ParseResult active = parse_config(xml_, "the active configuration", Standing::counts);
    auto status = parse_status(daemon.get("/v1/status"));
    if (!active.spec || !status)
        throw Stop{exit_failed, "cannot read the cluster's state. Check that clusterctl and clusterd have the same version"};
    spec_ = std::move(*active.spec);
    status_ = std::move(*status);
    for (std::string const& node : consent.erase)
        if (!find_node(spec_, node))
            throw Stop{exit_usage, fmt::format("--erase {}: expected the name of a node, {} or {}", node, spec_.nodes[0].name,
                                               spec_.nodes[1].name)};
}

bool MirrorPair::may_erase(NodeIndex node) const {
    return std::ranges::count(consent_.erase, name(node)) > 0;
}

bool MirrorPair::is_outdated(NodeIndex node, std::string const& mirror) const {
    auto const mark = status_.old_copies.find(mirror);
    return mark != status_.old_copies.end() && mark->second.node == node;
}

std::string MirrorPair::drbd_name(std::string const& name) const {
    for (GroupSpec const& group : spec_.groups)
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored && resource.name == name) return resource.attributes.at("drbd");
    return name;
}

MirrorReply MirrorPair::perform(NodeIndex node, MirrorRequest const& request) const {
    Daemon daemon(options_.socket);
    auto reply = parse_mirror_reply(ask_duty(daemon, "mirror/step", mirror_json(request), name(node)));
    if (!reply) throw Stop{exit_failed, reply.error()};
    if (reply->error.empty()) return std::move(*reply);
    std::string const message = fmt::format("on {}, {}", name(node), reply->error);
    if (request.step == MirrorStep::look || request.step == MirrorStep::inspect) throw mirror_refusal(message);
    throw Stop{exit_failed, message};
}

MirrorReply MirrorPair::look(NodeIndex node, std::string const& mirror) const {
    return perform(node, {.step = MirrorStep::look, .record = {.name = mirror}});
}

void MirrorPair::await_connection(NodeIndex node, MirrorRecord const& record) const {
    auto const deadline = std::chrono::steady_clock::now() + std::min<Duration>(options_.timeout, std::chrono::minutes(1));
    while (!look(node, record.name).connected) {
        if (std::chrono::steady_clock::now() > deadline)
            throw Stop{
                exit_failed,
                fmt::format("DRBD has not connected. Open TCP port {} in both nodes' firewalls, and see 'dmesg'", record.port)};
        std::this_thread::sleep_for(std::chrono::milliseconds(500));
    }
}

void MirrorPair::say(std::string const& line) const {
    fmt::print(options_.json ? stderr : stdout, "{}\n", printable(line));
    std::fflush(stdout);
}

bool MirrorPair::may_proceed() const {
    if (consent_.dry_run || consent_.yes || ::isatty(STDIN_FILENO) != 1) return !consent_.dry_run;
    std::fputs("Continue? [y/N] ", stderr);
    std::string line;
    if (std::getline(std::cin, line) && (line == "y" || line == "Y" || line == "yes")) return true;
    throw Stop{exit_failed, "cancelled"};
}

int MirrorPair::finish(std::string const& message) const {
    std::string const text = consent_.dry_run ? "This was a dry run, so nothing was changed." : message;
    fmt::print("{}\n", options_.json ? outcome_json("", "done", text) : printable(text));
    return exit_done;
}

Stop mirror_refusal(std::string const& why) {
    return {exit_refused, "refused: " + why};
}

std::string disk_size_text(std::int64_t bytes) {
    double const mib = static_cast<double>(bytes) / (1 << 20);
    return mib < 1024 ? fmt::format("{:.1f} MiB", mib) : fmt::format("{:.1f} GiB", mib / 1024);
}

std::string disk_contents_text(std::string const& path, std::string const& node, MirrorDisk const& disk) {
    std::vector<std::string> contents = disk.contents;
    for (std::string& each : contents) {
        if (each == "gpt" || each == "dos" || each == "PMBR") each = fmt::format("a partition table ({})", each);
        if (each == "drbd") each = "DRBD's metadata";
    }
    return fmt::format("{} on {} ({}) {}{}", path, node, disk_size_text(disk.bytes), contents.empty() ? "is blank" : "holds ",
                       fmt::join(contents, " and "));
}

}  // namespace clusterd::tool
