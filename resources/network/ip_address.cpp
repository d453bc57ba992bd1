// Puts an address on an interface, watches it and takes it off. See ip_address.hpp.
#include "resources/network/ip_address.hpp"

#include "clusterd/platform/guard/client.hpp"
#include "resources/network/address_watch.hpp"
#include "config/attributes.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/net/macvlan.hpp"
#include "clusterd/platform/net/neighbours.hpp"
#include "clusterd/platform/net/routes.hpp"
#include "clusterd/platform/net/subnets.hpp"

#include <fmt/format.h>

#include <poll.h>
#include <unistd.h>
#include <algorithm>
#include <mutex>
#include <thread>
#include <utility>

namespace clusterd {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds start_patience{50};  // for an answer where nobody was asked ahead, or somebody answered: clients are waiting
// `ip address flush` repeats until the interface is empty. An address that came back at once would be removed again and again.
constexpr milliseconds before_repair{30};
constexpr milliseconds delivery_patience{500};
constexpr int asks_ahead = 3;
constexpr milliseconds between_asks{3};     // start() may be waiting already
constexpr Duration answered_within = milliseconds(10);  // of what is asked ahead: no start goes on sooner
constexpr milliseconds permit_patience{1000};  // for a permit with enough left for a lifetime
constexpr Duration asked_keeps = std::chrono::seconds(2);  // whom prepare() asked may be another one's answer by then

std::mutex macvlan_mutex;  // addresses share a macvlan: none may be removed between its creation and the adding of an address

class IpAddressDriver final : public Driver {
public:
    IpAddressDriver(ResourceSpec const& resource, DriverContext context) : name_(resource.name), context_(std::move(context)) {
        Attributes const attributes(resource.attributes);
        text_ = attributes.text("address");
        interface_ = attributes.text("interface");
        label_ = attributes.text("label");
        virtual_mac_ = net::parse_mac(attributes.text("virtual-mac"));
        has_gate_ = attributes.yes("gate", true);
        announcements_ = std::clamp(attributes.number("announce", 5), 0, 100);
        ask_neighbours_ = attributes.yes("probe-conflict", true);
        auto const permit = parse_duration(attributes.text("permit"));
        if (permit && context_.permit_end)
            lifetime_ = {.renew_every = *permit / 4, .alone = !has_gate_, .permit_end = context_.permit_end};
        if (auto prefix = parse_address_prefix(text_))
            wanted_ = *prefix;
        else
            broken_ = prefix.error();
    }

    ~IpAddressDriver() override { end_watch(); }

    DriverOutcome probe(Instant) override {
        if (!broken_.empty()) return {ResourceState::failed, broken_, false};
        auto const stands = present();
        if (!stands) return unknown(stands.error());
        if (stands->empty()) {
            end_watch();
            // The guard removes only the address.
            if (auto const removed = remove_unused_macvlan(); !removed) return unknown(removed.error());
            return {ResourceState::offline, {}, true};
        }
        auto const link = find_holder();
        if (!link) return unknown(link.error());
        if (auto const wrong = misplaced(*stands, *link); !wrong.empty()) return {ResourceState::failed, wrong, true};
        // Known to the guard in any case: an emergency stop may have forgotten it, and whoever put it there may be gone.
        [[maybe_unused]] auto const owned = own(**link);
        net::AddressOnLink const& found = stands->front();
        DriverOutcome const outcome = watch(**link, 0, has_lifetime(found), found.deprecated);
        // The permit has become too short for lifetimes, so nobody would renew the one that the address still has.
        if (outcome.state == ResourceState::online && !found.lasts && lifetime_.renew_every.count() == 0)
            if (auto const kept = net::set_lifetime(wanted_.address, wanted_.length, (*link)->index, 0, found.deprecated, options_on(**link)); !kept) return unknown(kept.error());
        return outcome;
    }

    std::string obstacle(Instant) override {
        auto const link = find_interface();
        return link && broken_.empty() ? unfit(*link) : std::string();
    }

    void announce(int times) override {
        if (watching_) watch_->announce_again(watching_, times);
    }

