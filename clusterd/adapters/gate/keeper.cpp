// See keeper.hpp.
#include "clusterd/adapters/gate/keeper.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/net/subnets.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <set>

namespace clusterd {

using net::Mac;

namespace {

constexpr int burst = 5;
constexpr Duration first_repetition = std::chrono::seconds(3);  // A burst takes two seconds.
constexpr Duration least_between_bursts = std::chrono::milliseconds(500);
constexpr Duration ask_soon = std::chrono::milliseconds(700);  // after a suspicion: longer than Conflicts::confirmed_after

bool contains(std::vector<Mac> const& macs, Mac const& mac) {
    return std::find(macs.begin(), macs.end(), mac) != macs.end();
}

}  // namespace

AddressKeeper::AddressKeeper(Loop& loop, std::string peer, Callbacks callbacks, Pace pace)
    : loop_(loop), peer_(std::move(peer)), callbacks_(std::move(callbacks)), pace_(pace), thread_("addresses", loop) {}

AddressKeeper::~AddressKeeper() = default;

// ---- what the worker says -----------------------------------------------------------------------------------------------------

void AddressKeeper::configure(std::vector<Address> addresses) {
    std::map<std::string, Kept> next;
    for (Address& a : addresses) {
        auto const old = kept_.find(a.resource);
        Kept kept = old != kept_.end() ? old->second : Kept{};
        kept.spec = a;
        next.insert_or_assign(a.resource, std::move(kept));
    }
    for (auto const& [name, old] : kept_) {
        auto const it = next.find(name);
        if (it == next.end() || it->second.spec.address.address != old.spec.address.address) conflicts_.forget(name);
    }
    kept_ = std::move(next);
    ears_.clear();
    if (kept_.empty()) {
        round_timer_.reset(), again_timer_.reset(), announce_timer_.reset();
        return;
    }
    arm_round();
}

void AddressKeeper::online(std::string const& resource, bool here) {
    auto const it = kept_.find(resource);
    if (it == kept_.end() || here == (it->second.online_since != forever)) return;
    it->second.online_since = here ? loop_.now().mono : forever;
    it->second.next_announcement = forever;
    if (here) repeat_after_burst(it->second);  // The driver sends the burst of a start.
    for (auto& [place, ear] : ears_) filter(place, ear);
}

void AddressKeeper::nothing_online() {
    for (auto const& [name, kept] : kept_) online(name, false);
}

void AddressKeeper::role(Role role) {
    if (role == role_) return;
    role_ = role;
    if (!may_look()) return;
    healed();
    round();
}

void AddressKeeper::healed() {
    Instant const now = loop_.now().mono;
    if (now - last_burst_ < least_between_bursts) return;
    last_burst_ = now;
    for (auto& [name, kept] : kept_) announce_burst(kept);
}

void AddressKeeper::peer_macs(std::vector<Mac> macs) {
    if (macs == peer_macs_) return;
    peer_macs_ = std::move(macs);
    for (auto& [place, ear] : ears_) filter(place, ear);
    round();
}

std::vector<AddressKeeper::Concern> AddressKeeper::concerns() const {
    std::vector<Concern> all;
    for (auto const& c : conflicts_.open())
        if (auto const it = kept_.find(c.resource); it != kept_.end()) all.push_back({it->second.spec.group, text_of(describe(it->second, c.mac))});
    return all;
}

// ---- announcing ------------------------------------------------------------------------------------------------------------------

void AddressKeeper::announce_burst(Kept& kept) {
    if (kept.online_since == forever) return;
    callbacks_.announce(kept.spec.resource, burst);
    repeat_after_burst(kept);
}

void AddressKeeper::repeat_after_burst(Kept& kept) {
    kept.last_burst = loop_.now().mono;
    kept.next_announcement = kept.last_burst + std::min(first_repetition, pace_.announce);
    arm_announcing();
}

// Each pause is a third of the time since the burst, so clients wait at most a third longer than the network loses packets.
void AddressKeeper::announce_due() {
    Instant const now = loop_.now().mono;
    for (auto& [name, kept] : kept_) {
        if (kept.next_announcement > now) continue;
        callbacks_.announce(name, 1);
        kept.next_announcement = now + std::min((now - kept.last_burst) / 3, pace_.announce);
    }
    arm_announcing();
}

// A timer must not be replaced within its own call.
void AddressKeeper::arm_round() {
    round_timer_ = loop_.at(loop_.now().mono + pace_.ask, [this] {
        thread_.back()->post([this] {
            if (kept_.empty()) return;
            arm_round();
            round();
        });
    });
}

void AddressKeeper::arm_announcing() {
    Instant next = forever;
    for (auto const& [name, kept] : kept_) next = std::min(next, kept.next_announcement);
    if (next != forever) announce_timer_ = loop_.at(next, [this] { thread_.back()->post([this] { announce_due(); }); });
}

// ---- asking -------------------------------------------------------------------------------------------------------------------------

void AddressKeeper::round() {
    tell_what_is_over();
    if (!may_look() || kept_.empty()) return;
    if (looking_) {
        look_again_ = true;
        return;
    }
    looking_ = true;
    std::set<std::string> interfaces;
    for (auto const& [name, kept] : kept_)
        if (!kept.spec.interface.empty()) interfaces.insert(kept.spec.interface);
    thread_.run([this, interfaces, back = thread_.back()] {
        Seen seen;
        for (std::string const& i : interfaces)
            if (auto const link = net::find_link(i); link && *link && (*link)->carrier && (*link)->resolves) seen.links[i] = **link;
        if (auto macs = net::local_macs()) seen.macs = std::move(*macs);
        back->post([this, seen = std::move(seen)]() mutable { looked(std::move(seen)); });
    });
}

void AddressKeeper::looked(Seen seen) {
    looking_ = false;
    std::erase(seen.macs, Mac{});  // loopback's
    std::sort(seen.macs.begin(), seen.macs.end());
    seen.macs.erase(std::unique(seen.macs.begin(), seen.macs.end()), seen.macs.end());
    if (!seen.macs.empty() && seen.macs != own_macs_) {
        own_macs_ = std::move(seen.macs);
        callbacks_.own_macs_changed();
    }
    std::set<Place> wanted;
    for (auto const& [name, kept] : kept_)
        if (kept.spec.ask && seen.links.contains(kept.spec.interface)) wanted.insert({kept.spec.interface, kept.spec.address.address.v6});
    std::erase_if(ears_, [&](auto const& e) { return !wanted.contains(e.first) || e.second.listener->link() != seen.links.at(e.first.first); });
    for (Place const& place : wanted) {
        if (!ears_.contains(place)) {
            auto opened = net::Listener::open(seen.links.at(place.first), place.second);
            if (!opened) continue;  // tried again at the next round
            Ear ear{std::move(*opened), {}};
            ear.watch = loop_.on_readable(ear.listener->fd(), [this, place] { heard(place); });
            ears_.emplace(place, std::move(ear));
        }
        filter(place, ears_.at(place));
    }
    ask_all();
    if (std::exchange(look_again_, false)) round();
}

// What this node's own interfaces say stays in the kernel; what the peer's say, too, unless one of the addresses is online here.
void AddressKeeper::filter(Place const& place, Ear& ear) const {
    std::vector<IpAddress> addresses;
    bool here = false;
    for (auto const& [name, kept] : kept_) {
        if (!kept.spec.ask || Place{kept.spec.interface, kept.spec.address.address.v6} != place) continue;
        addresses.push_back(kept.spec.address.address);
        here = here || kept.online_since != forever;
    }
    std::vector<Mac> but_from = own_macs_;
    if (!here) but_from.insert(but_from.end(), peer_macs_.begin(), peer_macs_.end());
    ear.listener->listen_for(addresses, but_from);
}

void AddressKeeper::ask_all() {
    for (auto const& [name, kept] : kept_) {
        auto const ear = ears_.find({kept.spec.interface, kept.spec.address.address.v6});
        if (kept.spec.ask && ear != ears_.end()) (void)ear->second.listener->ask(kept.spec.address.address);
    }
}

void AddressKeeper::heard(Place const& place) {
    auto const ear = ears_.find(place);
    if (ear == ears_.end()) return;
    for (int i = 0; i < 32; ++i) {  // a flood of claims must not hold up the loop
        auto const claim = ear->second.listener->next();
        if (!claim) return;
        for (auto const& [name, kept] : kept_)
            if (kept.spec.interface == place.first && kept.spec.address.address == claim->address) judge(kept, claim->mac);
    }
}

// ---- judging ------------------------------------------------------------------------------------------------------------------------

bool AddressKeeper::innocent(Kept const& kept, Mac const& mac, Instant now) const {
    if (!may_look() || own_macs_.empty() || contains(own_macs_, mac)) return true;
    if (kept.spec.virtual_mac == mac) return true;
    if (kept.online_since != forever) return now - kept.online_since < pace_.settled;
    // It may be online on the peer, and until its interfaces are known any machine may be the peer.
    return peer_macs_.empty() || contains(peer_macs_, mac);
}

void AddressKeeper::judge(Kept const& kept, Mac const& mac) {
    Instant const now = loop_.now().mono;
    if (innocent(kept, mac, now)) return;
    switch (conflicts_.seen(kept.spec.resource, mac, now)) {
    case net::Conflicts::Word::known: break;
    case net::Conflicts::Word::suspected:
        if (again_timer_) break;
        again_timer_ = loop_.at(now + ask_soon, [this] {
            thread_.back()->post([this] {
                again_timer_.reset();
                ask_all();
            });
        });
        break;
    case net::Conflicts::Word::begun:
        callbacks_.record(record_of(Severity::critical, EventKind::stranger, describe(kept, mac), {kept.spec.group, kept.spec.resource}));
        break;
    }
}

Reason AddressKeeper::describe(Kept const& kept, Mac const& mac) const {
    std::string const address = format_address(kept.spec.address.address);
    bool const peers = contains(peer_macs_, mac);
    std::string rightful;
    if (kept.online_since != forever) {
        auto const ear = ears_.find({kept.spec.interface, kept.spec.address.address.v6});
        rightful = ear == ears_.end() ? "this node" : "this node (" + net::format_mac(ear->second.listener->link().mac) + ")";
    } else {
        rightful = peer_;
        std::string macs;
        for (Mac const& m : peer_macs_) macs += (macs.empty() ? "" : " or ") + net::format_mac(m);
        if (peer_macs_.size() <= 4) rightful += " (" + macs + ")";
    }
    if (peers) return reasons::address_conflict_with_peer(address, kept.spec.resource, peer_, net::format_mac(mac), kept.spec.interface, rightful);
    return reasons::address_conflict(address, kept.spec.resource, net::format_mac(mac), kept.spec.interface, rightful);
}

void AddressKeeper::tell_what_is_over() {
    for (auto const& c : conflicts_.over(loop_.now().mono)) {
        auto const it = kept_.find(c.resource);
        if (it == kept_.end()) continue;
        Reason const over = reasons::address_conflict_over(format_address(it->second.spec.address.address), net::format_mac(c.mac));
        callbacks_.record(record_of(Severity::info, EventKind::stranger_gone, over, {it->second.spec.group, c.resource}));
        announce_burst(it->second);  // who believed it is corrected
    }
}

// ---- the start ----------------------------------------------------------------------------------------------------------------------

Result<std::vector<std::string>> sweep_addresses(std::vector<AddressKeeper::Address> const& addresses) {
    std::vector<std::string> done;
    for (auto const& a : addresses) {
        std::string const text = format_address(a.address.address);
        auto const stands = net::find_floating_address(a.address.address, a.interface);
        if (!stands) return Error{fmt::format("cannot check whether address {} of {} is present on this node: {}", text, a.resource, stands.error())};
        for (auto const& at : *stands) {
            std::string const interface = net::link_name(at.link);
            auto const removed = net::remove_address(a.address.address, at.prefix, at.link);
            if (!removed)
                return Error{fmt::format("address {}/{} of {} was left on {} by an earlier clusterd and can't be removed: {}. Run `ip address del {}/{} dev {}`",
                                         text, at.prefix, a.resource, interface, removed.error(), text, at.prefix, interface)};
            done.push_back(fmt::format("address {}/{} of {} was removed from {}, because the resource is not online on this node. An earlier clusterd left the address behind, or somebody added the address manually",
                                       text, at.prefix, a.resource, interface));
        }
    }
    return done;
}

}  // namespace clusterd
