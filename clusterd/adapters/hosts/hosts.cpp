// Which resource lives in which agent host, and what their answers mean to the core. See hosts.hpp.
#include "clusterd/adapters/hosts/hosts.hpp"

#include "clusterd/adapters/hosts/resource_context.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/change.hpp"

#include "clusterd/adapters/hosts/connection.hpp"
#include "clusterd/adapters/hosts/lack_of_space.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/reservation_key.hpp"
#include "config/types.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <optional>
#include <set>
#include <unordered_map>
#include <utility>

namespace clusterd {

using hosts::Connection;
using hosts::InFlight;

namespace {

constexpr Duration own_probe_timeout = std::chrono::seconds(30);
constexpr Duration announcing = std::chrono::seconds(30);  // so long after a start a host may still announce addresses
constexpr Duration announcing_again = std::chrono::seconds(3);
constexpr Duration worth_another_host = std::chrono::seconds(2);
// Lifetimes are whole seconds, and end up to 250 ms late: with a shorter permit they would be no second line behind the gate.
constexpr Duration least_permit_for_lifetimes = std::chrono::milliseconds(1500);
// So many resources are described to their hosts in one turn of the loop, which also has heartbeats to send.
constexpr std::size_t resources_per_turn = 500;

constexpr char const* alerts_host = "alerts";
constexpr char const* hooks_host = "hooks";
constexpr char const* group_checks_host = "group-checks";

std::string drivers_host(ResourceSpec const& r) {
    return r.isolate ? "r-" + r.name : "drivers";
}
std::string checks_host(ResourceSpec const& r) {
    return r.isolate ? "r-" + r.name : "checks";
}

// Its stop is asked of somebody who goes on whatever becomes of the host, and leaves no program of its own behind: it may be asked for twice.
bool may_be_stopped_again(ResourceSpec const& r) { return descriptor_of(r).may_repeat_stop != nullptr && descriptor_of(r).may_repeat_stop(r); }

// For each process that is ready once a port answers: the addresses of its group, on which the server may listen.
std::map<std::string, std::string> addresses_for_ready(Spec const& spec) {
    std::map<std::string, std::string> by_process;
    for (GroupSpec const& g : spec.groups) {
        std::string addresses;
        for (ResourceSpec const& r : g.resources)
            if (auto const it = r.attributes.find("address"); descriptor_of(r).traits.floating_address && it != r.attributes.end())
                addresses += (addresses.empty() ? "" : " ") + without_prefix_lengths(it->second);
        if (addresses.empty()) continue;
        for (ResourceSpec const& r : g.resources)
            if (auto const it = r.attributes.find("ready"); descriptor_of(r).awaits_port && it != r.attributes.end())
                if (auto const ready = parse_ready(it->second); ready && ready->port != 0) by_process[r.name] = addresses;
    }
    return by_process;
}

event::ResourceChanged changed(std::string resource, std::uint64_t action, host::State const& s) {
    return {std::move(resource), action, s.state, s.message, s.restart_here, s.obstacle, s.intervention, names_lack_of_space(s.message), s.needs_repair};
}

}  // namespace

struct Hosts::Impl : std::enable_shared_from_this<Hosts::Impl> {
    Loop& loop;
    GuardClient& guard;
    std::function<void(Event)> deliver;
    // Unique over workers: boot time in nanoseconds. An answer to a worker before us finds no ticket here.
    std::uint64_t const session;
    std::uint64_t last_ticket;
    std::shared_ptr<Spec const> configuration;  // holds what `resources` points at
    struct Resource {
        ResourceSpec const* spec = nullptr;
        std::optional<host::State> known;  // as last told by its driver
        bool checked = false;
        std::unique_ptr<CopyView> view;  // as last shown to its driver
        // What its hosts have not been sent yet. catch_up() sends it, at the latest before any other message about the resource.
        bool drivers_untold = false, checks_untold = false, probe_owed = false;
    };
    using Resources = std::unordered_map<std::string, Resource>;
    Resources resources;
    Resources::iterator next_to_catch_up = resources.end();  // Only configure() invalidates it, and then starts again.
    bool catch_up_posted = false;
    std::vector<Resource const*> by_permit;  // those whose hosts may need the permit all the time
    std::map<std::string, std::unique_ptr<Connection>> connections;
    Instant permit_end = long_ago;
    Duration permit_length{0};
    bool permit_length_is_given = false;  // by use_permit_length()
    bool gate = true;
    Instant told_at = long_ago;  // the permit, to hosts that need it all the time

