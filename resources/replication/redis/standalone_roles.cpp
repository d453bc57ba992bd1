// The roles of an ordinary Redis server, which REPLICAOF changes.
#include "resources/replication/redis/roles.hpp"

namespace clusterd::redis {
namespace {

// A replica of this address follows nobody, because nothing can listen on port 0.
constexpr char const* nobody_address = "127.0.0.1";
constexpr char const* nobody_port = "0";

class StandaloneRoles final : public Roles {
public:
    StandaloneRoles(Settings const& settings, Client& server) : settings_(settings), server_(server) {}

    Result<std::string> prepare_start(DataDirectory const& /*directory*/) override {
        return std::string("cluster-enabled no\nreplicaof ") + nobody_address + " " + nobody_port + "\n";
    }

    Result<Done> attach(Instant deadline) override {
        return server_.run({"REPLICAOF", settings_.replication.peer_address, std::to_string(settings_.port)}, deadline);
    }

    Result<Done> detach(Instant deadline) override { return server_.run({"REPLICAOF", nobody_address, nobody_port}, deadline); }

    bool needs_detach(Info const& replica) const override { return replica.text("master_port") != nobody_port; }

    Result<Done> promote(Instant deadline) override { return server_.run({"REPLICAOF", "NO", "ONE"}, deadline); }

    Result<Done> end_writes(Instant deadline) override {
        if (auto const detached = detach(deadline); !detached) return detached.failure();
        // Clients have to reconnect in order to find the new primary.
        if (auto const closed = server_.run({"CLIENT", "KILL", "TYPE", "normal"}, deadline); !closed) return closed.failure();
        return server_.run({"CLIENT", "KILL", "TYPE", "pubsub"}, deadline);
    }

    bool demotion_needs_stop() const override { return false; }

private:
    Settings const& settings_;
    Client& server_;
};

}  // namespace

std::unique_ptr<Roles> make_standalone_roles(Settings const& settings, Client& server) {
    return std::make_unique<StandaloneRoles>(settings, server);
}

}  // namespace clusterd::redis
