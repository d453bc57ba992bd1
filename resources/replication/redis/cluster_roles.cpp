// The roles of a shard of a Redis Cluster.
//
// Cluster mode has no REPLICAOF, and a server resumes the role that its node table records. So clusterd writes a new table before
// each start. The table lists all servers of both nodes, gives no slots to any, and makes this server a replica of a
// placeholder. The server learns the real state from the others, through the cluster bus.
//
// The server becomes the peer's replica only when the peer is a primary. If two servers of Redis 8 are each other's replicas, they
// hang, or refuse every change of their roles.
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/redis/roles.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <sstream>
#include <thread>

namespace clusterd::redis {
namespace {

constexpr char const* node_table_file = "clusterd-nodes.conf";
constexpr std::size_t longest_node_table = 1U << 20;
constexpr char const* longest_pause_ms = "86400000";
constexpr Duration promotion_news_timeout = std::chrono::seconds(1);
// The kernel refuses a TCP connection to this address at once. Redis tells nobody of a failed server to which it has no connection.
constexpr char const* placeholder_address = "255.255.255.255";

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

    // The peer is the primary, but the command is refused until that news arrives.
    Result<Done> attach(Instant deadline) override {
        Instant const until = std::min(deadline, boot_now() + promotion_news_timeout);
        while (!join_shard(deadline) && ms_left(until) > 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));
        return Done{};
    }

    Result<Done> detach(Instant deadline) override {
        if (auto const closed = server_.run({"CLIENT", "KILL", "TYPE", "master"}, deadline); !closed) return closed.failure();
        auto const info = server_.info(deadline);
        if (!info) return info.failure();
        // Clients can read a preserved copy only if it counts as the peer's replica.
        if (needs_detach(*info) && has_slots(false, deadline)) join_shard(deadline);
        if (!info->is_in_full_sync()) return Done{};
        return server_.run({"CLUSTER", "REPLICATE", node_id(false, settings_.port)}, deadline);  // This cancels the transfer.
    }

    bool needs_detach(Info const& replica) const override { return replica.text("master_host") == placeholder_address; }

    // The takeover needs no votes. It brings the slots along only if this server believes that its primary has them.
    Result<Done> promote(Instant deadline) override {
        if (auto const taken = server_.run({"CLUSTER", "FAILOVER", "TAKEOVER"}, deadline); !taken) return taken.failure();
        std::string const first = std::to_string(settings_.slots->first);
        std::string const last = std::to_string(settings_.slots->last);
        forget_placeholder(deadline);
        if (has_slots(true, deadline)) return Done{};
        (void)server_.run({"CLUSTER", "DELSLOTSRANGE", first, last}, deadline);  // This fails if nobody has them.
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

    std::string placeholder_id() const { return node_id(true, settings_.port).replace(39, 1, "f"); }
    void forget_placeholder(Instant deadline) { (void)server_.run({"CLUSTER", "FORGET", placeholder_id()}, deadline); }

    // Whether this server believes that it, or else its peer, serves the shard.
    bool has_slots(bool on_this_node, Instant deadline) {
        auto const [first, last] = *settings_.slots;
        std::string const range = first == last ? fmt::format(" {}", first) : fmt::format(" {}-{}", first, last);
        auto const nodes = server_.ask({"CLUSTER", "NODES"}, deadline);
        std::istringstream lines(nodes ? nodes->text : "");
        for (std::string line; std::getline(lines, line);)
            if (line.starts_with(node_id(on_this_node, settings_.port))) return line.ends_with(range);
        return false;
    }

    bool join_shard(Instant deadline) {
        if (!server_.run({"CLUSTER", "REPLICATE", node_id(false, settings_.port)}, deadline)) return false;
        forget_placeholder(deadline);
        return true;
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
        std::string table = fmt::format("{} {}:1@1 master,fail - 0 0 0 disconnected\n", placeholder_id(), placeholder_address);
        for (int const port : settings_.cluster_ports) {
            for (bool const on_this_node : {true, false}) {
                std::string const role = on_this_node && port == settings_.port ? "myself,slave " + placeholder_id() : "master -";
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