    bool lifetimes() const { return permit_length >= least_permit_for_lifetimes; }

    NodeIndex self = NodeIndex::a;
    Incarnation incarnation = 0;
    bool resumed = true;
    ReservationKey reservation_key = 0;
    std::string node, peer;
    std::map<std::string, std::string> ready_addresses;  // addresses_for_ready()
    std::set<std::string> provided;                      // commands_with_provided_files()
    std::map<std::string, std::string> unit_rules;       // rules_of_units()
    host::PeerMacs peer_macs;

    static bool reserves(ResourceSpec const& r) {
        auto const it = r.traits.reservable ? r.attributes.find("protection") : r.attributes.end();
        return it != r.attributes.end() && it->second == "reservation";
    }

    // An ip-address driver is told how long permits last where its address is to have a lifetime (resources/network/ip_address.hpp), that of a reserved disk in
    // whose name (resources/storage/disk.cpp). Drivers and checks get the interface of this node only.
    host::Configure told(ResourceSpec r) const {
        if (reserves(r)) {
            r.attributes["key"] = fmt::format("{:016x}", reservation_key);
            r.attributes["peer"] = peer;
        }
        if (r.traits.replicated) {
            auto const link = static_cast<std::size_t>(Attributes(r.attributes).number("link", 1) - 1);
            for (auto const& [name, index] : {std::pair("own-address", self), std::pair("peer-address", other(self))}) {
                auto const& links = configuration->nodes[at(index)].links;
                if (link < links.size()) r.attributes[name] = links[link].address;
            }
            r.attributes["node"] = node;
            r.attributes["peer"] = peer;
        }
        for (Attribute const& row : descriptor_of(r).attributes)
            if (row.on_change == OnChange::skip_driver && r.attributes.contains(std::string(row.name))) r.attributes.erase(std::string(row.name));
        if (descriptor_of(r).needs_node_name) r.attributes["node"] = node;
        if (descriptor_of(r).traits.floating_address && lifetimes()) {
            r.attributes["permit"] = format_duration(permit_length);
            if (!gate) r.attributes["gate"] = "no";
        }
        if (auto const it = ready_addresses.find(r.name); it != ready_addresses.end()) r.attributes["group-addresses"] = it->second;
        if (provided.contains(r.name)) r.attributes["files-provided"] = "yes";
        if (auto const it = unit_rules.find(r.name); it != unit_rules.end()) {
            r.attributes["unit-rules"] = it->second;
            for (HealthSpec& check : r.health)
                if (check.attributes.contains("patience")) check.attributes["unit-rules"] = it->second;
        }
        for (HealthSpec& check : r.health) check.attributes["tells-activity"] = "yes";
        choose_values_of_node(r, node);
        for (HealthSpec& check : r.health)  // the message has no field for it (clusterd/programs/agent/checks.cpp)
            if (descriptor_of(check).agent_reads_start_period) check.attributes["start-period"] = format_duration(check.start_period);
        return {std::move(r)};
    }

    void tell_addresses_again() {
        for (auto const& [name, r] : resources) {
            if (!descriptor_of(*r.spec).traits.floating_address) continue;
            auto& c = connection(drivers_host(*r.spec));
            c.send(told(*r.spec));
            probe_again(c, name, r);
        }
    }

    Impl(Loop& l, GuardClient& g, std::function<void(Event)> d)
        : loop(l), guard(g), deliver(std::move(d)), session(static_cast<std::uint64_t>(l.now().mono.ns)), last_ticket(session) {}

