// The document of one round of the clients' view (docs/reference/standby-checks.md). A node plans the round, and each step, on this
// node or on the peer, fills in its results. Addresses are literals without a prefix length. A document has at most 8 MiB.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/features/standby/model/messages/inquiry.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::clients {

inline constexpr std::size_t most_ports = 256;
inline constexpr std::size_t most_notes = 4000;
inline constexpr std::size_t most_remote_clients = 16;
// These addresses are reserved for documentation, and stand for all clients with public addresses. Nothing is sent to them.
inline constexpr char const* any_client = "203.0.113.77";
inline constexpr char const* any_client_v6 = "2001:db8:c1d::77";
inline constexpr char const* notes_file_name = "/clients.json";  // In the state directory.

enum class Step : std::uint8_t {
    look,   // The owner examines its network, its listening sockets and its servers' responses.
    visit,  // The standby tries the floating addresses.
    knock,  // The owner tries the standby's own address.
    count,  // The standby says which of those packets passed its firewall.
    store,  // The notes are merged with those in `notes_file`. This step is not part of a round.
    await,  // After a move, the questions are repeated until their answers are good. Those that never are remain.
};

inline constexpr int seconds_for_usual_answers = 90;

// Why a port is thought to be for clients, from the weakest reason to the strongest.
enum class Claim : std::uint8_t { listener, local_check, resource_type, check };

// A probe is a single SYN or datagram, which opens no connection.
enum class Response : std::uint8_t { not_sent, none, reset, open };
struct PortProbe {
    Response response = Response::not_sent;
    bool arrived = false;  // It passed the receiver's firewall.
    int arrived_at = 0;    // The port, which a NAT rule may have changed.
};

// What a node's firewall does with a connection from the subnet of a remote client.
struct Admission {
    std::string client = {};
    bool request = false, reply = false;
};

struct CheckAttribute {
    std::string name = {}, value = {};
};

struct Port {
    std::string group = {}, resource = {};
    std::string address = {};  // The floating address. It is empty for a check that only the owner can run.
    int number = 0;
    bool udp = false;
    Claim claim = Claim::listener;
    std::string check = {};  // The type of the check to run, or empty if a probe is enough.
    std::vector<CheckAttribute> attributes = {};

    std::string owner_address = {}, standby_address = {};  // The nodes' own addresses in the floating address's subnet, if any.
    bool listening = false;                                // A socket of the owner accepts on the floating address.
    std::string listens_on = {};                           // Another address on which the owner listens on this port.
    int owner_status = 0, standby_status = 0;              // The HTTP status that each node got, or 0.
    std::int64_t valid_from = 0, valid_until = 0;          // Unused, but a peer of 0.7.0 requires them.
    std::string failure = {};                              // Why the check failed on the standby.
    PortProbe to_floating = {}, to_owner = {};             // Sent by the standby.
    PortProbe to_standby = {}, as_stranger = {};           // Sent by the owner, from its own and from the floating address.
    std::vector<Admission> owner_admits = {}, standby_admits = {};
    std::int64_t page_size = -1;  // It is known only for a plain GET.
    int outsider_status = 0;      // Unused, but a peer of 0.7.0 requires it.
};

// A resource whose listening sockets are added to the ports.
struct Server {
    std::string group = {}, resource = {}, unit = {};
    std::vector<std::string> addresses = {};
};

struct InterfaceDrops {
    std::string name = {};
    std::int64_t count = 0;  // How often it has lost the carrier since it was created.
    int index = 0;
    std::string former_name = {};  // It is set if the interface has been renamed.
};

struct Stranger {
    std::string address = {}, mac = {}, interface = {};
    bool of_peer = false;  // The address is the peer's.
};

struct Gateway {
    std::string address = {};
    bool answers_probe = false;
    bool unresolved = false;      // The kernel has asked for its MAC address in vain.
    std::string pinned_mac = {};  // Of a permanent neighbour entry, if the gateway answers from another MAC address.
};

enum class WayKind : std::uint8_t {
    gateway,    // A gateway on the interface of a floating address.
    elsewhere,  // A gateway on another interface.
    direct,     // No gateway.
    discarded,
    missing,
};

