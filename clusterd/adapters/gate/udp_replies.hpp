// Makes the UDP replies of a server that listens on all addresses come from the floating address that the client has used.
//
// An nftables table remembers the clients that have sent to such an address and port, and replaces the source of what that port
// sends back to them. It uses no connection tracking, and works before the address gate, which therefore sees the final source.
// It is called on the worker's loop and never waits for nft.
#pragma once

#include "clusterd/adapters/gate/netlink.hpp"
#include "clusterd/adapters/gate/nft.hpp"
#include "clusterd/platform/loop/loop.hpp"

#include <map>

namespace clusterd::gate {

using UdpPorts = std::map<Address, std::set<int>>;

class UdpReplies {
public:
    // `report` gets the reason why the rules are missing, and an empty text when they are in place. The table stays when this
    // object is destroyed, so that a new worker interrupts no client.
    UdpReplies(Loop& loop, std::string table, std::function<void(std::string const&)> report);

    // Without any port, the table is removed.
    void configure(UdpPorts ports);

private:
    void review();
    void review_after(Duration delay);
    void finish_nft();
    [[nodiscard]] int expected_rules() const;

    Loop& loop_;
    std::string const table_;
    std::function<void(std::string const&)> const report_;
    UdpPorts wanted_;
    std::optional<UdpPorts> installed_;  // It is unknown at first, and after a failure.
    Netlink reader_;
    bool can_read_;
    NftRun nft_;
    Instant nft_deadline_ = long_ago;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd::gate