    void tell_later(Event event) {
        loop.post([self = weak_from_this(), event = std::move(event)] {
            if (auto const impl = self.lock()) impl->deliver(event);
        });
    }

    Connection& connection(std::string const& name) {
        auto& c = connections[name];
        if (!c) {
            c = std::make_unique<Connection>(
                name, loop, guard, session,
                Connection::Callbacks{
                    [this](Connection& to) { connected(to); }, [this](Connection& from, host::Message& m) { received(from, m); },
                    [this](Connection& in, InFlight const& a, std::string const& why) { abandoned(in, a, why); },
                    [this, name](std::vector<std::string> const& in, std::string const& why) { left_hanging(name, in, why); }});
        }
        return *c;
    }

    // A host just met knows nothing, or what a worker before us told it.
    void connected(Connection& c) {
        if (c.name() == alerts_host)
            for (auto const& [ticket, alert] : alerts) c.send(alert);
        if (c.name() == hooks_host) send_hooks(c);
        if (c.name() == group_checks_host)
            for (auto const& [group, holder] : group_checks) start_group_checks(c, holder);
        for (auto& [name, r] : resources) {
            if (drivers_host(*r.spec) == c.name()) {
                r.drivers_untold = true;
                r.probe_owed = r.known.has_value();
            } else if (checks_host(*r.spec) == c.name() && !r.spec->health.empty()) {
                r.checks_untold = true;
            }
            if (c.busy_with(name)) catch_up(r);  // The connection sends the waiting actions next.
        }
        begin_catching_up();
        c.send(host::Permit{permit_end});
        if (!peer_macs.macs.empty()) c.send(peer_macs);
    }

    // A host that is not connected needs nothing yet, because connected() marks its resources again.
    void catch_up(Resource& r) {
        ResourceSpec const& spec = *r.spec;
        if (std::exchange(r.drivers_untold, false)) {
            bool const probes = std::exchange(r.probe_owed, false);
            if (Connection& c = connection(drivers_host(spec)); c.connected()) {
                c.send(told(spec));
                if (spec.isolate && !spec.health.empty()) c.send(host::Checks{spec.name, r.checked});
                if (r.view) c.send(host::CopyViewed{spec.name, *r.view});
                if (probes) probe_again(c, spec.name, r);
            }
        }
        if (!std::exchange(r.checks_untold, false)) return;
        if (Connection& c = connection(checks_host(spec)); c.connected()) {
            c.send(told(spec));
            c.send(host::Checks{spec.name, r.checked});
        }
    }

    void begin_catching_up() {
        next_to_catch_up = resources.begin();
        continue_catching_up();
    }

    void continue_catching_up() {
        for (std::size_t done = 0; next_to_catch_up != resources.end() && done < resources_per_turn; ++next_to_catch_up) {
            Resource& r = next_to_catch_up->second;
            if (!r.drivers_untold && !r.checks_untold) continue;
            catch_up(r);
            ++done;
        }
        if (next_to_catch_up == resources.end() || std::exchange(catch_up_posted, true)) return;
        loop.post([self = weak_from_this()] {
            auto const impl = self.lock();
            if (!impl) return;
            impl->catch_up_posted = false;
            impl->continue_catching_up();
        });
    }

    // Finds a resource about which a message is to be sent.
    Resources::iterator find_and_catch_up(std::string const& name) {
        auto const it = resources.find(name);
        if (it != resources.end()) catch_up(it->second);
        return it;
    }

    std::map<std::string, ResourceSpec> group_checks;  // by group
    void start_group_checks(Connection& c, ResourceSpec const& holder) {
        c.send(told(holder));
        c.send(host::Checks{holder.name, true});
    }
    void configure_group_checks(Spec const& spec) {
        auto before = std::exchange(group_checks, {});
        for (GroupSpec const& g : spec.groups) {
            if (!g.hooks.empty()) needed.insert(hooks_host);
            if (g.checks.empty()) continue;
            ResourceSpec& holder = group_checks[g.name];
            holder.name = g.name;
            holder.type = "group";
            for (GroupCheckSpec const& check : g.checks) holder.health.push_back(check.health);
            needed.insert(group_checks_host);
            if (auto const old = before.extract(g.name); !old || old.mapped() != holder) start_group_checks(connection(group_checks_host), holder);
        }
        for (auto const& [group, holder] : before) forget(group, group_checks_host);
    }

