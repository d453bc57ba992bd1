// Compares the nodes' firewalls for the ports of this node's groups. The job "data" does the work on each node.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/standby/model/firewall_comparison.hpp"

#include <array>

namespace clusterd::clients {

struct FirewallComparison {
    std::vector<firewalls::PortAccess> ports = {};
    std::string owners_listing = {}, standbys_listing = {};
    std::string failure = {};
};

class FirewallWatch {
public:
    FirewallWatch(DutyContext const& context, DutyPost& post, std::function<void()> compared)
        : context_(context), post_(post), compared_(std::move(compared)) {}

    // `reply` follows a comparison that has begun after this call. The trials are repeated only if a node has changed.
    void compare(procedures::DescribeFirewall served, procedures::Texts virtual_addresses, DutyReply reply = {});
    void forget();
    FirewallComparison const& result() const { return result_; }

private:
    struct Order {
        procedures::DescribeFirewall served;
        procedures::Texts virtual_addresses;
        std::vector<DutyReply> replies;
    };
    using Outlines = std::array<firewalls::FirewallOutline, 2>;  // The owner's comes first.

    template <class Action>
    void ask_both(Action const& of_owner, Action const& of_standby,
                  std::function<void(std::array<typename Action::Reply, 2>)> done);
    void begin();
    void try_both(Outlines outlines);
    void finish();

    DutyContext const& context_;
    DutyPost& post_;
    std::function<void()> compared_;
    std::optional<Order> running_, next_;
    bool is_obsolete_ = false;  // The running comparison began before forget().
    std::optional<Outlines> tried_;
    FirewallComparison result_;
};

}  // namespace clusterd::clients
