// What the duty "tunnel", its jobs, the peer and the duty "mirror" tell each other. pack() and unpack() encode them.
#pragma once

#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/tunnel_names.hpp"

namespace clusterd::procedures {

using TunnelPorts = std::vector<std::uint16_t>;

// The TCP connections between the nodes' link addresses that have `port` at one end.
struct ReplicationFlow {
    std::string resource = {};  // For a mirror, it is DRBD's name.
    std::uint16_t port = 0;
    std::uint16_t link = 0;  // The first link is 0.
    bool is_mirror = false;
    bool is_only_for_nodes = false;  // No client uses the port.
    bool is_new = false;             // It has never run in clear text.
    bool operator==(ReplicationFlow const&) const = default;
};
using ReplicationFlows = std::vector<ReplicationFlow>;

// `older` stands for a peer whose clusterd has no tunnel. `userspace` is an interface that somebody has made with wireguard-go.
enum class TunnelDevice : std::uint8_t { unknown, older, missing, userspace, kernel };

// One node's part in the tunnel. The peer gets it after each change.
struct TunnelState {
    ReplicationFlows flows = {};
    TunnelDevice device = TunnelDevice::unknown;
    std::string lack = {};  // Why the device is missing.
    std::vector<std::uint16_t> silent_links = {};
    TunnelPorts passed = {};     // A test from this node has reached them through the tunnel.
    std::uint16_t offer = 0;     // This node is ready to try this port.
    std::uint16_t trying = 0;    // This port uses the tunnel, but may still return.
    TunnelPorts returned = {};   // Their trial has failed.
    TunnelPorts encrypted = {};  // They never return to clear text.
    bool operator==(TunnelState const&) const = default;
};

// The file tunnel.json in the state directory.
struct StoredTunnel {
    ReplicationFlows flows = {};
    TunnelPorts encrypted = {};
};

struct TunnelLink {
    std::string own = {}, peer = {};
    bool is_private = false;
    bool is_silent = false;  // Another link must carry its traffic.
    bool is_former = false;  // It has left the configuration, but its connections may still be open.
    bool operator==(TunnelLink const&) const = default;
};

// The order of the job "tunnel". Without links, the job removes the tunnel.
struct TunnelOrder {
    std::uint16_t node = 0;
    std::string key = {};  // The cluster key, as a key file has it.
    bool has_new_key = false;
    std::vector<TunnelLink> links = {};
    std::uint16_t carrier = 0;  // The link that carries the tunnel.
    TunnelPorts routed = {};    // They are sent only through the tunnel.
    TunnelPorts guarded = {};   // They are also accepted only from the tunnel.
    TunnelPorts only_for_nodes = {};
    bool operator==(TunnelOrder const&) const = default;
};

struct TunnelReport {
    TunnelDevice device = TunnelDevice::missing;
    std::string error = {};
};

// The job "data" finds out which device a tunnel has, or would get.
struct InspectTunnel {
    static constexpr char const* name = "inspect_tunnel";
    using Reply = TunnelReport;
};

// The order of the job "tunnel-test", which answers with the TunnelPorts that have passed.
struct TunnelProbe {
    std::string own = {}, peer = {};
    std::uint16_t port = 0;
};
using TunnelProbes = std::vector<TunnelProbe>;

}  // namespace clusterd::procedures