    std::map<std::uint64_t, host::Hook> unsent_hooks;
    std::set<std::uint64_t> running_hooks;
    std::function<void(HookResult const&)> hook_ended;
    // To a host that has just started. What ran in the host before it has ended without an answer.
    void send_hooks(Connection& c) {
        for (std::uint64_t const ticket : std::exchange(running_hooks, {}))
            loop.post([self = weak_from_this(), ticket] {
                if (auto const impl = self.lock()) impl->hook_ended({ticket, "the hook was interrupted, because its cluster-agent process was killed", true});
            });
        for (auto const& [ticket, hook] : std::exchange(unsent_hooks, {})) running_hooks.insert(ticket), c.send(hook);
    }

    // A new host watches nothing until it has probed. What is unknown the core finds out itself.
    void probe_again(Connection& c, std::string const& name, Resource const& r) {
        if (!r.known || r.known->state == ResourceState::unknown) return;
        bool const watched_offline = descriptor_of(*r.spec).names_unit || r.spec->traits.replicated;  // a unit, or a replica
        if (r.known->state == ResourceState::offline && !watched_offline) return;
        if (hanging.contains(name)) return;
        if (c.busy_with(name) && !r.spec->traits.replicated) return;  // that will tell, unless it is a copy call
        c.ask(++last_ticket, {name, ActionKind::probe, 0, own_probe_timeout, {}, false});
    }

    void received(Connection& c, host::Message& message) {
        if (auto* done = std::get_if<host::ActionDone>(&message))
            action_done(c, *done);
        else if (auto* busy = std::get_if<host::Busy>(&message))
            c.awaits(busy->ticket, {busy->resource, busy->kind, 0, busy->left, {}, true});
        else if (auto* seen = std::get_if<host::Changed>(&message))
            noticed(seen->resource, std::move(seen->outcome));
        else if (auto* lacks = std::get_if<host::Looked>(&message)) {
            if (looked) looked(lacks->resource, std::move(lacks->found));
        } else if (auto* found = std::get_if<host::Stray>(&message)) {
            if (stray) stray(found->resource, found->message);
        } else if (auto* copy = std::get_if<host::CopySeen>(&message)) {
            deliver(event::CopyObserved{copy->resource, copy->sampled, std::move(copy->state)});
        } else if (auto* told = std::get_if<host::Alerted>(&message)) {
            if (c.name() == hooks_host) {
                if (running_hooks.erase(told->ticket) > 0) hook_ended({told->ticket, told->error, false});
            } else if (alerts.erase(told->ticket) > 0 && alerted) alerted(*told);
        } else if (auto* health = std::get_if<host::HealthSeen>(&message)) {
            auto const it = resources.find(health->resource);
            if (c.name() == group_checks_host) {
                if (!group_checks.contains(health->resource)) return c.send(host::Forget{health->resource});  // of a worker before this one
            } else if (it == resources.end() || !it->second.checked || health->check >= it->second.spec->health.size()) return;
            bool const lacks_space = names_lack_of_space(health->message);
            deliver(event::HealthResult{health->resource, static_cast<int>(health->check), health->result, health->latency,
                                        std::move(health->message), health->activity, lacks_space});
        }
    }

    void action_done(Connection& c, host::ActionDone& done) {
        InFlight was;
        if (!c.finish(done.ticket, was)) return;
        end_later_if_unneeded(c);
        if (was.kind == ActionKind::start) c.announcing_until = loop.now().mono + announcing;
        if (was.kind == ActionKind::prepare) return;
        if (is_copy_call(was.kind)) return deliver(event::CopyCallEnded{was.resource, was.action, done.outcome.state == ResourceState::online, done.outcome.message});
        auto const it = resources.find(was.resource);
        bool const news = it == resources.end() || it->second.known != done.outcome;
        if (it != resources.end()) it->second.known = done.outcome;
        if (was.action != 0 || news) deliver(changed(was.resource, was.action, done.outcome));
    }