    // Asks, and leaves: what is answered until start() is read there. The peer's answers mean nothing: it may have had the address rightly until a
    // moment ago, and that it has it no more is the cluster's to know, not the network's.
    void prepare(Instant) override {
        ahead_.reset();
        auto const link = broken_.empty() ? find_interface() : Result<std::optional<net::Link>>(Error{broken_});
        if (!ask_neighbours_ || !link || !unfit(*link).empty() || !(*link)->resolves) return;
        auto const stands = present();
        if (!stands || !stands->empty()) return;
        auto but_from = net::local_macs();
        auto ears = net::Listener::open(**link, wanted_.address.v6);
        if (!but_from || !ears) return;
        if (context_.peer_macs)
            for (net::Mac const& mac : context_.peer_macs()) but_from->push_back(mac);
        if (virtual_mac_) but_from->push_back(*virtual_mac_);
        (*ears)->listen_for({wanted_.address}, *but_from);
        asked_at_ = boot_now();
        for (int i = 0; i < asks_ahead; ++i) {
            if (!(*ears)->ask(wanted_.address)) return;
            if (i + 1 < asks_ahead && readable((*ears)->fd(), between_asks)) break;
        }
        ahead_ = std::move(*ears);
    }

    DriverOutcome start(Instant deadline) override {
        if (!broken_.empty()) return {ResourceState::failed, broken_, false};
        if (virtual_mac_ && !has_gate_)
            return {ResourceState::failed, text_ + ": a virtual MAC address needs the address firewall; install nftables, and restart clusterd", false};
        bool const repair = watching_ != 0 && !watch_->watches(watching_);  // It was here until a moment ago, so nobody is asked.
        if (repair) std::this_thread::sleep_for(patience(before_repair, deadline));
        auto const link = find_interface();
        if (!link) return failed(link.error());
        if (auto const why = unfit(*link); !why.empty()) return {ResourceState::failed, why, false};
        auto const stands = present();
        if (!stands) return failed(stands.error());
        auto const holder = virtual_mac_ ? find_holder() : link;
        if (!holder) return failed(holder.error());
        if (auto const wrong = misplaced(*stands, *holder); !wrong.empty()) return {ResourceState::failed, wrong, true};
        if (stands->empty()) {
            if (ask_neighbours_ && !repair && !free_by_what_was_asked_ahead(**link)) {
                auto const other = net::who_else_has(wanted_.address, **link, patience(start_patience, deadline));
                if (!other) return failed(other.error());
                if (*other)
                    return failed(fmt::format("address conflict: the host with MAC address {} already uses this address on {}; remove the address from that host",
                                              net::format_mac(**other), (*link)->name));
            }
        }
        ahead_.reset();
        if (!virtual_mac_) return put_on(**link, *stands, deadline);
        std::lock_guard const lock(macvlan_mutex);
        auto const macvlan = net::ensure_macvlan(**link, *virtual_mac_, wanted_.address.v6);
        DriverOutcome const outcome = macvlan ? put_on(*macvlan, *stands, deadline) : failed(macvlan.error());
        if (outcome.state != ResourceState::online) (void)net::remove_macvlan_if_unused(**link, *virtual_mac_);
        return outcome;
    }

    // From wherever it stands: an address of the cluster may not be on this node while it is offline here.
    DriverOutcome stop(Instant) override {
        if (!broken_.empty()) return {ResourceState::offline, {}, true};  // nothing could ever be started
        end_watch();
        ahead_.reset();
        auto const stands = present();
        if (!stands) return unknown(stands.error());
        std::string errors;
        for (net::AddressOnLink const& a : *stands) {
            auto const removed = net::remove_address(wanted_.address, a.prefix, a.link);
            if (!removed) errors += fmt::format("{}{}: {}", errors.empty() ? "" : "; ", net::link_name(a.link), removed.error());
        }
        auto const left = present();
        if (!left) return unknown(left.error());
        if (!left->empty())
            return failed(fmt::format("the address could not be removed from {} ({})", net::link_name(left->front().link),
                                      errors.empty() ? "another program keeps adding the address" : errors));
        if (auto const removed = remove_unused_macvlan(); !removed) return failed(removed.error());
        // A record too many costs nothing: the sweep finds nothing to remove.
        if (owned_on_.empty()) owned_on_ = interface_.empty() && !stands->empty() ? net::link_name(stands->front().link) : interface_;
        disown();
        return {ResourceState::offline, {}, true};
    }

private:
    DriverOutcome failed(std::string const& why) const { return {ResourceState::failed, fmt::format("{}: {}", text_, why), true}; }
    DriverOutcome unknown(std::string const& why) const {
        return {ResourceState::unknown, fmt::format("{}: {}", text_, why), true};
    }

