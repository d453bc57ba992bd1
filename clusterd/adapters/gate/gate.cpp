// See gate.hpp.
#include "clusterd/adapters/gate/gate.hpp"

#include "clusterd/adapters/gate/in_time.hpp"
#include "clusterd/adapters/gate/netlink.hpp"
#include "clusterd/adapters/gate/nft.hpp"
#include "clusterd/adapters/gate/notice_filter.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <algorithm>
#include <atomic>
#include <cstring>
#include <ctime>
#include <fmt/format.h>
#include <linux/netfilter.h>
#include <linux/netfilter/nf_tables.h>
#include <map>
#include <net/if.h>
#include <set>

namespace clusterd {

using gate::Address;
using gate::ElementChange;
using gate::tell_in_time;

namespace {

// Times are read with boot_now(), not taken from the loop: a timeout counted from an instant that has passed would end too late.

constexpr Duration quiet_moment = std::chrono::seconds(10);
constexpr Duration first_retry = std::chrono::milliseconds(50), longest_retry = std::chrono::seconds(5);
constexpr Duration longest_installation_retry = std::chrono::seconds(30);  // The machine may never have nftables.
constexpr int slow_nft_factor = 12;

std::vector<std::string> those_that_exist(std::vector<std::string> all) {
    std::erase_if(all, [](std::string const& interface) { return if_nametoindex(interface.c_str()) == 0; });
    return all;
}

bool fits_into_a_ruleset(std::string const& interface) {
    return !interface.empty() && interface.size() <= 15 && interface.find_first_of("\"\\\n {};*") == std::string::npos;
}

std::string zone_of(std::string const& address) {
    std::size_t const percent = address.find('%');
    return percent == std::string::npos ? std::string() : address.substr(percent + 1);
}

struct GatedAddress {
    std::optional<Address> mac;
    std::string text;  // without the MAC address
};
GatedAddress split_off_mac(std::string const& text) {
    constexpr std::size_t length = 17;
    auto const mac = text.size() > length && text[length] == '@' ? net::parse_mac(text.substr(0, length)) : std::nullopt;
    if (!mac) return {std::nullopt, text};
    Address address{.mac = true};
    std::copy(mac->begin(), mac->end(), address.bytes.begin());
    return {address, text.substr(length + 1)};
}

// What the thread that renews has of its own; it may outlive the gate.
struct Renewer {
    gate::Netlink socket;
    std::string table;
    std::atomic<Duration> margin;
    std::atomic<std::int64_t> end{long_ago.ns};

    Instant tell(std::vector<ElementChange>& changes, int& error) {
        return tell_in_time([this] { return Instant{end.load()}; }, margin.load(), [&](bool open, std::uint64_t timeout_ms) {
            for (ElementChange& c : changes) c.present = open, c.timeout_ms = timeout_ms;
            error = socket.change(table, changes);
            return error == 0;
        });
    }
};

}  // namespace

struct Gate::Impl {
    Impl(Loop& the_loop, GateOptions the_options) : loop(the_loop), options(std::move(the_options)) {}

    Loop& loop;
    GateOptions options;
    State state = State::unopened;
    std::string reason;
    std::uint64_t restored = 0, batches = 0;
    bool egress = false;

    std::set<Address> cluster, allowed, finishing;
    std::set<std::pair<std::string, std::string>> link_local;  // address and interface
    std::map<Address, std::set<std::string>> allowed_zones;    // an address stays open while it is served on any interface
    std::set<std::string> with_mac, served_with_mac;           // as given to set_addresses(); `cluster` and `allowed` have their MACs, too
    Instant end = long_ago;         // of the permit
    Instant pushed_end = long_ago;  // what the kernel was told; long_ago: that nothing is allowed
    Instant pushed_at = long_ago;
    bool timer_set = false;