    void noticed(std::string const& resource, host::State state) {
        auto const it = resources.find(resource);
        if (it == resources.end()) return;  // of a configuration that no longer counts
        it->second.known = state;
        deliver(changed(resource, 0, state));
    }

    void abandoned(Connection& c, InFlight const& a, std::string const& why) {
        end_later_if_unneeded(c);
        if (a.kind == ActionKind::start) c.announcing_until = loop.now().mono;
        if (a.kind == ActionKind::prepare) return;
        if (is_copy_call(a.kind)) return deliver(event::CopyCallEnded{a.resource, a.action, false, why});
        auto const it = find_and_catch_up(a.resource);
        // It isn't to blame, and what it ends gently would be killed now: the next host goes on with it, in the time that is left.
        Duration const left = a.deadline - loop.now().mono - worth_another_host;
        if (it != resources.end() && a.kind == ActionKind::stop && a.action != 0 && !a.again && left > Duration{0} && !hanging.contains(a.resource) && may_be_stopped_again(*it->second.spec)) {
            c.ask(++last_ticket, {a.resource, a.kind, a.action, left, {}, false, true, false, a.patient, a.needs_progress});
            return;
        }
        if (it != resources.end())
            it->second.known = host::State{ResourceState::unknown, why, true};
        deliver(event::ResourceChanged{a.resource, a.action, ResourceState::unknown, why, true});
    }

    // Another host takes the place of one that can't be killed. Of what hangs in the old one nothing is asked until that has ended: what was begun
    // there could still come about, and to ask again would make the next one hang.
    void left_hanging(std::string const& host_name, std::vector<std::string> const& in, std::string const& why) {
        if (host_name.starts_with("r-")) return;  // has no other in its place
        for (std::string const& resource : in) hanging[resource] = {host_name, why};
    }
    void ended(std::string const& host_name) {
        std::size_t const tilde = host_name.find('~');  // as the guard calls one that was left behind
        if (tilde == std::string::npos) return;
        std::erase_if(hanging, [&](auto const& each) { return each.second.host == host_name.substr(0, tilde); });
    }
    struct Hanging {
        std::string host, why;
    };
    std::map<std::string, Hanging> hanging;
    std::function<void(std::string const&, Inspection)> looked;
    std::function<void(std::string const&, std::string const&)> stray;
    std::map<std::uint64_t, host::Alert> alerts;  // by ticket: not answered yet
    std::function<void(host::Alerted const&)> alerted;

    void forget(std::string const& resource, std::string const& host_name) {
        auto const it = connections.find(host_name);
        if (it != connections.end()) it->second->send(host::Forget{resource});
    }

    void change(Resource& old, ResourceSpec const& now, bool other_addresses) {
        catch_up(old);
        ResourceSpec const& before = *std::exchange(old.spec, &now);
        for (auto const& [was, is] :
             {std::pair(drivers_host(before), drivers_host(now)), std::pair(checks_host(before), checks_host(now))})
            if (was != is) forget(now.name, was);
        auto& drivers = connection(drivers_host(now));
        drivers.send(told(now));
        if (other_addresses || before.type != now.type || before.attributes != now.attributes || before.isolate != now.isolate)
            probe_again(drivers, now.name, old);
        if (now.health.empty()) old.checked = false;  // the core forgets it likewise
        if (before.health.empty() && now.health.empty()) return;
        auto& checks = connection(checks_host(now));
        if (&checks != &drivers) checks.send(told(now));
        checks.send(host::Checks{now.name, old.checked});
    }

