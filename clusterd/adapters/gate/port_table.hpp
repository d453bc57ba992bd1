// The nftables table of the port gate: its rules, and the elements of its sets.
//
// A port in `armed` is blocked unless it is in `permitted`. For hosts other than the peer it must also be in `admitted`.
// A port in `sealed` refuses every client, also a local one. The chain `reach` keeps other machines from a limited port.
#pragma once

#include "clusterd/adapters/gate/netlink.hpp"
#include "clusterd/core/model/time.hpp"

#include <atomic>
#include <map>
#include <mutex>
#include <optional>

namespace clusterd::gate {

struct ArmedPort {
    bool open = true;                    // It is false after an emergency stop, whatever the permit says.
    std::optional<Instant> admit_until;  // Without a value, the limit that an earlier worker has set stays.
};
using ArmedPorts = std::map<std::uint16_t, ArmedPort>;
// Hosts other than the peer can connect to each of these ports only at its addresses.
using LimitedPorts = std::map<std::uint16_t, std::set<Address>>;

// Thread-safe. Each write uses the newest wanted state, so a renewal that was delayed cannot undo a later change.
class PortTable {
public:
    PortTable(std::string name, Duration margin) : name_(std::move(name)), margin_(margin) {}
    void set_margin(Duration margin) { margin_ = margin; }

    Result<Done> open() { return writer_.open(false); }
    [[nodiscard]] std::string const& name() const { return name_; }

    // Input for nft that creates or corrects the table. It changes no element, so it neither opens nor closes a port.
    [[nodiscard]] std::string ruleset(std::set<Address> const& peer, LimitedPorts const& limited) const;
    static int rule_count(LimitedPorts const& limited);

    // These two never wait for the kernel.
    void want_ports(ArmedPorts ports);
    void want_permit(Instant end);

    // Both write one atomic batch, and return an error number or 0. renew() leaves the set `armed` as it is.
    int write_all();
    int renew();
    // Replaces the elements of `sealed`, and returns an error number or 0.
    int seal(std::set<std::uint16_t> const& ports);

private:
    int write(bool with_armed);

    std::string const name_;
    std::atomic<Duration> margin_;
    std::mutex wanted_mutex_;
    ArmedPorts ports_;
    std::optional<Instant> permit_end_;  // Until it is known, the timeouts that an earlier worker has set stay.
    std::mutex writer_mutex_;
    Netlink writer_;
};

}  // namespace clusterd::gate