    DriverOutcome put_on(net::Link const& link, std::vector<net::AddressOnLink> const& stands, Instant deadline) {
        // Named to the guard also where it stands already: an earlier host may have died in between.
        if (auto const owned = own(link); !owned)
            return failed("cannot register the address with the main clusterd process: " + owned.error());
        bool const deprecated = stands.empty() ? has_other_source(link) : stands.front().deprecated;
        if (stands.empty()) {
            if (!wanted_.address.v6) net::keep_secondaries(link.index);  // for the guard, which may have to remove it
            std::uint32_t const lifetime = first_lifetime(deadline);
            if (lifetime == 0 && lifetime_.renew_every.count() > 0) return failed("cannot add the address, because this node's permit to run resources expires too soon; see 'clusterctl show timing'");
            if (auto const added = net::add_address(wanted_.address, wanted_.length, link.index, lifetime, deprecated, options_on(link)); !added)
                return failed(added.error());
            if (wanted_.address.v6) await_delivery(link, deadline);
        }
        return watch(link, announcements_, stands.empty() || has_lifetime(stands.front()), deprecated);
    }

    // A kernel thread adds an IPv6 address's local route later. A SYN that an announcement draws here before that would be lost.
    void await_delivery(net::Link const& link, Instant deadline) const {
        Instant const until = boot_now() + patience(delivery_patience, deadline);
        while (!net::is_delivered_here(wanted_.address, link.index) && boot_now() < until)
            std::this_thread::sleep_for(milliseconds(1));
    }

    net::AddressOptions options_on(net::Link const& link) const {
        return {label_.starts_with(':') ? link.name + label_ : label_, virtual_mac_ ? net::macvlan_route_metric : 0};
    }

    Result<std::vector<net::AddressOnLink>> present() const {
        if (!virtual_mac_) return net::find_floating_address(wanted_.address, interface_);
        auto const holder = find_holder();
        if (!holder) return holder.failure();
        return net::find_floating_address(wanted_.address, *holder ? (*holder)->name : interface_);
    }

    // The interface that the address belongs on: the macvlan of a virtual MAC address, or else the configured interface.
    Result<std::optional<net::Link>> find_holder() const {
        auto link = find_interface();
        if (!virtual_mac_ || !link || !*link) return link;
        return net::find_link(net::macvlan_name(**link, *virtual_mac_));
    }

    Result<Done> remove_unused_macvlan() const {
        if (!virtual_mac_) return Done{};
        auto const parent = find_interface();
        if (!parent) return parent.failure();
        if (!*parent) return Done{};  // its macvlans went with it
        std::lock_guard const lock(macvlan_mutex);
        return net::remove_macvlan_if_unused(**parent, *virtual_mac_);
    }

    Result<std::optional<net::Link>> find_interface() const {
        if (!interface_.empty()) return net::find_link(interface_);
        auto const local = net::list_addresses();
        if (!local) return Error{local.error()};
        return net::find_link(net::link_for_floating_address(*local, wanted_.address));
    }

    bool has_other_source(net::Link const& link) const {
        if (!wanted_.address.v6 || virtual_mac_) return false;  // the node's own connections leave through the parent
        auto const local = net::list_addresses();
        return local && net::should_be_deprecated(*local, wanted_.address, link.index);
    }

    // An interface that is found by subnet may be another one at each start.
    Result<Done> own(net::Link const& link) {
        if (owned_on_ != link.name) disown();
        owned_on_ = link.name;
        return context_.guard.own_address(name_, text_, owned_on_);
    }

    void disown() {
        if (!owned_on_.empty()) [[maybe_unused]] auto const disowned = context_.guard.disown_address(name_, text_, std::exchange(owned_on_, {}));
    }

    static bool readable(int fd, milliseconds patience) {
        pollfd p{fd, POLLIN, 0};
        return poll(&p, 1, static_cast<int>(patience.count())) == 1;
    }

    // False: nobody was asked, too long ago, or somebody answered. Then it is asked now, and everybody's answer counts.
    bool free_by_what_was_asked_ahead(net::Link const& link) {
        auto const ears = std::exchange(ahead_, nullptr);
        if (!ears || ears->link() != link || boot_now() - asked_at_ > asked_keeps) return false;
        readable(ears->fd(), milliseconds(ms_left(asked_at_ + answered_within)));
        return !ears->next();
    }

    static milliseconds patience(milliseconds most, Instant deadline) {
        return deadline == forever ? most : std::min(most, milliseconds(ms_left(deadline)));
    }