// The kernel's route to a remote client, after all policy rules.
struct Way {
    std::string client = {};
    WayKind kind = WayKind::missing;
    bool as_owner = false;            // The source is a floating address.
    std::string route = {};           // As `ip route` shows it.
    std::string static_gateway = {};  // It is empty if a routing protocol or DHCP has chosen the gateway.
};

// A setting that keeps a node from serving.
struct Obstacle {
    std::string what = {}, command = {};
};

// One address family's way to the clients.
struct Routing {
    bool v6 = false;
    bool has_default = false;
    bool default_leads_to_clients = false;  // A default route uses the interface of a floating address.
    bool forwards = false;
    std::vector<std::string> unrouted = {};   // Subnets of floating addresses that have no route.
    std::vector<std::string> discarded = {};  // Parts of those subnets with a route such as `blackhole`.
    std::vector<Gateway> gateways = {};
    std::vector<Way> ways = {};
};

struct Network {
    std::vector<std::string> floating = {}, links = {};
    std::vector<std::string> peer_links = {}, peer_macs = {};
    bool peer_connected = false;
    std::vector<std::string> clients = {};  // One of each remote subnet. The step `look` adds new ones to those of the plan.

    std::vector<std::string> macs = {}, own_addresses = {}, missing_links = {};
    std::vector<InterfaceDrops> drops = {};  // The plan has those of the previous round.
    std::vector<Stranger> strangers = {};
    std::vector<Routing> routing = {};
    std::vector<Obstacle> obstacles = {};
};

// Something that has worked before, or that an operator has accepted. Both nodes store all notes.
struct Note {
    std::string key = {}, value = {};
    std::uint32_t version = 0;
    bool operator==(Note const&) const = default;
};

struct Survey {
    Step step = Step::look;
    std::uint8_t round = 0;          // It tells this round's probes from those of others.
    bool with_certificates = false;  // Unused, but a peer of 0.7.0 requires it.
    bool with_control = false;       // The standby also probes at the owner's own address.
    std::vector<Server> servers = {};
    std::vector<Port> ports = {};
    Network network = {};
    std::string notes_file = {};  // The step clears it if the file cannot be written.
    std::vector<Note> notes = {};
    std::optional<Inquiry> inquiry = {};
    std::optional<bool> owner_may_filter = {};  // The step `look` has found a firewall table besides the cluster's.
};

std::string survey_json(Survey const& survey);
Result<Survey> parse_survey(std::string_view json);

// Two heartbeats that arrived one after the other, by their sender's clock.
struct HeartbeatGap {
    std::int64_t after_ms = 0, before_ms = 0;
};
struct HeartbeatGaps {
    std::vector<HeartbeatGap> gaps = {};
};
std::string gaps_json(HeartbeatGaps const& gaps);
Result<HeartbeatGaps> parse_gaps(std::string_view json);

void add_unless_known(std::vector<Port>& ports, Port const& port);

// Of the note with the status that an http check usually gets on the owner.
std::string usual_status_key(std::string const& group, std::vector<CheckAttribute> const& check);

// For each key, the newer note. The result is sorted by key, and lacks the oldest notes beyond `most_notes`.
std::vector<Note> merged_notes(std::vector<Note> ours, std::vector<Note> const& theirs);

// The answer to `clusterctl clients` and to `clusterctl clients accept`.
struct PortSummary {
    std::string group = {}, resource = {}, address = {};
    int port = 0;
    std::string protocol = {}, owner = {}, from_standby = {}, standby_firewall = {};
    int http_status = 0;
    std::optional<std::string> question = {};  // The dialect in which the port is asked, if any.
};
struct Summary {
    std::vector<PortSummary> ports = {};
    std::vector<std::string> accepted = {};
};

std::string summary_json(Summary const& summary);
Result<Summary> parse_summary(std::string_view json);

// An empty group stands for all groups and for the nodes.
std::string acceptance_json(std::string const& group);
Result<std::string> parse_acceptance(std::string_view json);

}  // namespace clusterd::clients
