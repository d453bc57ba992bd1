// `clusterctl key new|rotate`: the secret that both nodes share, and another one in its place while everything runs.
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/key_news.hpp"

#include <fmt/format.h>

#include <chrono>
#include <cstdio>
#include <filesystem>
#include <optional>
#include <thread>

namespace clusterd::tool {
namespace {

// nullopt: the worker is just being restarted; a change goes on over that.
std::optional<KeyInfo> state_of_key(Daemon& daemon) {
    try {
        auto const info = parse_key_info(daemon.get("/v1/key"));
        if (!info) throw Stop{exit_failed, info.error()};
        return *info;
    } catch (Stop const& stop) {
        if (stop.code != exit_no_daemon) throw;
        return std::nullopt;
    }
}

int rotate(Options const& options) {
    using Clock = std::chrono::steady_clock;
    Daemon daemon(options.socket);
    auto const before = parse_key_info(daemon.get("/v1/key"));
    if (!before) throw Stop{exit_failed, before.error()};
    daemon.post("/v1/key/rotate", "{}");
    auto const tell = [&](KeyInfo const& now, std::string const& message) {
        std::printf("%s\n", options.json ? key_info_json(now).c_str() : message.c_str());
        std::fflush(stdout);
    };
    if (options.no_wait) return tell(*before, "The key rotation has started. If the rotation has to wait, 'clusterctl status' shows why."), exit_done;
    catch_interrupts();
    auto const deadline = Clock::now() + options.timeout;
    std::string waits_for;
    while (Clock::now() < deadline) {
        auto const now = state_of_key(daemon);
        if (now && !now->changing && now->key != before->key)
            return tell(*now, fmt::format("Both nodes have a new key (the key's ID is {}; the previous ID was {}). Nothing was restarted.", now->key, before->key)), exit_done;
        if (now && !now->changing) throw Stop{exit_failed, "the new key could not be stored, so the old key stays in use. 'clusterctl events' shows the cause"};
        if (now && now->waits_for != waits_for && !now->waits_for.empty() && !options.json) std::printf("waiting: %s\n", printable(now->waits_for).c_str());
        if (now) waits_for = now->waits_for;
        std::this_thread::sleep_for(std::chrono::milliseconds(100));
    }
    throw Stop{exit_timed_out, fmt::format("the key rotation did not finish within {}. The rotation continues automatically, and both keys are accepted until the rotation ends. See 'clusterctl status'", options.timeout_text)};
}

}  // namespace

void add_key(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const key = app.add_subcommand("key", "Create or replace the secret key that both nodes share");
    key.require_subcommand();
    auto const fresh = key.add_subcommand("new", "Write a new random key to a file. An existing file is never overwritten");
    auto const path = std::make_shared<std::string>("/etc/clusterd/key");
    fresh.add_option("FILE", *path, "The key file to create").capture_default_str();
    fresh.callback([&options, &chosen, path] {
        chosen = [&options, path] {
            bool const there = std::filesystem::exists(std::filesystem::symlink_status(*path));
            auto const written = write_key(*path);
            if (!written) throw Stop{there ? exit_refused : exit_failed, written.error()};
            if (options.json) return print_json({{"path", *path}}), static_cast<int>(exit_done);
            std::printf("Wrote %s, which only the file's owner can read. When clusterd runs here, 'clusterctl replace-node' gives the key to the other node.\nIf the other node already runs the cluster, delete this file, and run that command there instead.\n",
                        path->c_str());
            return static_cast<int>(exit_done);
        };
    });
    auto const change = key.add_subcommand("rotate", "Replace the key on both nodes without stopping any resource");
    change.callback([&options, &chosen] { chosen = [&options] { return rotate(options); }; });
}

}  // namespace clusterd::tool
