// See finishing_duty.hpp. This file keeps the rules installed ahead of any move, and passes everything else to the two sides.
#include "clusterd/programs/worker/finishing/finishing_duty.hpp"

#include "clusterd/adapters/link/interfaces.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/platform/net/routes.hpp"
#include "clusterd/platform/net/subnets.hpp"
#include "clusterd/programs/worker/configuration/local_network.hpp"
#include "clusterd/programs/worker/finishing/new_owner.hpp"
#include "clusterd/programs/worker/finishing/old_owner.hpp"
#include "clusterd/programs/worker/history/event_recorder.hpp"
#include "config/text/interfaces.hpp"

#include <algorithm>

namespace clusterd::finishing {
namespace {

// An address that only one node can have never moves. A link-local address is a gateway, on which no connections end.
std::map<std::string, FinishingGroup> finishing_groups(Spec const& spec) {
    std::map<std::string, FinishingGroup> groups;
    for (GroupSpec const& group : spec.groups) {
        if (group.finish_connections == Duration{0}) continue;
        groups[group.name].limit = group.finish_connections;
        for (ResourceSpec const& resource : group.resources) {
            if (!resource.traits.floating_address || !resource.possible[0] || !resource.possible[1]) continue;
            auto const prefix = parse_address_prefix(resource.attributes.at("address"));
            if (prefix && !is_link_local(prefix->address)) groups[group.name].by_resource.emplace(resource.name, prefix->address);
        }
    }
    return groups;
}

class FinishingDuty final : public Duty {
public:
    FinishingDuty(DutyContext const& context, DutyPost& post, WorkerParts parts) : shared_(context, post, parts) {}

    void follow() override {
        if (!shared_.post.has_peer()) end_all();
        ConfigPtr const previous = std::exchange(config_, shared_.context.node.config());
        if (previous == config_) return;
        shared_.groups = finishing_groups(config_->spec);
        if (shared_.groups.empty() && !interfaces_) return;
        if (!interfaces_) {
            interfaces_.emplace(shared_.context.loop, [this] { find_paths(); }, [](std::string const&) {});
        }
        find_paths();
    }

    void peer_connected() override {
        end_all();
        if (!own_places_.empty()) shared_.tell_peer({.step = Step::places, .places = own_places_});
    }

    void from_peer(std::string_view payload) override {
        auto const message = parse_message(payload);
        if (!message) return;
        if (message->step == Step::broke) return shared_.context.recorder.record_resets(message->text, message->connections);
        follow();
        if (message->step == Step::ready || message->step == Step::arrived) return old_owner_.take(*message);
        if (message->step != Step::places) return new_owner_.take(*message);
        peer_places_ = message->places;
        if (interfaces_) find_paths();
    }

    void see(Event const& event) override {
        if (std::holds_alternative<event::EmergencyStopped>(event)) old_owner_.end_all();
        // A lost peer shows in the heartbeats long before the sync channel breaks.
        if (!new_owner_.is_idle() && shared_.context.node.resume_state().role != Role::joined) new_owner_.end_all();
        auto const* const changed = std::get_if<event::ResourceChanged>(&event);
        if (changed == nullptr) return;
        old_owner_.resource_changed(*changed);
        if (changed->state == ResourceState::online) new_owner_.resource_is_online(changed->resource);
    }

    void before(Effect const& effect) override {
        if (auto const* const order = std::get_if<effect::FinishConnections>(&effect)) {
            follow();
            old_owner_.perform(*order);
        }
        auto const* const action = std::get_if<effect::ResourceAction>(&effect);
        if (action != nullptr && action->kind == ActionKind::start) old_owner_.resource_starts(*action);
    }

    void complete(Status& status) const override {
        for (GroupStatus& group : status.groups) {
            group.finishing = new_owner_.status_of(group.name);
            if (!group.finishing) group.finishing = old_owner_.status_of(group.name);
        }
    }

private:
    void end_all() {
        old_owner_.end_all();
        new_owner_.end_all();
    }