    gate::Netlink control, events;
    std::shared_ptr<Renewer> const renewer = std::make_shared<Renewer>();
    IoThread thread{"gate", loop};  // where it works; from the worker's start on, with the rights of its other threads
    bool renewing = false, may_have_inherited = true;
    gate::NftRun run;
    // Of the ruleset, that `run` sets up. Some kernels refuse a chain where one stood, or on an interface that isn't there; then, none.
    enum class Part : std::uint8_t { sets, main, egress, egress_anew, no_egress } part = Part::main;
    std::vector<std::string> hooked;  // interfaces that have egress chains, or are getting them
    bool hookable = true;             // false: this kernel has no egress chains
    bool outdated = false;            // `run` began with other addresses
    bool nft_is_slow = false;         // It has missed a deadline, so the runs in the background get more time.
    std::string open_error;           // Not empty from a failed open() until the tables are complete.
    std::function<void()> installed_late;
    Duration retry = first_retry;
    int in_a_row = 0;  // restorations without a quiet moment between
    Instant restored_at = long_ago;
    Loop::HandlePtr event_watch, run_watch, run_deadline, renew_timer, retry_timer;

    void tell(std::string const& message) const {
        if (options.notify) options.notify(message);
    }
    // A handle must not be destroyed within its own callback.
    void retire(Loop::HandlePtr& handle) {
        if (handle) loop.post([kept = std::shared_ptr<Loop::Handle>(std::move(handle))]() {});
    }
    bool usable() const { return state == State::active || state == State::restoring; }

    gate::RulesetInput ruleset_input() const {
        gate::RulesetInput input{options.table, {}, {}, hooked, link_local};
        for (auto const& address : cluster) {
            if (address.mac) input.macs.push_back(fmt::format("0x{:02x}", fmt::join(address.bytes.begin(), address.bytes.begin() + 6, "")));
            else (address.v6 ? input.v6 : input.v4).push_back(to_text(address));
        }
        return input;
    }

    // ---- elements

    // The same change in each of our tables that knows such addresses.
    void add_change(std::vector<ElementChange>& changes, char const* set, Address const& address, bool present, std::uint64_t timeout_ms) const {
        if (address.mac) {
            if (egress) changes.push_back({NFPROTO_NETDEV, std::string(set) + "mac", address, present, timeout_ms});
            return;
        }
        std::string const name = std::string(set) + (address.v6 ? "6" : "4");
        changes.push_back({NFPROTO_INET, name, address, present, timeout_ms});
        if (!address.v6) changes.push_back({NFPROTO_ARP, name, address, present, timeout_ms});
        if (egress) changes.push_back({NFPROTO_NETDEV, name, address, present, timeout_ms});
    }

    static bool concerns_arp(ElementChange const& change) { return change.family != NFPROTO_INET && !change.address.v6; }

    std::vector<ElementChange> open_elements(bool present, std::uint64_t timeout_ms) const {
        std::vector<ElementChange> changes;
        for (auto const& address : finishing)
            if (!allowed.contains(address)) add_change(changes, "allowed", address, present, timeout_ms);
        std::erase_if(changes, concerns_arp);
        for (auto const& address : allowed) add_change(changes, "allowed", address, present, timeout_ms);
        return changes;
    }

    // Removes those of the elements that should not be open.
    void close_unwanted(std::vector<ElementChange> elements) {
        std::erase_if(elements, [this](ElementChange const& element) {
            bool const exists = cluster.contains(element.address) && (egress || element.family != NFPROTO_NETDEV);
            return !exists || allowed.contains(element.address) || (finishing.contains(element.address) && !concerns_arp(element));
        });
        for (ElementChange& element : elements) element.present = false;
        if (!elements.empty()) send(elements);
    }

    void close_unwanted(Address const& address) {
        std::vector<ElementChange> elements;
        add_change(elements, "allowed", address, false, 0);
        if (usable()) close_unwanted(std::move(elements));
    }

    void send(std::vector<ElementChange> const& changes) {
        int error = control.change(options.table, changes);
        if (error != 0 && egress && state == State::restoring) {  // the part for egress isn't there yet, or never: the others must not wait for it
            auto rest = changes;
            std::erase_if(rest, [](ElementChange const& c) { return c.family == NFPROTO_NETDEV; });
            error = control.change(options.table, rest);
        }
        ++batches;
        after(error);
    }

