#include "clusterd/programs/clusterctl/commands/renumber_verb.hpp"

#include "clusterd/adapters/store/renumbering.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <sys/file.h>
#include <cerrno>
#include <cstring>
#include <memory>

namespace clusterd::tool {
namespace {

struct RenumberRequest {
    std::string path;
    std::string state_dir = "/var/lib/clusterd";
};

// A worker holds this lock for as long as it runs, and reads the file only when it starts.
UniqueFd lock_stopped_node(std::string const& state_dir) {
    UniqueFd lock(::open((state_dir + "/lock").c_str(), O_RDWR | O_CLOEXEC | O_NOFOLLOW));
    if (!lock && errno == ENOENT)
        throw Stop{exit_refused, fmt::format("refused: clusterd has no state in {}. A node without state takes its links from "
                                             "/etc/clusterd/cluster.xml, so edit that file. For another directory, use --state-dir",
                                             state_dir)};
    if (!lock)
        throw Stop{exit_failed, fmt::format("cannot open the state directory {}: {}. Run this command as root", state_dir,
                                            std::strerror(errno))};
    if (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0)
        throw Stop{exit_refused,
                   "refused: clusterd is running on this node. If both nodes are joined, change the links with 'clusterctl apply'. "
                   "Otherwise stop clusterd first"};
    return lock;
}

int renumber_node(Options const& options, RenumberRequest const& request) {
    CheckedFile const file = checked_file(request.path, MachineChecks::skipped);
    UniqueFd const lock = lock_stopped_node(request.state_dir);
    if (auto const stored = os::replace_file(renumbering_file(request.state_dir), file.xml); !stored)
        throw Stop{exit_failed, stored.error()};
    if (options.json) {
        fmt::print("{}\n", outcome_json("", "done", "the links are stored for the next start"));
        return exit_done;
    }
    fmt::print(
        "At its next start, this node also uses the links in {0}. Next:\n"
        "  1. Run the same command with the same file on the other node.\n"
        "  2. Start clusterd on both nodes.\n"
        "  3. On one node, run: clusterctl apply {0}\n",
        request.path);
    return exit_done;
}

}  // namespace

void advise_renumbering(Options const& options, Spec const& active, Spec const& proposed) {
    if (active.nodes == proposed.nodes) return;
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status || status->permit == PermitSource::joined) return;
    fmt::print(stderr,
               "warning: 'apply' changes links only while the nodes are joined. If the machines already have their new addresses, "
               "stop clusterd and run 'clusterctl renumber FILE' on both nodes.\n");
}

void add_renumber(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<RenumberRequest>();
    auto const verb = app.add_subcommand(
        "renumber", "Give a stopped node the new link addresses of both nodes, and keep the configuration and the history");
    verb.add_option("FILE", request->path, "The cluster's configuration with the new <link> addresses").required();
    verb.add_option("--state-dir", request->state_dir, "The node's state directory (default: /var/lib/clusterd)").type_name("DIR");
    verb.callback([&options, &chosen, request] { chosen = [&options, request] { return renumber_node(options, *request); }; });
}

}  // namespace clusterd::tool
