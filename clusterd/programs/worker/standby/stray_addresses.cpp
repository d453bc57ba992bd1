#include "clusterd/programs/worker/standby/stray_addresses.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "config/text/interfaces.hpp"

#include <fmt/format.h>

#include <utility>

namespace clusterd {
namespace {

// A network manager may put the address back at once, every time. The address gate silences it between two removals.
constexpr Duration between_stray_removals = std::chrono::seconds(1);
constexpr Duration between_stray_events = std::chrono::minutes(1);

}  // namespace

StrayAddresses::StrayAddresses(Loop& loop, Interfaces& interfaces, std::string node, Callbacks callbacks)
    : loop_(loop), interfaces_(interfaces), node_(std::move(node)), callbacks_(std::move(callbacks)) {}

void StrayAddresses::configure(std::vector<Address> const& addresses) {
    std::map<std::string, Watched> next;
    for (Address const& spec : addresses) {
        auto const old = watched_.find(spec.resource);
        bool const same = old != watched_.end() && old->second.spec.address.address == spec.address.address;
        Watched watched = same ? old->second : Watched{.spec = spec, .is_new = started_};
        watched.spec = spec;
        next.emplace(spec.resource, std::move(watched));
    }
    watched_ = std::move(next);
    review();
}

void StrayAddresses::start(bool resumed) {
    started_ = true;
    for (auto& [name, watched] : watched_) watched.claimed = resumed;
    review();
}

void StrayAddresses::review() {
    if (!started_ || watched_.empty() || !interfaces_.refresh()) return;
    for (auto& [name, watched] : watched_) review(watched, true);
}

void StrayAddresses::before_action(std::string const& resource, ActionKind kind, std::function<void()> perform) {
    if (auto const it = watched_.find(resource); it != watched_.end()) {
        if (started_ && interfaces_.refresh()) review(it->second, false);
        if (kind == ActionKind::start) it->second.claimed = true;
    }
    auto const waiting = removing_.find(resource);
    if (waiting == removing_.end()) return perform();
    waiting->second.push_back(std::move(perform));
}

void StrayAddresses::reported(std::string const& resource, ResourceState state) {
    auto const it = watched_.find(resource);
    if (it == watched_.end()) return;
    Watched& watched = it->second;
    if (state == ResourceState::online && callbacks_.belongs_here(watched.spec)) watched.claimed = true;
    if (state != ResourceState::offline) return;
    watched.claimed = false;
    if (std::string const interface = std::exchange(watched.taken_from, {}); !interface.empty())
        callbacks_.record(
            record_of(Severity::warning, EventKind::stray,
                      reasons::preexisting_address_removed(format_address(watched.spec.address.address), interface, node_),
                      {.group = watched.spec.group, .resource = resource}));
    if (started_ && interfaces_.refresh()) review(watched, true);
}

std::optional<net::AddressOnLink> StrayAddresses::find(Address const& spec) const {
    for (net::AddressOnLink const& present : interfaces_.addresses()) {
        if (present.address != spec.address.address) continue;
        if (!is_link_local(present.address) || interface_of(present) == spec.interface) return present;
    }
    return {};
}

std::string StrayAddresses::interface_of(net::AddressOnLink const& present) const {
    return interfaces_.find(present.link).value_or(Interface{}).name;
}

void StrayAddresses::review(Watched& watched, bool may_wait) {
    bool const is_new = std::exchange(watched.is_new, false);
    if (watched.claimed || removing_.contains(watched.spec.resource)) return;
    auto const present = find(watched.spec);
    if (!present) return;
    if (callbacks_.belongs_here(watched.spec)) {
        if (is_new) watched.taken_from = interface_of(*present);
        return;
    }
    Instant const now = loop_.now().mono;
    if (!may_wait || now - watched.removed_at >= between_stray_removals) return remove(watched, *present);
    retry_ = loop_.at(watched.removed_at + between_stray_removals, [this] { review(); });
}

void StrayAddresses::remove(Watched& watched, net::AddressOnLink const& present) {
    watched.removed_at = loop_.now().mono;
    watched.taken_from.clear();
    removing_[watched.spec.resource];
    if (!thread_) thread_ = std::make_unique<IoThread>("strays", loop_);
    thread_->run([this, back = thread_->back(), resource = watched.spec.resource, present] {
        auto const result = net::remove_address(present.address, present.prefix, present.link);
        back->post([this, resource, present, result] { removed(resource, present, result); });
    });
}

void StrayAddresses::removed(std::string const& resource, net::AddressOnLink const& present, Result<Done> const& result) {
    auto const waiting = std::move(removing_[resource]);
    removing_.erase(resource);
    Instant const now = loop_.now().mono;
    if (auto const it = watched_.find(resource); it != watched_.end() && now - it->second.reported_at >= between_stray_events) {
        it->second.reported_at = now;
        std::string const address = fmt::format("{}/{}", format_address(present.address), present.prefix);
        Reason const reason = result ? reasons::stray_address_removed(address, interface_of(present), node_)
                                     : reasons::stray_address_not_removed(address, interface_of(present), node_, result.error());
        callbacks_.record(record_of(result ? Severity::warning : Severity::error, EventKind::stray, reason,
                                    {.group = it->second.spec.group, .resource = resource}));
    }
    for (auto const& perform : waiting) perform();
    review();
}

}  // namespace clusterd