    void after(int error) {
        if (error == 0 || state == State::restoring) return;  // while nft runs, the sets may be missing
        reason = fmt::format("cannot update the nftables sets of the address firewall: {}", std::strerror(error));
        if (!stands()) {
            restore();
        } else {
            tell(reason);
            retry_later();
        }
    }

    // Tells the kernel until when the allowed addresses may be heard, and waits for it.
    void push() {
        if (!usable()) return;
        pushed_at = boot_now();
        pushed_end = tell_in_time([this] { return end; }, options.margin, [this](bool open, std::uint64_t timeout_ms) {
            auto const changes = open_elements(open, timeout_ms);
            if (!changes.empty()) send(changes);
            return true;
        });
    }

    // Longer than the kernel knows: nobody here waits for it.
    void renew() {
        if (renewing) return;  // it reads the newest end
        if (state != State::active) return push();
        auto changes = open_elements(true, 0);
        if (changes.empty()) return;
        renewing = true;
        pushed_at = boot_now();
        thread.run([this, to = renewer, back = thread.back(), changes]() mutable {
            int error = 0;
            Instant const told = to->tell(changes, error);
            back->post([this, told, error, those = std::move(changes)]() mutable { renewed(told, error, std::move(those)); });
        });
    }

    void renewed(Instant told, int error, std::vector<ElementChange> those) {
        renewing = false;
        ++batches;
        if (error != 0) return after(error);
        close_unwanted(std::move(those));  // They may have been closed meanwhile.
        bool const earlier = end < told;
        pushed_end = told == long_ago ? told : std::max(pushed_end, told);
        bool const later = told == long_ago && end - options.margin > boot_now();  // renewed just then
        if (earlier || later) push();
    }

    void permit(Instant new_end) {
        end = new_end;
        renewer->end = end.ns;
        if (!usable() || (allowed.empty() && finishing.empty())) return;  // what is allowed next is told with it
        Instant const now = boot_now();
        if (end - options.margin <= now) {
            if (pushed_end != long_ago) push();
            return;
        }
        bool const due = now - pushed_at >= options.renew_every || pushed_end - now <= options.renew_every;
        if (end < pushed_end || (end > pushed_end && due)) {
            renew_timer.reset();
            timer_set = false;
            if (end > pushed_end && pushed_end != long_ago) renew();
            else push();
        } else if (end > pushed_end && !timer_set) {
            timer_set = true;
            // The next heartbeat's permit is as good an occasion, and wakes nobody up by itself: the timer is for when none comes.
            renew_timer = loop.at(pushed_at + options.renew_every * 5 / 4, [this] {
                timer_set = false;
                if (end > pushed_end) renew();
            });
        }
    }

    // ---- the tables

    // With the egress chains that are wanted: then they are there.
    bool all_stands() {
        egress = !options.interfaces.empty();
        bool const all = stands();
        egress = egress && all;
        return all;
    }

    bool stands() {
        auto const count4 = static_cast<int>(std::count_if(cluster.begin(), cluster.end(), [](Address const& a) { return !a.v6 && !a.mac; }));
        auto const count6 = static_cast<int>(std::count_if(cluster.begin(), cluster.end(), [](Address const& a) { return a.v6; }));
        if (control.rules(NFPROTO_INET, options.table) != gate::main_inet_rules + (link_local.empty() ? 0 : gate::link_local_inet_rules)) return false;
        if (control.rules(NFPROTO_ARP, options.table) != gate::main_arp_rules) return false;
        if (control.elements(NFPROTO_INET, options.table, "cluster4") != count4) return false;
        if (control.elements(NFPROTO_INET, options.table, "cluster6") != count6) return false;
        if (control.elements(NFPROTO_ARP, options.table, "cluster4") != count4) return false;
        int const macs = static_cast<int>(cluster.size()) - count4 - count6;
        if (egress && macs > 0 && control.elements(NFPROTO_NETDEV, options.table, "clustermac") != macs) return false;
        int const wanted = (gate::egress_rules_per_interface + (macs > 0 ? gate::mac_rules_per_interface : 0)) * static_cast<int>(hooked.size());
        return !egress || control.rules(NFPROTO_NETDEV, options.table) == wanted;
    }

