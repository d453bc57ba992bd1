// `clusterctl mirror ...`: which copy of a disk that DRBD mirrors is old. DRBD itself, and the driver, say so and take it back; an
// operator can do without what a copy lacks.
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/data/command/disks/disk_commands.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/storage_loss.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <thread>

namespace clusterd::tool {
namespace {

Status status_of(Options const& options) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    return *status;
}

int outdate(Options const& options, std::string const& mirror, std::string to, bool on) {
    Command command;
    command.verb = Verb::outdate;
    command.target = mirror;
    command.to = std::move(to);
    command.on = on;
    return give(options, command);
}

bool machine_is_stopping() {
    auto const systemd = SystemdManager::connect(boot_now() + std::chrono::seconds(2));
    return systemd && (*systemd)->machine_is_stopping();
}

// DRBD's handler fence-peer: what is written waits for it. As long as this node may run nothing, so may the disk; after that, a
// minute for the cluster to say yes.
int fence_peer(Options options) {
    constexpr int peer_is_outdated = 4, no_word = 1;  // drbd.conf(5)
    constexpr auto patience = std::chrono::minutes(1);
    char const* const mirror = std::getenv("DRBD_RESOURCE");
    if (mirror == nullptr)
        throw Stop{exit_usage,
                   "DRBD_RESOURCE is not set. This command is only for DRBD, which runs the command as the fence-peer handler"};
    options.timeout = std::chrono::seconds(10);
    options.silent = true;
    for (auto until = std::chrono::steady_clock::now() + patience; std::chrono::steady_clock::now() < until;
         std::this_thread::sleep_for(std::chrono::milliseconds(200))) {
        bool has_access = false;
        try {
            Status const s = status_of(options);
            has_access = true;
            if (s.permit == PermitSource::none || s.permit_remaining_ms <= 0)
                until = std::chrono::steady_clock::now() + patience;
            else if (s.old_copies.contains(mirror) && s.old_copies.at(mirror).node == s.self)
                return no_word;  // The peer has taken over.
            else if (outdate(options, mirror, s.nodes[at(other(s.self))].name, true) == exit_done)
                return peer_is_outdated;
        } catch (Stop const& stop) {
            std::fprintf(stderr, "clusterctl: %s\n", stop.message.c_str());
            if (!has_access && stop.code == exit_refused) return no_word;  // As under SELinux. The daemon does without the handler.
            // The daemon will not come back, and the shutdown waits for every process.
            if (machine_is_stopping()) return no_word;
        }
    }
    return no_word;
}

// Of the other node's copy: for the driver, which says by it what it has seen.
int mark(Options const& options, std::string const& mirror) {
    Status const s = status_of(options);
    auto const old = s.old_copies.find(mirror);
    if (old != s.old_copies.end() && old->second.node != s.self) std::printf("%s\n", old->second.mark.c_str());
    return exit_done;
}

int accept_loss(Options const& options, std::string const& mirror) {
    return accept_restored_half(options, mirror) ? exit_done : accept_storage_loss(options, mirror, "");
}

}  // namespace

void add_mirror(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("mirror", "Manage the disks that DRBD mirrors");
    verb.require_subcommand();
    auto const name = std::make_shared<std::string>(), which = std::make_shared<std::string>();
    auto const add = [&](char const* word, char const* help, int (*run)(Options const&, std::string const&)) {
        auto const sub = verb.add_subcommand(word, help);
        sub.add_option("NAME", *name, "The name of the DRBD resource, such as r0").required();
        sub.callback([&options, &chosen, name, run] { chosen = [&options, name, run] { return run(options, *name); }; });
        return sub;
    };
    add_mirror_restore(verb, options, chosen);
    add_mirror_release(verb, options, chosen);
    add("accept-loss",
        "Accept data loss: use an outdated replica because the newer replica is permanently lost. You must type a confirmation",
        &accept_loss);
    add("convert", "Convert this node's metadata after a change between DRBD 8.4 and DRBD 9, if the loaded module cannot read it",
        &convert_mirror);
    verb.add_subcommand("fence-peer",
                        "Internal command that DRBD runs as the fence-peer handler: mark the other node's replica as outdated")
        .internal()
        .callback([&options, &chosen] { chosen = [&options] { return fence_peer(options); }; });
    add("mark", "Internal command that clusterd runs: print the ID of the record that marks the other node's replica as outdated",
        &mark)
        .internal();
    auto const caught_up = verb.add_subcommand(
        "caught-up", "Internal command that clusterd runs: record that the outdated replica is up to date again");
    caught_up.internal();
    caught_up.add_option("NAME", *name, "The name of the DRBD resource").required();
    caught_up.add_option("MARK", *which, "The ID that `mirror mark` printed before the replica was checked").required();
    caught_up.callback(
        [&options, &chosen, name, which] { chosen = [&options, name, which] { return outdate(options, *name, *which, false); }; });
    add_grow(app, options, chosen);
    add_repair(app, options, chosen);
    add_quota(app, options, chosen);
}

}  // namespace clusterd::tool
