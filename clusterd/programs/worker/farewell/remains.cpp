#include "clusterd/programs/worker/farewell/remains.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/mount_table.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/programs/worker/configuration/local_network.hpp"
#include "config/attributes.hpp"
#include "config/types.hpp"

#include <netinet/in.h>
// The C library's definitions must precede the kernel's.
#include <linux/netfilter.h>
#include <algorithm>
#include <cerrno>
#include <cstring>
#include <thread>

namespace clusterd {
namespace {

bool has_verifiable_type(ResourceSpec const& resource) {
    auto const is_verifiable = descriptor_of(resource).stop_is_verifiable;
    return is_verifiable != nullptr && is_verifiable(resource);
}

Result<Done> close_gate(gate::Netlink& nftables, NodeIndex self) {
    if (auto opened = nftables.open(false); !opened) return opened;
    std::string const table = "clusterd_" + std::to_string(at(self));
    if (nftables.rules(NFPROTO_INET, table) <= 0) return Error{"the address firewall (nftables) is not installed"};
    for (int const family : {NFPROTO_INET, NFPROTO_ARP, NFPROTO_NETDEV}) {
        for (char const* const set : {"allowed4", "allowed6", "allowedmac"}) {
            // A request that fails is slow, because the kernel then waits for a grace period.
            if (nftables.elements(static_cast<std::uint8_t>(family), table, set) <= 0) continue;
            if (int const error = nftables.flush(static_cast<std::uint8_t>(family), table, set); error != 0 && error != ENOENT)
                return Error{std::string("the address firewall cannot be closed: ") + std::strerror(error)};
        }
    }
    if (nftables.elements(NFPROTO_INET, table, "allowed4") != 0 || nftables.elements(NFPROTO_INET, table, "allowed6") != 0)
        return Error{"the address firewall is still open"};
    return Done{};
}

Result<Done> verify_addresses(Spec const& spec, NodeIndex self, Loop& loop, gate::Netlink& nftables) {
    Interfaces interfaces(loop, [] {}, [](std::string const&) {});
    if (!interfaces.refresh()) return Error{"the network interfaces cannot be listed"};
    auto const addresses = floating_addresses(spec, self, interfaces);
    if (addresses.empty()) return Done{};
    if (auto closed = close_gate(nftables, self); !closed) return closed;
    auto const swept = sweep_addresses(addresses);
    if (!swept) return swept.failure();
    return Done{};
}

Result<Done> verify_unmounted(std::string const& mount_point) {
    auto const mounts = os::read_mount_table();
    if (!mounts) return mounts.failure();
    if (std::ranges::any_of(*mounts, [&](os::MountEntry const& mount) { return mount.mount_point == mount_point; }))
        return Error{mount_point + " is still mounted"};
    return Done{};
}

// systemd needs a moment to notice that the sweep has killed a unit, and then runs the unit's own ExecStopPost= commands.
Result<Done> verify_units(std::vector<std::string> const& units, Instant deadline) {
    if (units.empty()) return Done{};
    auto const systemd = SystemdManager::connect(deadline);
    if (!systemd) return systemd.failure();
    (*systemd)->deadline(deadline);
    for (std::string const& unit : units) {
        while (true) {
            auto const state = (*systemd)->state(unit);
            if (state && state->ended() && !state->job) break;
            if (!state || state->sub == "exited" || boot_now() >= deadline)
                return Error{"systemd has not confirmed that " + unit + " is stopped"};
            std::this_thread::sleep_for(std::chrono::milliseconds(2));
        }
    }
    return Done{};
}

}  // namespace

Result<Done> verify_all_stopped(Spec const& spec, NodeIndex self, Loop& loop, gate::Netlink& nftables, Instant deadline) {
    std::vector<std::string> units;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (!has_verifiable_type(resource))
                return Error{"it cannot verify that the " + resource.type + " resource " + resource.name + " is stopped"};
            if (descriptor_of(resource).names_unit) units.push_back(Attributes(resource.attributes).text("unit"));
            if (!descriptor_of(resource).mounts) continue;
            if (auto unmounted = verify_unmounted(Attributes(resource.attributes).text("mount")); !unmounted) return unmounted;
        }
    }
    if (auto gone = verify_addresses(spec, self, loop, nftables); !gone) return gone;
    return verify_units(units, deadline);
}

}  // namespace clusterd
