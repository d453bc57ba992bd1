// `clusterctl drill GROUP [--hard]`: a failover for real, with what a client saw of it, and back. Soft: a move. Hard, on the owner: this node's
// worker is frozen until its permit has ended, so that the guard stops everything here and the other node takes over, as when a node hangs.
#include "clusterd/programs/clusterctl/commands/client_gap.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/move_precautions.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "config/client_address.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <iostream>
#include <optional>
#include <thread>

namespace clusterd::tool {
namespace {

using Clock = std::chrono::steady_clock;
constexpr std::chrono::milliseconds until_online{120'000}, until_answer{30'000}, look_pace{50};
constexpr std::chrono::milliseconds frozen_at_most{8'000};  // unless the permit is longer: systemd ends a clusterd that says nothing for 10 s

struct Leg {
    std::string from, to;
    std::int64_t client_ms = -1;  // -1: no client could be one
    FailoverRecord record;
};

Status status_of(Daemon& daemon) {
    auto status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    return std::move(*status);
}

GroupStatus const& group_of(Status const& s, std::string const& name) {
    auto const it = std::find_if(s.groups.begin(), s.groups.end(), [&](auto const& g) { return g.name == name; });
    if (it == s.groups.end()) throw Stop{exit_refused, fmt::format("there is no group '{}'; see clusterctl status", name)};
    return *it;
}

std::optional<ClientAddress> where_clients_ask(Daemon& daemon, std::string const& group) {
    auto const parsed = parse_config(daemon.get("/v1/config"), "the active configuration", Standing::counts);
    if (!parsed.spec) return std::nullopt;
    auto const it = std::find_if(parsed.spec->groups.begin(), parsed.spec->groups.end(), [&](GroupSpec const& g) { return g.name == group; });
    return it == parsed.spec->groups.end() ? std::nullopt : client_address(*it);
}

// The process at the other end of the daemon's socket.
pid_t worker_of(std::string const& socket_path) {
    UniqueFd const fd(socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
    sockaddr_un at{};
    at.sun_family = AF_UNIX;
    socket_path.copy(at.sun_path, sizeof at.sun_path - 1);
    ucred peer{};
    socklen_t size = sizeof peer;
    bool const ok = fd && connect(fd.get(), reinterpret_cast<sockaddr const*>(&at), sizeof at) == 0 && getsockopt(fd.get(), SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0;
    if (!ok || peer.pid <= 1) throw Stop{exit_failed, fmt::format("cannot determine which process listens on {}: {}", socket_path, std::strerror(errno))};
    return peer.pid;
}

// Frozen while this lives; let go of however it ends.
class Frozen {
public:
    explicit Frozen(pid_t pid) : pid_(pid) {
        std::signal(SIGTSTP, SIG_IGN);  // Ctrl-Z would leave it so
        if (kill(pid, SIGSTOP) != 0) throw Stop{exit_failed, fmt::format("cannot freeze the clusterd-worker process (pid {}): {}. Run this command as root", pid, std::strerror(errno))};
    }
    ~Frozen() {
        kill(pid_, SIGCONT);
        std::signal(SIGTSTP, SIG_DFL);
    }
    bool has_ended() const { return kill(pid_, 0) != 0 && errno == ESRCH; }
    Frozen(Frozen const&) = delete;
    Frozen& operator=(Frozen const&) = delete;

private:
    pid_t pid_;
};

// With `restarted`, the group may also have come back on this node, and then there is nothing to wait for.
void wait_online(Daemon& daemon, Options const& options, std::string const& group, std::string const& node, bool restarted) {
    auto const deadline = Clock::now() + options.timeout;
    std::string seen;
    while (Clock::now() < deadline && !interrupted) {
        try {
            Status const s = status_of(daemon);
            GroupStatus const& g = group_of(s, group);
            if (g.state == GroupState::online && g.owner && s.nodes[at(*g.owner)].name == node) return;
            if (restarted && g.state == GroupState::online && g.owner == s.self && s.permit == PermitSource::joined) break;
            seen = fmt::format("{} on {}", spell(g.state), g.owner ? s.nodes[at(*g.owner)].name : "no node");
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) throw;  // the worker is about to be thawed or started again
            seen = stop.message;
        }
        std::this_thread::sleep_for(look_pace);
    }
    if (interrupted) throw Stop{exit_interrupted, fmt::format("the drill was interrupted. Run 'clusterctl status' to see where {} is now", group)};
    if (restarted && Clock::now() < deadline) {
        throw Stop{exit_timed_out, fmt::format("group {} did not move to {}. systemd's watchdog restarted clusterd before the permit expired, "
                                               "and clusterd started the group again on this node. A real hang of clusterd ends in the same way. "
                                               "To test a takeover with such a long permit, cut the power of this node.", group, node)};
    }
    throw Stop{exit_timed_out, fmt::format("group {} did not come online on {} within {}: {}; see clusterctl why {}", group, node, options.timeout_text, seen, group)};
}

FailoverRecord record_of(Daemon& daemon, std::string const& group, std::string const& to, std::int64_t since_ms) {
    auto const deadline = Clock::now() + std::chrono::seconds(5);
    while (true) {
        auto const all = parse_failovers(daemon.get("/v1/failovers"));
        if (all)
            for (auto it = all->rbegin(); it != all->rend(); ++it)
                if (it->group == group && it->to == to && it->may_have_succeeded() && it->start_wall_ms >= since_ms - 5000) return *it;
        if (Clock::now() >= deadline) return {};
        std::this_thread::sleep_for(look_pace);
    }
}

// `permit`: hard; how long this node's right lasts at most once nobody renews it. Zero: a move.
Leg go(Options const& options, Daemon& daemon, std::string const& group, std::string const& from, std::string const& to, Duration permit, ClientGap* client) {
    Leg leg{from, to, -1, {}};
    std::int64_t const began_ms = wall_now_ms();
    if (client) client->longest();  // what was before doesn't count
    bool restarted = false;
    if (permit != Duration{0}) {
        Frozen const frozen(worker_of(options.socket));
        auto const begun = Clock::now();
        // Longer than the permit lasts; then until somebody answers again.
        // The peer needs a few heartbeats more to take over, and the group would stay here if this node returned before that.
        // With a long permit, systemd's watchdog restarts clusterd meanwhile, as it would in a real hang.
        auto const thaw = begun + permit + permit / 4 + std::chrono::milliseconds(200);
        while (Clock::now() < thaw && !interrupted) std::this_thread::sleep_for(look_pace);
        while (client && !client->answered_since(Clock::now() - std::chrono::milliseconds(100)) && Clock::now() - begun < std::max<Clock::duration>(permit, frozen_at_most) && !interrupted) std::this_thread::sleep_for(look_pace);
        restarted = frozen.has_ended();
    } else {
        Command command;
        command.verb = Verb::move;
        command.target = group;
        command.to = to;
        Options quiet = options;
        quiet.json = false;
        quiet.silent = options.json;
        quiet.reason = options.reason.empty() ? "drill" : options.reason;
        try {
            give_or_stop(quiet, command);
        } catch (Stop const& stop) {
            throw Stop{stop.code, stop.message + "\nThe drill was aborted."};
        }
    }
    wait_online(daemon, options, group, to, restarted);
    auto const when = Clock::now();
    while (client && !client->answered_since(when) && Clock::now() - when < until_answer && !interrupted) std::this_thread::sleep_for(look_pace);
    if (client) leg.client_ms = client->longest().count();
    leg.record = record_of(daemon, group, to, began_ms);
    return leg;
}

std::string leg_text(Leg const& leg, Paint const& paint) {
    std::int64_t total = 0;
    std::string phases;
    for (auto const& p : leg.record.phases) {
        total += std::max<std::int64_t>(p.ms, 0);
        phases += fmt::format("{}{} {} ms", phases.empty() ? "" : ", ", p.name, p.ms);
    }
    std::string out = fmt::format("{} -> {}: ", leg.from, leg.to);
    out += leg.client_ms < 0 ? "client downtime was not measured, because no health check of the group names an address and port" : fmt::format("a client got no response for {}", for_people(leg.client_ms));
    std::string text = paint(Tone::strong, out) + "\n";
    if (!leg.record.id.empty()) text += "  " + wrapped(fmt::format("the timeline shows {} ({}): {}", for_people(total), leg.record.id, phases), paint.width, 2) + "\n";
    return text;
}

std::string leg_json(Leg const& leg) {
    return fmt::format("{{\"from\":{},\"to\":{},\"client_ms\":{},\"failover\":{}}}", json_text(leg.from), json_text(leg.to), leg.client_ms < 0 ? "null" : std::to_string(leg.client_ms),
                       leg.record.id.empty() ? "null" : failover_json(leg.record));
}

int drill(Options const& options, std::string const& name, bool hard, bool yes) {
    Daemon daemon(options.socket);
    Status const s = status_of(daemon);
    GroupStatus const& group = group_of(s, name);
    if (group.state != GroupState::online || !group.owner) throw Stop{exit_refused, fmt::format("group {} is {}, but the group must be online for a drill", name, spell(group.state))};
    if (group.maintenance_until != 0) throw Stop{exit_refused, fmt::format("group {} is in maintenance. End the maintenance first: clusterctl maintenance off {}", name, name)};
    std::string const from = s.nodes[at(*group.owner)].name, to = s.nodes[at(other(*group.owner))].name;
    if (s.nodes[at(other(*group.owner))].state != NodeState::up) throw Stop{exit_refused, fmt::format("{} is {}, so that node cannot take over the group", to, spell(s.nodes[at(other(*group.owner))].state))};
    if (s.nodes[at(*group.owner)].paused) throw Stop{exit_refused, fmt::format("{0} is paused, so the group could not return after the drill. Run 'clusterctl resume {0}' first", from)};
    if (hard && *group.owner != s.self) throw Stop{exit_refused, fmt::format("--hard freezes clusterd on the node that owns the group, so run this command on {}", from)};
    std::string others;  // what else a hard one takes along
    for (auto const& g : s.groups)
        if (hard && g.name != name && g.owner == group.owner) others += (others.empty() ? "" : ", ") + g.name;
    if (hard && s.quorum.tiebreaker.kind == TiebreakerSpec::Kind::fence)
        throw Stop{exit_refused, fmt::format("--hard is refused, because the fence devices are the third vote: {} would cut the "
                                             "power of {}. Run the drill without --hard.", to, from)};
    if (hard && !s.quorum.gateway_responds && s.quorum.state != QuorumState::ok && s.quorum.state != QuorumState::slow)
        throw Stop{exit_refused, fmt::format("--hard needs a working quorum disk, witness or gateway. Without this third vote, {} cannot take over, and both nodes stop all their groups. See 'clusterctl status'.", to)};
    std::vector<std::string> moving;
    for (auto const& g : s.groups)
        if (g.name == name || (hard && g.owner == group.owner)) moving.push_back(g.name);
    warn_about_move(options, moving);
    auto const where = where_clients_ask(daemon, name);
    if (!yes && isatty(STDIN_FILENO) == 1) {
        std::fprintf(stderr, "This drill interrupts the service: the drill moves group %s from %s to %s and back.%s%s Continue? [y/N] ", name.c_str(), from.c_str(), to.c_str(), hard ? " To cause the first move, the drill freezes clusterd on this node." : "",
                    others.empty() ? "" : (" The following groups also fail over, and are not moved back: " + others + ".").c_str());
        std::string line;
        if (!std::getline(std::cin, line) || (line != "y" && line != "Y" && line != "yes")) throw Stop{exit_failed, "the drill was cancelled; nothing was done"};
    }
    auto const timing = parse_timing(daemon.get("/v1/timing"));
    if (!timing) throw Stop{exit_failed, timing.error()};
    catch_interrupts({SIGHUP, SIGQUIT});  // what is frozen must be let go of, however this ends
    std::optional<ClientGap> client;
    if (where) {
        client.emplace(where->address, where->port);
        auto const since = Clock::now();
        while (!client->answered_since(since) && Clock::now() - since < std::chrono::seconds(5)) std::this_thread::sleep_for(look_pace);
        if (!client->answered_since(since)) throw Stop{exit_refused, fmt::format("the service does not respond at {} port {}. Fix the service before you run a drill", where->address, where->port)};
    }
    std::vector<Leg> legs;
    legs.push_back(go(options, daemon, name, from, to, hard ? timing->timing.permit : Duration{0}, client ? &*client : nullptr));
    Paint paint = stdout_paint();
    if (!paint.terminal) paint.width = 1000;
    if (!options.json) std::fputs(leg_text(legs.back(), paint).c_str(), stdout);
    std::fflush(stdout);
    if (interrupted) throw Stop{exit_interrupted, fmt::format("the drill was interrupted, so {} stays on {}", name, to)};
    // A node that was frozen has to be whole again before it takes anything.
    for (auto const begun = Clock::now(); hard && Clock::now() - begun < until_online; std::this_thread::sleep_for(look_pace)) {
        Status const now = status_of(daemon);
        if (std::all_of(now.nodes.begin(), now.nodes.end(), [](auto const& n) { return n.state == NodeState::up; }) && now.permit == PermitSource::joined) break;
    }
    legs.push_back(go(options, daemon, name, to, from, Duration{0}, client ? &*client : nullptr));
    if (options.json) std::printf("{\"group\":%s,\"hard\":%s,\"legs\":[%s,%s]}\n", json_text(name).c_str(), hard ? "true" : "false", leg_json(legs[0]).c_str(), leg_json(legs[1]).c_str());
    else std::fputs(leg_text(legs.back(), paint).c_str(), stdout);
    return exit_done;
}

}  // namespace

void add_drill(Syntax const& app, Options const& options, Chosen& chosen) {
    struct Asked {
        std::string group;
        bool hard = false, yes = false;
    };
    auto const asked = std::make_shared<Asked>();
    auto const verb = app.add_subcommand("drill", "Test a real failover: move a group to the other node and back, and measure the downtime that a client sees");
    verb.add_option("GROUP", asked->group, "The group to test").required();
    verb.add_flag("--hard", asked->hard, "Simulate a hung node: freeze clusterd on this node until the node's permit to run resources expires. This node must own GROUP. All groups on this node fail over, but only GROUP is moved back");
    verb.add_flag("--yes", asked->yes, "Do not ask for confirmation");
    verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return drill(options, asked->group, asked->hard, asked->yes); }; });
}

}  // namespace clusterd::tool