    void restore() {
        if (state != State::active) return;
        ++restored;
        finishing.clear();
        Instant const now = boot_now();
        in_a_row = now - restored_at < quiet_moment ? in_a_row + 1 : 1;
        restored_at = now;
        reason = "another program removed its nftables rules";
        state = State::restoring;
        tell(fmt::format("another program removed the nftables rules that block cluster addresses (table {}). The rules are being restored (occurrence {}). "
                         "Check whether something runs `nft flush ruleset`, as Debian's nftables.service does at each reload",
                         options.table, restored));
        if (in_a_row <= 5)
            start_run(Part::sets);
        else
            retry_later();  // a war with someone: let the loop breathe
    }

    std::string ruleset(Part of) const {
        switch (of) {
        case Part::sets: return gate::sets_ruleset(ruleset_input(), egress);
        case Part::main: return gate::only_if_tables_exist(options.table) + gate::main_ruleset(ruleset_input());
        case Part::no_egress: return gate::removal(options.table, {"netdev"});
        case Part::egress:
        case Part::egress_anew: break;
        }
        return gate::only_if_tables_exist(options.table) + gate::egress_ruleset(ruleset_input(), of == Part::egress_anew);
    }

    void start_run(Part next) {
        if (next == Part::egress) hooked = options.interfaces;
        if (next == Part::egress_anew) hooked = those_that_exist(options.interfaces);
        if (next == Part::egress_anew && hooked.size() < options.interfaces.size()) tell("address announcements (ARP and IPv6 neighbour advertisements) are not filtered on interfaces that do not exist yet");
        if (next == Part::egress_anew && hooked.empty()) next = Part::no_egress;
        if (next == Part::no_egress) hooked.clear();
        part = next;
        outdated = false;
        auto started = run.start(options.nft, ruleset(next));
        if (!started) return failed(started.error());
        run_watch = loop.on_readable(run.pidfd(), [this] { run_ended(); });
        run_deadline = loop.at(boot_now() + options.nft_deadline * (nft_is_slow ? slow_nft_factor : 1), [this] { run_ended(); });
    }

    // Sets, then their elements, then the rules: at no moment is anything closed that may be open. The elements never come from nft:
    // one that was frozen would set them up with a time that has passed.
    void run_ended() {
        if (!run.running()) return;
        retire(run_watch);
        retire(run_deadline);
        bool const in_time = run.wait(Duration{0});
        nft_is_slow = nft_is_slow || !in_time;
        auto const result = run.finish();
        if (result && state == State::unavailable) state = State::restoring;
        push();  // also where it failed: what stood before stands, and stops what isn't renewed
        if (!result && part != Part::sets && control.rules(NFPROTO_INET, options.table) < 0) {  // They were removed again meanwhile.
            state = State::active;
            return restore();
        }
        if (!result && in_time && (part == Part::egress || part == Part::egress_anew)) {
            if (part == Part::egress) return start_run(Part::egress_anew);
            tell("the kernel cannot filter address announcements (ARP and IPv6 neighbour advertisements): " + result.error());
            hookable = false;
            return start_run(Part::no_egress);
        }
        if (!result) return failed(result.error());
        if (part == Part::no_egress) egress = false;
        if (outdated) return start_run(Part::sets);
        if (part == Part::sets) return start_run(Part::main);
        if (part == Part::main && egress) return start_run(Part::egress);
        (void)events.notices([](gate::Netlink::Notice const&) {});  // our own doing; what stands is looked at now
        state = State::active;
        retry = first_retry;
        reason.clear();
        if (!stands()) return restore();
        nft_is_slow = false;
        if (!std::exchange(open_error, {}).empty() && installed_late) installed_late();
    }