    void configure(std::shared_ptr<Spec const> const& next) {
        Spec const& spec = *next;
        auto const before = std::exchange(configuration, next);  // until all is compared with it
        bool const other_permit = !permit_length_is_given && std::exchange(permit_length, spec.timing.permit) != spec.timing.permit;
        reservation_key = clusterd::reservation_key(spec, self, incarnation);  // of what can't change while the cluster runs
        node = spec.nodes[at(self)].name;
        peer = spec.nodes[at(other(self))].name;
        auto const addresses_before = std::exchange(ready_addresses, addresses_for_ready(spec));
        auto const provided_before = std::exchange(provided, commands_with_provided_files(spec));
        auto const rules_before = std::exchange(unit_rules, rules_of_units(spec));
        bool const other_links = before && before->nodes != spec.nodes;
        auto const other_addresses = [&](std::string const& name) {
            if (other_links && resources.contains(name) && loses_its_link(*resources.at(name).spec, *before, spec)) return true;
            if (provided_before.contains(name) != provided.contains(name)) return true;
            if (rules_before.contains(name) != unit_rules.contains(name)) return true;
            if (unit_rules.contains(name) && rules_before.at(name) != unit_rules.at(name)) return true;
            auto const was = addresses_before.find(name);
            auto const is = ready_addresses.find(name);
            if (was == addresses_before.end() || is == ready_addresses.end()) return was != addresses_before.end() || is != ready_addresses.end();
            return was->second != is->second;
        };
        std::unordered_map<std::string_view, ResourceSpec const*> wanted(resources.size());
        needed.clear();
        for (GroupSpec const& g : spec.groups) {
            for (ResourceSpec const& r : g.resources) {
                wanted[r.name] = &r;
                needed.insert(drivers_host(r));
                if (!r.health.empty()) needed.insert(checks_host(r));
            }
        }
        configure_group_checks(spec);
        for (FenceSpec const& f : spec.fences) {
            wanted[f.device.name] = &f.device;
            needed.insert(drivers_host(f.device));
        }
        for (auto it = resources.begin(); it != resources.end();) {
            if (auto const same = wanted.find(it->first); same != wanted.end()) {
                if (*it->second.spec == *same->second && !other_addresses(it->first)) it->second.spec = same->second, wanted.erase(same);
                ++it;
                continue;
            }
            forget(it->first, drivers_host(*it->second.spec));
            forget(it->first, checks_host(*it->second.spec));
            hanging.erase(it->first);
            it = resources.erase(it);
        }
        for (auto const& [name, r] : wanted) {  // what is left: new, or other than it was
            auto const it = resources.find(r->name);
            if (it == resources.end())
                introduce(*r);
            else
                change(it->second, *r, other_addresses(r->name));
        }
        begin_catching_up();
        by_permit.clear();
        for (auto const& [name, r] : resources)
            if (reserves(*r.spec) || descriptor_of(*r.spec).traits.floating_address) by_permit.push_back(&r);
        if (other_permit) tell_addresses_again();
        // A standby may never run a check. The host of an earlier worker must be met, because its checks go on.
        for (std::string const& name : needed)
            if (name != "checks" || resumed) connection(name).open();
        end_unneeded();
    }

    void introduce(ResourceSpec const& r) {
        Resource& entry = resources[r.name];
        entry.spec = &r;
        entry.drivers_untold = true;
        entry.checks_untold = !r.health.empty() && !r.isolate;
    }

    // Hosts of resources that were isolated. The two common ones stay: they cost little.
    void end_unneeded() {
        for (auto it = connections.begin(); it != connections.end();) {
            if (needed.contains(it->first) || !it->first.starts_with("r-") || it->second->in_flight() != 0) {
                ++it;
                continue;
            }
            // Ends in a thread of its own, for it may take a while; nothing waits for it.
            it->second->retire();
            retired.push_back(std::move(it->second));
            it = connections.erase(it);
        }
        std::erase_if(retired, [](auto const& c) { return c->retired(); });
    }
    // A host that was busy when the configuration dropped it ends after its last action, but not within its own callback.
    void end_later_if_unneeded(Connection const& c) {
        if (needed.contains(c.name())) return;
        loop.post([self = weak_from_this()] {
            if (auto const impl = self.lock()) impl->end_unneeded();
        });
    }
    std::set<std::string> needed;  // the hosts that the configuration needs
    std::vector<std::unique_ptr<Connection>> retired;