    // May be renewed? An IPv6 address that was added to last is left so: giving it a lifetime now would give one to the network's route,
    // too, which the node's own address needs.
    bool has_lifetime(net::AddressOnLink const& stands) const { return !wanted_.address.v6 || !stands.lasts; }

    // In seconds, from its first moment on; 0: none. Waits for a fresh permit where what is known of it is too short.
    std::uint32_t first_lifetime(Instant deadline) const {
        if (lifetime_.renew_every.count() == 0) return 0;
        Instant const until = boot_now() + patience(permit_patience, deadline);
        for (;;) {
            std::uint32_t const seconds = net::lifetime_for(lifetime_.permit_end() - boot_now(), lifetime_.alone);
            if (seconds > 0 || boot_now() >= until) return seconds;
            std::this_thread::sleep_for(milliseconds(5));
        }
    }

    // Why the interface can't carry it; empty: it can.
    std::string unfit(std::optional<net::Link> const& link) const {
        if (!link && interface_.empty())
            return fmt::format("{}: no interface of this node has an address in the same subnet; add such an address to an interface, or set the attribute 'interface'", text_);
        std::string const why = net::link_obstacle(link ? link->name : interface_, link.has_value(), link && link->up, link && link->carrier);
        return why.empty() ? why : fmt::format("{}: {}", text_, why);
    }

    // Where it stands but not as asked for; empty: it stands nowhere or rightly.
    std::string misplaced(std::vector<net::AddressOnLink> const& stands, std::optional<net::Link> const& link) const {
        for (net::AddressOnLink const& a : stands) {
            if (link && a.link == link->index && a.prefix == wanted_.length) continue;
            return fmt::format(
                "{}: the address is on {} as /{}, but should be on {} as /{}; remove the address manually, or take this resource offline to remove the address", text_,
                net::link_name(a.link), a.prefix, link ? link->name : virtual_mac_ ? "a macvlan of " + interface_ : interface_.empty() ? "the subnet's interface" : interface_, wanted_.length);
        }
        return {};
    }

    // Watches first and looks then: what is removed in between is seen by one of the two.
    DriverOutcome watch(net::Link const& link, int announcements, bool with_lifetime, bool deprecated) {
        if (watching_ && announcements == 0 && watch_->watches(watching_)) return {ResourceState::online, {}, true};
        end_watch();
        auto shared = net::AddressWatch::shared();
        if (!shared) return failed(shared.error());
        watch_ = *shared;
        auto const about = [text = text_](std::string const& why) { return why.empty() ? why : fmt::format("{}: {}", text, why); };
        auto lost = [changed = context_.changed, about](std::string const& why, bool restart_here) {
            changed({ResourceState::failed, about(why), restart_here, restart_here ? std::string() : about(why)});
        };
        auto blocked = [changed = context_.changed, about](std::string const& why) { changed({ResourceState::online, {}, true, about(why)}); };
        watching_ = watch_->watch({wanted_.address, wanted_.length, link, std::move(lost), announcements, context_.may_announce,
                                   with_lifetime ? lifetime_ : net::Lifetime{}, std::move(blocked), deprecated, options_on(link),
                                   virtual_mac_ ? interface_ : std::string()});
        auto const stands = present();
        if (!stands) return unknown(stands.error());
        if (!stands->empty()) return {ResourceState::online, {}, true};
        end_watch();
        return failed("the address disappeared right after it was added; check whether another program manages the interface");
    }

    void end_watch() {
        if (watching_) watch_->forget(watching_);
        watching_ = 0;
        watch_.reset();
    }

    std::string const name_;
    DriverContext const context_;
    std::string text_, interface_;  // without an interface, it is found by subnet
    std::string owned_on_;          // the interface that the guard was told
    std::string label_;
    std::optional<net::Mac> virtual_mac_;
    bool has_gate_ = true;
    int announcements_ = 0;
    bool ask_neighbours_ = true;
    net::Lifetime lifetime_;
    IpPrefix wanted_;
    std::string broken_;  // why the address can't be read; config/ has refused it before
    std::shared_ptr<net::AddressWatch> watch_;
    std::uint64_t watching_ = 0;  // 0 = not
    std::unique_ptr<net::Listener> ahead_;  // of prepare(): what was answered waits in it. Until the next start or stop
    Instant asked_at_ = long_ago;
};

}  // namespace

DriverPtr make_ip_address_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<IpAddressDriver>(resource, std::move(context));
}

}  // namespace clusterd