    // A killed nft may have installed its rules. They would block this node's addresses unless their elements are renewed.
    void install_later() {
        state = control.rules(NFPROTO_INET, options.table) > 0 ? State::restoring : State::unavailable;
        retire(retry_timer);
        retry_timer = loop.at(boot_now() + retry, [this] {
            egress = hookable && !options.interfaces.empty();
            if (!run.running()) start_run(Part::sets);
        });
        retry = std::min(retry * 2, longest_installation_retry);
    }

    void failed(std::string const& why) {
        if (!open_error.empty()) return install_later();
        reason = why;
        tell(fmt::format("cannot restore the nftables rules that block cluster addresses: {}. Retrying in {} ms", why, to_ms(retry)));
        retry_later();
    }

    void retry_later() {
        state = State::restoring;
        retire(retry_timer);
        retry_timer = loop.at(boot_now() + retry, [this] {
            if (state == State::restoring && !run.running()) start_run(Part::sets);
        });
        retry = std::min(retry * 2, longest_retry);
    }

    void noticed() {
        bool touched = false;
        bool const complete = events.notices([&](gate::Netlink::Notice const& notice) {
            if (notice.table != options.table) return;
            switch (notice.type) {
                case NFT_MSG_DELTABLE: case NFT_MSG_DELCHAIN: case NFT_MSG_DELRULE: case NFT_MSG_DELSET: case NFT_MSG_NEWRULE:
                    touched = true;
                    break;
                case NFT_MSG_NEWSETELEM: case NFT_MSG_DELSETELEM:
                    touched = touched || notice.set.starts_with("cluster");
                    break;
                default: break;
            }
        });
        if (complete && !touched) return;
        if (state == State::restoring) {
            push();  // nft's transaction is in: open what may be open without waiting for its exit
        } else if (state == State::active) {
            if (!stands()) restore();
        }
    }

    // ---- opening

    Result<Done> run_now(std::string const& ruleset) {
        gate::NftRun once;
        if (auto started = once.start(options.nft, ruleset); !started) return started;
        nft_is_slow = !once.wait(options.nft_deadline);
        return once.finish();
    }

    Result<Done> unavailable(std::string const& why) {
        state = State::unavailable;
        reason = fmt::format("no address firewall (nftables): {}. Run clusterd as root (CAP_NET_ADMIN) on a kernel with nftables. Without the address firewall, "
                             "the permit to run resources must last at least 3 s", why);
        return Error{reason};
    }

    // A dead worker's: of use at once, since its permit doesn't wait for nft. They may be of an older version of ours, so they are put
    // right all the same, in the background.
    Result<Done> open_what_stands() {
        reason.clear();
        event_watch = loop.on_readable(events.fd(), [this] { noticed(); });
        state = State::restoring;
        push();
        start_run(Part::main);
        return Done{};
    }

    Result<Done> open_in_background(std::string const& why) {
        open_error = nft_is_slow ? "no address firewall (nftables): " + why : unavailable(why).error();
        event_watch = loop.on_readable(events.fd(), [this] { noticed(); });
        install_later();
        return Error{open_error};
    }

    Result<Done> open() {
        if (!open_error.empty()) return Error{open_error};
        if (usable()) return Done{};
        if (options.table.empty() || options.table.size() > 60 ||
            options.table.find_first_not_of("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") != std::string::npos)
            return unavailable(fmt::format("table name \"{}\" may contain only letters, digits and _", options.table));
        for (auto const& interface : options.interfaces)
            if (!fits_into_a_ruleset(interface))
                return unavailable(fmt::format("\"{}\" is not a valid interface name", interface));
        // The listener first: what happens to the tables from their first moment on is seen.
        if (auto opened = events.open(true); !opened) return unavailable(opened.error());
        for (gate::Netlink* const socket : {&control, &renewer->socket})
            if (auto opened = socket->open(false); !opened) return unavailable(opened.error());
        gate::ignore_notices_caused_by(renewer->socket, events);  // It changes only elements that noticed() ignores.
        renewer->table = options.table;
        renewer->margin = options.margin;
        hooked = options.interfaces;
        if (all_stands()) return open_what_stands();
        if (auto done = run_now(main_ruleset(ruleset_input())); !done) {
            // Tables of another version of ours may stand in the way: then a clean start.
            auto const again = run_now(gate::removal(options.table, {"inet", "arp"}) + main_ruleset(ruleset_input()));
            if (!again) return open_in_background(done.error());
        }
        state = State::active;
        reason.clear();
        if (!options.interfaces.empty()) {
            auto done = run_now(gate::egress_ruleset(ruleset_input(), false));  // a dead worker's elements go on
            if (!done && nft_is_slow) {
                egress = true;
                return open_what_stands();
            }
            if (!done) hooked = those_that_exist(options.interfaces);
            if (!done && !hooked.empty()) done = run_now(gate::egress_ruleset(ruleset_input(), true));
            egress = static_cast<bool>(done);
            if (!done) {
                (void)run_now(gate::removal(options.table, {"netdev"}));
                hookable = hooked.empty();  // else it was refused where they are
                hooked.clear();
                tell("the kernel cannot filter address announcements, so only clusterd itself stops the announcements when the permit to run resources expires: " + done.error());
            }
        }
        event_watch = loop.on_readable(events.fd(), [this] { noticed(); });
        if (!stands()) restore();
        push();
        return Done{};
    }