    // The peer's end of each path is still empty.
    std::vector<gate::RelayPath> own_ends() {
        auto const floating = floating_addresses(config_->spec, shared_.context.self, *interfaces_);
        std::vector<net::AddressOnLink> fixed = interfaces_->addresses();
        Addresses all_floating;
        for (auto const& each : floating) all_floating.insert(each.address.address);
        std::erase_if(fixed, [&](net::AddressOnLink const& own) { return all_floating.contains(own.address); });
        std::vector<gate::RelayPath> paths;
        unplaced_.clear();
        for (auto const& each : floating) {
            auto const group = shared_.groups.find(each.group);
            auto const interface = interfaces_->find(each.interface);
            if (group == shared_.groups.end() || !group->second.by_resource.contains(each.resource) || !interface) continue;
            auto const own = std::ranges::find_if(fixed, [&](net::AddressOnLink const& candidate) {
                return net::link_by_subnet({candidate}, each.address.address) == interface->index;
            });
            if (own != fixed.end() && interface->resolves && interface->name.find('"') == std::string::npos)
                paths.push_back({each.address.address, interface->name, interface->index, {interface->mac, own->address}, {}});
            else if (interface->carrier)
                unplaced_ = format_address(each.address.address);
        }
        return paths;
    }

    void find_paths() {
        if (!interfaces_->refresh()) return;
        std::vector<Place> places;
        std::vector<gate::RelayPath> paths;
        for (gate::RelayPath& path : own_ends()) {
            places.push_back({format_address(path.address), net::format_mac(path.own.mac), format_address(path.own.address)});
            auto const peer = std::ranges::find(peer_places_, places.back().floating, &Place::floating);
            if (peer == peer_places_.end()) continue;
            auto const mac = net::parse_mac(peer->mac);
            auto const address = parse_address(peer->address);
            if (!mac || !address) continue;
            path.peer = {*mac, *address};
            paths.push_back(path);
        }
        if (std::exchange(own_places_, places) != places) shared_.tell_peer({.step = Step::places, .places = places});
        report();
        if (std::exchange(paths_, paths) != paths) install();
    }

    void install() {
        shared_.with_relay([this, paths = *paths_](Relay& relay) -> Completion {
            auto const done = relay.configure(paths);
            return [this, error = done ? "" : done.error()] { installed(error); };
        });
    }

    void installed(std::string const& error) {
        install_error_ = shared_.groups.empty() ? "" : error;
        retry_.reset();
        if (!install_error_.empty())
            retry_ = shared_.context.loop.at(shared_.now() + std::chrono::minutes(1), [this] { install(); });
        report();
    }

    void report() const {
        std::string const start =
            "A move would break open connections, because " + config_->spec.nodes[at(shared_.context.self)].name;
        std::vector<Finding> findings;
        if (!unplaced_.empty())
            findings.push_back({Cause::other, start + " has no address of its own on the Ethernet subnet of " + unplaced_ + ".",
                                "Add such an address, or remove the attribute 'finish-connections'."});
        if (!install_error_.empty())
            findings.push_back({Cause::other, start + " cannot pass packets on: " + install_error_ + ".",
                                "Check that the kernel has the modules nft_fwd_netdev, nft_dup_netdev, nft_log and nfnetlink_log, "
                                "or remove the attribute 'finish-connections'."});
        shared_.post.report(std::move(findings));
    }

    Shared shared_;
    OldOwner old_owner_{shared_};
    NewOwner new_owner_{shared_};
    ConfigPtr config_;
    std::optional<Interfaces> interfaces_;  // It exists once a group has had the attribute.
    std::vector<Place> own_places_, peer_places_;
    std::optional<std::vector<gate::RelayPath>> paths_;  // As given to the relay.
    std::string unplaced_, install_error_;
    Loop::HandlePtr retry_;
};

}  // namespace

std::unique_ptr<Duty> make_finishing_duty(DutyContext const& context, DutyPost& post, WorkerParts parts) {
    net::remove_local_routes();  // An earlier worker may have died while connections were finishing.
    return std::make_unique<FinishingDuty>(context, post, parts);
}

}  // namespace clusterd::finishing
