// Where the primary and the replica of each Redis resource are, according to this node's latest status.
#pragma once

#include "clusterd/core/model/status.hpp"

#include <array>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::sentinel {

struct Naming {
    std::map<std::string, std::string> aliases;    // A further name for clients, and the resource that it stands for.
    std::map<std::string, std::string> addresses;  // A node, and the address at which clients reach the node.
};

struct Service {
    std::optional<NodeIndex> primary;
    std::uint16_t port = 0;
    bool has_replica = false;  // The other node's server runs as a replica.
    bool replica_is_usable = false;
};

// A message on one of Redis Sentinel's channels. It is about the service `name`, whose primary is or was on `primary`.
struct News {
    enum class About : std::uint8_t { change_of_primary, primary, replica };

    std::string channel;
    About about = About::primary;
    std::string name;
    NodeIndex primary = NodeIndex::a;
    std::uint16_t port = 0;
    bool clients_were_closed = false;  // No node has failed, so the old primary's clients have lost their connections.
};

class Directory {
public:
    explicit Directory(Naming naming) : naming_(std::move(naming)) {}

    // `requested` is the time just before the status was requested.
    void update(Status const& status, Instant requested);
    // What has changed since the last call.
    std::vector<News> take_news(Instant now);
    // Call this if the daemon cannot be reached.
    void distrust() { valid_until_ = long_ago; }

    // The information expires with the permit that the node had when the node answered.
    bool has_quorum(Instant now) const { return now < valid_until_; }
    // Without quorum, no service has a primary or a replica.
    std::map<std::string, Service> services(Instant now) const;

    NodeIndex self() const { return self_; }
    std::string const& node_name(NodeIndex node) const { return nodes_[at(node)].name; }
    // The node's address for a client that has connected to this node's address `dialled`.
    std::string address_of(NodeIndex node, std::string const& dialled) const;
    // Describes the names in the options that the configuration does not have.
    std::vector<std::string> unknown_names() const;

private:
    struct Announced {
        Service service;
        Instant lost_since = forever;
        bool is_down = false;
    };
    void add_news(std::string const& name, Service const& service, Instant now, std::vector<News>& news);

    Naming naming_;
    NodeIndex self_ = NodeIndex::a;
    std::array<NodeStatus, 2> nodes_;
    std::map<std::string, Service> services_;
    std::map<std::string, Announced> announced_;
    Instant valid_until_ = long_ago;
};

}  // namespace clusterd::sentinel