    // ---- which addresses

    // None is taken off again: a chain on an interface without cluster addresses lets everything through.
    void add_interfaces(std::vector<std::string> const& interfaces) {
        auto const before = options.interfaces.size();
        for (auto const& interface : interfaces)
            if (fits_into_a_ruleset(interface) && std::find(options.interfaces.begin(), options.interfaces.end(), interface) == options.interfaces.end()) options.interfaces.push_back(interface);
        if (options.interfaces.size() == before || !usable()) return;
        egress = true;
        if (state == State::restoring) return;  // what runs, or will, ends with a look at all that is wanted
        state = State::restoring;
        start_run(Part::sets);
    }


    Result<Done> set_addresses(std::vector<std::string> const& addresses) {
        std::set<Address> wanted;
        decltype(link_local) zones;
        std::set<std::string> now_with_mac;
        for (auto const& given : addresses) {
            auto const [mac, text] = split_off_mac(given);
            if (mac) wanted.insert(*mac);
            if (mac) now_with_mac.insert(given);
            auto const address = gate::parse_address(text);
            if (!address) return Error{fmt::format("\"{}\" is not an IPv4 or IPv6 address", text)};
            wanted.insert(*address);
            if (fits_into_a_ruleset(zone_of(text))) zones.emplace(to_text(*address), zone_of(text));
        }
        std::vector<ElementChange> changes;
        for (auto const& address : wanted)
            if (!cluster.contains(address)) add_change(changes, "cluster", address, true, 0);
        for (auto const& address : cluster) {
            if (wanted.contains(address)) continue;
            add_change(changes, "cluster", address, false, 0);
            allowed_zones.erase(address);
            if (allowed.erase(address) + finishing.erase(address) != 0) add_change(changes, "allowed", address, false, 0);
        }
        cluster = std::move(wanted);
        outdated = outdated || run.running();  // its late commit would put the ones before in their place
        if (usable() && !changes.empty()) send(changes);
        bool const other_mac_rules = std::exchange(with_mac, now_with_mac).empty() != now_with_mac.empty();
        std::erase_if(served_with_mac, [this](std::string const& given) { return !with_mac.contains(given); });
        if ((std::exchange(link_local, zones) != zones || other_mac_rules) && state == State::active) {
            state = State::restoring;
            start_run(Part::sets);
        }
        return Done{};
    }

    // An address is online on an interface that wasn't there when the chains were made.
    void hook_what_has_come() {
        if (state != State::active || !hookable || hooked.size() >= options.interfaces.size() || those_that_exist(options.interfaces).size() <= hooked.size()) return;
        egress = true;
        state = State::restoring;
        start_run(Part::sets);
    }

