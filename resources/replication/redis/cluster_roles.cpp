// The roles of a shard of a Redis Cluster.
//
// Cluster mode has no REPLICAOF, and a server resumes the role that its node table records. So clusterd writes a new table before
// each start. The table lists all servers of both nodes, gives no slots to any, and makes this server a replica of its peer. The
// server learns the real state from the others, through the cluster bus.
//
// If Redis 8 sees its primary turn into its own replica, it calls itself a primary in the table but goes on replicating. It then
// refuses every change of its role. So the table lists the peer as a replica from the start.
#include "resources/replication/redis/roles.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::redis {
namespace {

constexpr char const* node_table_file = "clusterd-nodes.conf";
constexpr std::size_t longest_node_table = 1U << 20;
constexpr char const* longest_pause_ms = "86400000";

class ClusterRoles final : public Roles {
public:
    ClusterRoles(Settings const& settings, Client& server) : settings_(settings), server_(server) {}

    Result<std::string> prepare_start(DataDirectory const& directory) override {
        if (auto const written = directory.write_for_server(node_table_file, node_table(directory)); !written)
            return written.failure();
        return fmt::format(R"(cluster-enabled yes
cluster-config-file {}
cluster-port 0
cluster-announce-ip {}
cluster-replica-no-failover yes
cluster-allow-replica-migration no
cluster-require-full-coverage no
)",
                           node_table_file, config_argument(settings_.replication.own_address));
    }

    // The command is refused until the news of the peer's promotion arrives. Redis then connects by itself within a second.
    Result<Done> attach(Instant deadline) override {
        (void)server_.run({"CLUSTER", "REPLICATE", node_id(false, settings_.port)}, deadline);
        return Done{};
    }

    Result<Done> detach(Instant deadline) override {
        if (auto const closed = server_.run({"CLIENT", "KILL", "TYPE", "master"}, deadline); !closed) return closed.failure();
        auto const info = server_.info(deadline);
        if (!info) return info.failure();
        if (!info->is_in_full_sync()) return Done{};
        return server_.run({"CLUSTER", "REPLICATE", node_id(false, settings_.port)}, deadline);  // This cancels the transfer.
    }

    bool needs_detach(Info const& /*replica*/) const override { return false; }

    bool is_stuck(Instant deadline) override {
        auto const nodes = server_.ask({"CLUSTER", "NODES"}, deadline);
        auto const info = server_.info(deadline);
        return nodes && info && !info->is_primary() && own_line(nodes->text).find("myself,master") != std::string::npos;
    }

    // The takeover needs no votes. It brings the slots along only if this server still believes that the peer has them.
    Result<Done> promote(Instant deadline) override {
        if (auto const taken = server_.run({"CLUSTER", "FAILOVER", "TAKEOVER"}, deadline); !taken) return taken.failure();
        std::string const first = std::to_string(settings_.slots->first);
        std::string const last = std::to_string(settings_.slots->last);
        auto const nodes = server_.ask({"CLUSTER", "NODES"}, deadline);
        if (!nodes) return nodes.failure();
        if (own_line(nodes->text).ends_with(" " + (first == last ? first : first + "-" + last))) return Done{};
        return server_.run({"CLUSTER", "ADDSLOTSRANGE", first, last}, deadline);
    }

    Result<Done> end_writes(Instant deadline) override {
        // A comparison of the copies could otherwise end the pause.
        if (auto const closed = server_.run({"CLIENT", "KILL", "TYPE", "normal"}, deadline); !closed) return closed.failure();
        return server_.run({"CLIENT", "PAUSE", longest_pause_ms, "WRITE"}, deadline);
    }

    // Redis refuses to turn a primary that has keys into a replica.
    bool demotion_needs_stop() const override { return true; }

private:
    // Both nodes derive the same 40 hexadecimal digits for a server.
    std::string node_id(bool on_this_node, int port) const {
        bool const is_first = on_this_node == (settings_.replication.node < settings_.replication.peer);
        return fmt::format("{}{:05}{:034}", is_first ? 'a' : 'b', port, 0);
    }

    static std::string own_line(std::string const& nodes) {
        std::istringstream lines(nodes);
        for (std::string line; std::getline(lines, line);)
            if (line.find(" myself,") != std::string::npos) return line;
        return {};
    }

    // The epoch is carried over, so that a takeover outranks what the other servers remember.
    static std::uint64_t last_epoch(DataDirectory const& directory) {
        std::istringstream words(directory.read(node_table_file, longest_node_table));
        std::uint64_t epoch = 0;
        for (std::string word; words >> word;)
            if (word == "currentEpoch") words >> epoch;
        return epoch;
    }

    std::string node_table(DataDirectory const& directory) const {
        std::string table;
        for (int const port : settings_.cluster_ports) {
            for (bool const on_this_node : {true, false}) {
                std::string role = "master -";
                if (port == settings_.port) role = on_this_node ? "myself,slave " + node_id(false, port) : "slave -";
                std::string const& address = on_this_node ? settings_.replication.own_address : settings_.replication.peer_address;
                table += fmt::format("{} {}:{}@{} {} 0 0 0 connected\n", node_id(on_this_node, port), address, port,
                                     port + redis_bus_port_offset, role);
            }
        }
        return table + fmt::format("vars currentEpoch {} lastVoteEpoch 0\n", last_epoch(directory));
    }

    Settings const& settings_;
    Client& server_;
};

}  // namespace

std::unique_ptr<Roles> make_cluster_roles(Settings const& settings, Client& server) {
    return std::make_unique<ClusterRoles>(settings, server);
}

}  // namespace clusterd::redis