    void perform(effect::ResourceAction const& a) {
        auto const it = find_and_catch_up(a.resource);
        if (is_copy_call(a.kind) && (it == resources.end() || hanging.contains(a.resource)))
            return tell_later(event::CopyCallEnded{a.resource, a.action, false, "the resource's driver is not available"});
        if (it == resources.end()) {
            if (a.kind != ActionKind::prepare) {
                tell_later(event::ResourceChanged{a.resource, a.action, ResourceState::unknown,
                                                  "resource " + a.resource + " isn't in the configuration", false});
            }
            return;
        }
        if (auto const h = hanging.find(a.resource); h != hanging.end()) {
            if (a.kind != ActionKind::prepare)
                tell_later(event::ResourceChanged{a.resource, a.action, ResourceState::unknown,
                                                  fmt::format("{}. The state of {} will be checked when the killed process has exited", h->second.why, a.resource), true});
            return;
        }
        Connection& c = connection(drivers_host(*it->second.spec));
        if (a.kind == ActionKind::start) {
            c.announcing_until = forever;
            c.send(host::Permit{permit_end});
        }
        c.ask(++last_ticket, {a.resource, a.kind, a.action, a.timeout, {}, false, false, a.held, a.patient, a.needs_progress});
    }

    void perform(effect::Checks const& c) {
        auto const it = find_and_catch_up(c.resource);
        if (it == resources.end() || it->second.spec->health.empty() || it->second.checked == c.run) return;
        it->second.checked = c.run;
        Connection& host = connection(checks_host(*it->second.spec));
        host.open();
        host.send(host::Checks{c.resource, c.run});
    }

    void perform(effect::Permit const& p) {
        bool const shorter = p.end < std::exchange(permit_end, p.end);
        Instant const now = loop.now().mono;
        // Without a gate a lifetime must fit into what is left of the permit, so the newest is needed; else every P/4 will do.
        bool const due = now - told_at >= permit_length / 4 || shorter || p.end <= now;
        bool const renew = due || (lifetimes() && !gate);
        if (!renew) return;
        told_at = now;
        std::set<std::string> listening;
        for (Resource const* r : by_permit)
            if (r->known && r->known->state == ResourceState::online && (reserves(*r->spec) || lifetimes())) listening.insert(drivers_host(*r->spec));
        for (auto const& [name, c] : connections)
            if (c->announcing_until > now || listening.contains(name)) c->send(host::Permit{p.end});
    }