    // The caller's push() opens the MAC address together with the IP address.
    void change_allowed_mac(Address const& mac, std::string const& given, bool present) {
        if (present && with_mac.contains(given)) {
            served_with_mac.insert(given);
            allowed.insert(mac);
            return;
        }
        served_with_mac.erase(given);
        bool const in_use = std::any_of(served_with_mac.begin(), served_with_mac.end(), [&](auto const& other) { return split_off_mac(other).mac == mac; });
        if (in_use || !allowed.erase(mac) || !usable()) return;
        std::vector<ElementChange> changes;
        add_change(changes, "allowed", mac, false, 0);
        if (!changes.empty()) send(changes);
    }

    Result<Done> change_allowed(std::string const& given, bool present) {
        GatedAddress const split = split_off_mac(given);
        std::string const& text = split.text;
        if (split.mac) change_allowed_mac(*split.mac, given, present);
        auto const address = gate::parse_address(text);
        if (!address) return Error{fmt::format("\"{}\" is not an IPv4 or IPv6 address", text)};
        if (present) {
            if (!cluster.contains(*address)) return Error{fmt::format("{} is not one of the cluster's addresses", text)};
            allowed.insert(*address);
            allowed_zones[*address].insert(zone_of(text));
            push();
            hook_what_has_come();
            return Done{};
        }
        // A zone that is no longer configured does not keep the address open.
        std::erase_if(allowed_zones[*address], [&](std::string const& zone) { return zone == zone_of(text) || !link_local.contains({to_text(*address), zone}); });
        if (allowed_zones[*address].empty() && allowed.erase(*address)) close_unwanted(*address);
        return Done{};
    }

    void set_finishing(std::string const& text, bool wanted) {
        auto const address = gate::parse_address(text);
        if (address && wanted && allowed.contains(*address)) finishing.insert(*address);
        if (address && !wanted && finishing.erase(*address) != 0) close_unwanted(*address);
    }

    void disallow_all() {
        allowed.merge(std::exchange(finishing, {}));
        std::vector<ElementChange> changes;
        for (auto const& address : usable() && std::exchange(may_have_inherited, false) ? cluster : allowed) add_change(changes, "allowed", address, false, 0);
        allowed.clear();
        allowed_zones.clear();
        served_with_mac.clear();
        if (usable() && !changes.empty()) send(changes);
    }
};

Gate::Gate(Loop& loop, GateOptions options) : impl_(std::make_unique<Impl>(loop, std::move(options))) {}
Gate::~Gate() {
    if (impl_->run.running()) (void)impl_->run.finish();  // before the tables go: it would make them anew
    if (impl_->options.remove_on_close && impl_->usable()) (void)impl_->run_now(gate::removal(impl_->options.table, {"inet", "arp"}) + (impl_->egress ? gate::removal(impl_->options.table, {"netdev"}) : ""));
}

Result<Done> Gate::open() { return impl_->open(); }
void Gate::on_late_installation(std::function<void()> installed) { impl_->installed_late = std::move(installed); }
void Gate::add_interfaces(std::vector<std::string> const& interfaces) { impl_->add_interfaces(interfaces); }
Result<Done> Gate::set_addresses(std::vector<std::string> const& addresses) { return impl_->set_addresses(addresses); }
Result<Done> Gate::allow(std::string const& address) { return impl_->change_allowed(address, true); }
Result<Done> Gate::disallow(std::string const& address) { return impl_->change_allowed(address, false); }
void Gate::disallow_all() { impl_->disallow_all(); }
void Gate::set_finishing(std::string const& address, bool finishing) { impl_->set_finishing(address, finishing); }
void Gate::permit(Instant end) { impl_->permit(end); }
void Gate::set_renewal_interval(Duration interval) { impl_->options.renew_every = interval; }
void Gate::set_margin(Duration margin) { impl_->renewer->margin = impl_->options.margin = margin; }
Gate::State Gate::state() const { return impl_->open_error.empty() ? impl_->state : State::unavailable; }
std::string const& Gate::reason() const { return impl_->open_error.empty() ? impl_->reason : impl_->open_error; }
std::uint64_t Gate::times_restored() const { return impl_->restored; }
std::uint64_t Gate::renewals() const { return impl_->batches; }
bool Gate::announcements_gated() const { return impl_->egress; }

}  // namespace clusterd
