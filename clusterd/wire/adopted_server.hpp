// What the nodes remember about a server that an unconfirmed configuration has added, and what a node does to such a server's unit.
#pragma once

#include "clusterd/wire/database_step.hpp"

namespace clusterd {

inline constexpr std::size_t longest_adoption_text = 7U << 20U;

// A service has only a unit. A database has the other members, from which each node finds its packaged unit.
struct ServerIdentity {
    std::string type = "service";
    std::string unit = {};
    std::string cluster = {};
    std::string data = {};
    std::string port = {};
    std::string password_file = {};

    bool is_database() const { return type != "service"; }
    bool operator==(ServerIdentity const&) const = default;
};

enum class AdoptionStage : std::uint8_t {
    on_trial,
    retired,      // This node has disabled the unit.
    rolled_back,  // The server has left the configuration.
};

struct AdoptedServer {
    std::string resource = {};
    std::uint64_t revision = 0;  // Of the configuration that has added it.
    std::string previous = {};   // The hash of the configuration before that one.
    ServerIdentity identity = {};
    bool runs_on_both = false;
    bool data_moves = false;                    // It is a database, or uses storage that stays in the cluster.
    std::vector<std::string> new_storage = {};  // The resources with its data that a rollback would remove.

    // The nodes exchange the next members.
    std::vector<std::string> ran_on = {};  // The nodes on which the cluster found it running.
    bool used_new_storage = false;
    std::string holder = {};  // The group's owner or the last primary, according to the decision with the following id.
    std::uint64_t term = 0;
    std::uint64_t index = 0;

    // The next members are each node's own.
    bool probed = false;
    AdoptionStage stage = AdoptionStage::on_trial;
    std::vector<std::string> enabled = {};  // The units that started it at boot.

    bool operator==(AdoptedServer const&) const = default;
};

struct AdoptedServers {
    std::vector<AdoptedServer> servers = {};
};

enum class UnitStep : std::uint8_t {
    inspect,  // Changes nothing.
    retire,   // Keeps the server from starting at boot. It keeps running.
    vacate,   // Does the same, and fails if the server runs.
    enable,   // Enables the units in `enabled`.
    start,    // Does the same, and starts the server without clusterd's settings.
};

struct UnitRequest {
    UnitStep step = UnitStep::inspect;
    ServerIdentity server = {};
    std::vector<std::string> enabled = {};
    std::vector<std::string> own_addresses = {};  // As in DatabaseRequest.
    std::vector<std::string> peer_addresses = {};
};

struct UnitListener {
    std::string address = {};  // It is empty if the socket listens on all addresses.
    int port = 0;
};

// Except for the first and the last member, it describes the state before the step.
struct UnitReply {
    std::string error = {};
    bool installed = false;
    bool running = false;
    std::vector<std::string> enabled = {};  // Of a service's unit, and of the sockets, timers and paths that start it.
    std::vector<UnitListener> listeners = {};
    bool starts_at_boot = false;  // The step has disabled the unit, but a generator enables it again.
};

std::string adoption_json(AdoptedServers const& servers);
std::string adoption_json(UnitRequest const& request);
std::string adoption_json(UnitReply const& reply);
Result<AdoptedServers> parse_adopted_servers(std::string_view text);
Result<UnitRequest> parse_unit_request(std::string_view text);
// A reply with an error is a failure.
Result<UnitReply> parse_unit_reply(std::string_view text);

}  // namespace clusterd