    void announce(std::string const& resource, int times) {
        auto const it = find_and_catch_up(resource);
        if (it == resources.end()) return;
        Connection& c = connection(drivers_host(*it->second.spec));
        c.send(host::Permit{permit_end});
        c.send(host::Announce{resource, static_cast<std::uint32_t>(times)});
        if (times > 1) c.announcing_until = std::max(c.announcing_until, loop.now().mono + announcing_again);
    }
};

Hosts::Hosts(Loop& loop, GuardClient& guard, std::function<void(Event)> deliver)
    : impl_(std::make_shared<Impl>(loop, guard, std::move(deliver))) {}
Hosts::~Hosts() = default;

void Hosts::identify(NodeIndex self, Incarnation incarnation, bool resumed) {
    impl_->resumed = resumed;
    impl_->self = self;
    impl_->incarnation = incarnation;
}
void Hosts::use_permit_length(Duration length) {
    impl_->permit_length_is_given = true;
    if (std::exchange(impl_->permit_length, length) == length) return;
    // A driver computes its first lifetime at once, and must not use an old permit for that.
    for (auto const& [name, connection] : impl_->connections) connection->send(host::Permit{impl_->permit_end});
    impl_->tell_addresses_again();
}
void Hosts::configure(std::shared_ptr<Spec const> const& spec) {
    impl_->configure(spec);
}
void Hosts::perform(effect::ResourceAction const& action) {
    impl_->perform(action);
}
void Hosts::perform(effect::Checks const& checks) {
    impl_->perform(checks);
}
void Hosts::perform(effect::ShowCopyView const& show) {
    auto const it = impl_->find_and_catch_up(show.resource);
    if (it == impl_->resources.end()) return;
    auto const before = std::exchange(it->second.view, std::make_unique<CopyView>(show.view));
    if (before) it->second.view->properties.insert(before->properties.extract(server_request_key));
    impl_->connection(drivers_host(*it->second.spec)).send(host::CopyViewed{show.resource, *it->second.view});
}
void Hosts::request_of_server(std::string const& resource, std::string request) {
    auto const it = impl_->find_and_catch_up(resource);
    if (it == impl_->resources.end() || !it->second.view) return;
    it->second.view->properties[server_request_key] = std::move(request);
    impl_->connection(drivers_host(*it->second.spec)).send(host::CopyViewed{resource, *it->second.view});
}
void Hosts::perform(effect::Permit const& permit) {
    impl_->perform(permit);
}

void Hosts::announce(std::string const& resource, int times) {
    impl_->announce(resource, times);
}
void Hosts::peer_macs(std::vector<std::array<std::uint8_t, 6>> macs) {
    impl_->peer_macs.macs = std::move(macs);
    for (auto const& [name, c] : impl_->connections) c->send(impl_->peer_macs);
}
void Hosts::look(std::string const& resource, InspectionRequest request) {
    auto const it = impl_->find_and_catch_up(resource);
    if (it != impl_->resources.end()) impl_->connection(drivers_host(*it->second.spec)).send(host::Look{resource, std::move(request)});
}
void Hosts::on_stray(std::function<void(std::string const&, std::string const&)> stray) {
    impl_->stray = std::move(stray);
}
void Hosts::on_looked(std::function<void(std::string const&, Inspection)> looked) {
    impl_->looked = std::move(looked);
}
void Hosts::alert(host::Alert alert) {
    Connection& c = impl_->connection(alerts_host);
    auto const it = impl_->alerts.insert_or_assign(alert.ticket, std::move(alert)).first;
    c.send(it->second);
    c.open();
}
void Hosts::alert_hangs(std::uint64_t ticket) {
    if (impl_->alerts.erase(ticket) > 0) impl_->connection(alerts_host).hung("sending an alert did not finish in time");
}
void Hosts::on_alerted(std::function<void(host::Alerted const&)> alerted) {
    impl_->alerted = std::move(alerted);
}
std::uint64_t Hosts::run_hook(host::Hook hook) {
    Connection& c = impl_->connection(hooks_host);
    std::uint64_t const ticket = hook.ticket = ++impl_->last_ticket;
    if (c.connected()) impl_->running_hooks.insert(ticket), c.send(hook);
    else impl_->unsent_hooks.emplace(ticket, std::move(hook)), c.open();
    return ticket;
}
bool Hosts::cancel_hook(std::uint64_t ticket) {
    return impl_->unsent_hooks.erase(ticket) > 0;
}
void Hosts::on_hook_ended(std::function<void(HookResult const&)> ended) {
    impl_->hook_ended = std::move(ended);
}
void Hosts::set_gate(bool installed) {
    if (std::exchange(impl_->gate, installed) == installed) return;
    impl_->tell_addresses_again();
}

void Hosts::host_gone(std::string const& name) {
    impl_->ended(name);
    auto const it = impl_->connections.find(name);
    if (it != impl_->connections.end()) it->second->look_if_gone();
}

void Hosts::forget_states(std::vector<std::string> const& resources) {
    for (std::string const& name : resources)
        if (auto const it = impl_->resources.find(name); it != impl_->resources.end()) it->second.known.reset();
}
void Hosts::emergency_stopped() {
    for (auto const& [name, connection] : impl_->connections) connection->end_pause();
}

std::vector<Hosts::HostState> Hosts::states() const {
    std::vector<HostState> all;
    for (auto const& [name, c] : impl_->connections)
        all.push_back({name, c->connected(), static_cast<int>(c->in_flight()), c->kills(), c->ends(), c->pausing()});
    return all;
}

}  // namespace clusterd
