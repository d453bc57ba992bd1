#include "clusterd/operations/adoption_ledger.hpp"

#include "clusterd/core/model/change.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/attributes.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

void note_storage_of(AdoptedServer& server, GroupSpec const& group, Spec const& previous) {
    for (ResourceSpec const& storage : group.resources) {
        if (storage.type != "filesystem" && !storage.traits.uses_block_device()) continue;
        if (!with_dependents(group, storage.name).contains(server.resource)) continue;
        if (find_by_name(previous, storage.name).resource != nullptr)
            server.data_moves = true;
        else
            server.new_storage.push_back(storage.name);
    }
}

std::optional<NodeIndex> holder_in(Decision const& decision, AdoptedServer const& server) {
    if (server.identity.is_database()) {
        auto const record = decision.copies.find(server.resource);
        return record == decision.copies.end() ? std::nullopt : std::optional(record->second.last_primary);
    }
    GroupSpec const* const group = find_by_name(decision.config->spec, server.resource).group;
    if (group == nullptr || !decision.groups.contains(group->name)) return std::nullopt;
    return decision.groups.at(group->name).owner;
}

void note_running_on(AdoptedServer& server, std::string const& node) {
    if (std::ranges::count(server.ran_on, node) == 0) server.ran_on.push_back(node);
    std::ranges::sort(server.ran_on);
}

}  // namespace

// Debian's instances of Redis can share a directory.
std::optional<ServerIdentity> server_identity_of(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    if (resource.type == "service") return ServerIdentity{.unit = given.text("unit")};
    if (!resource.traits.replicated || resource.traits.agent_replicates) return std::nullopt;
    return ServerIdentity{
        resource.type, "", given.text("cluster"), given.text("data"), given.text("port"), given.text("password-file")};
}

bool is_same_server(ServerIdentity const& one, ServerIdentity const& another) {
    return one.type == another.type && one.unit == another.unit && one.cluster == another.cluster && one.data == another.data &&
           (one.type != "redis" || one.port == another.port);
}

bool manages_server(Spec const& spec, ServerIdentity const& server) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (auto const identity = server_identity_of(resource); identity && is_same_server(*identity, server)) return true;
    return false;
}

std::vector<std::string> keepers_of(AdoptedServer const& server) {
    // The cluster does not touch a database's server until a copy has been chosen.
    if (server.ran_on.empty() || (server.identity.is_database() && server.holder.empty())) return {};
    if (server.runs_on_both) return server.ran_on;
    bool const holder_has_data = server.data_moves || server.ran_on.size() > 1;
    return {holder_has_data && !server.holder.empty() ? server.holder : server.ran_on.front()};
}

std::string obstacle_to_hand_back(AdoptedServer const& server, Status const& status) {
    if (server.used_new_storage)
        return fmt::format("its data is on {}, which the rollback would remove", listed(server.new_storage));
    auto const replication = status.replicated.find(server.resource);
    if (replication == status.replicated.end() || !replication->second.last_primary) return {};
    NodeIndex const primary = *replication->second.last_primary;
    auto const& copies = replication->second.copies;
    if (!copies[at(primary)].current && !copies[at(primary)].chosen) return "no copy is known to have all writes";
    if (copies[at(other(primary))].state.foreign_server) return "another server runs on " + status.nodes[at(other(primary))].name;
    return {};
}

void AdoptionLedger::follow(DecisionPtr const& decision) {
    if (!decision || !decision->config || decision == followed_) return;
    auto const advance_all = [&] {
        for (auto server = servers_.begin(); server != servers_.end();)
            server = advance(*server, *decision) ? std::next(server) : servers_.erase(server);
    };
    advance_all();
    if (decision->unconfirmed.until_wall_ms != 0 && (!followed_ || followed_->origin.revision != decision->origin.revision)) {
        begin_trial(*decision);
        advance_all();
        merge_peer();
    }
    followed_ = decision;
}

void AdoptionLedger::begin_trial(Decision const& decision) {
    std::optional<Spec> previous;
    std::set<std::string> added;  // Thousands of unchanged services must not be searched for one by one.
    std::string const hash = hex_text(hash_config(decision.unconfirmed.previous_xml));
    for (GroupSpec const& group : decision.config->spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            auto const identity = server_identity_of(resource);
            if (!identity || find(*identity) != nullptr) continue;
            if (!previous) {
                previous = parse_config(decision.unconfirmed.previous_xml, "", Standing::counts).spec;
                if (!previous) return;
                ConfigChange change = compare(*previous, decision.config->spec);
                added = std::move(change.added);
                added.merge(change.replaced);
            }
            if (!added.contains(resource.name) || manages_server(*previous, *identity)) continue;
            servers_.push_back(
                {resource.name, decision.origin.revision, hash, *identity, is_clone(resource), identity->is_database()});
            note_storage_of(servers_.back(), group, *previous);
            witnessed_.erase(resource.name);
        }
}

bool AdoptionLedger::advance(AdoptedServer& server, Decision const& decision) {
    Spec const& spec = decision.config->spec;
    if (decision.origin.revision == server.revision) {
        auto const holder = holder_in(decision, server);
        server.holder = holder ? spec.nodes[at(*holder)].name : "";
        server.term = decision.id.term;
        server.index = decision.id.index;
        return decision.unconfirmed.until_wall_ms != 0;
    }
    if (decision.origin.revision < server.revision || manages_server(spec, server.identity)) return false;
    if (server.stage == AdoptionStage::rolled_back) return true;
    bool const is_next = decision.origin.revision == server.revision + 1;
    if (is_next && hex_text(decision.config->hash) != server.previous) return false;
    if (is_next && followed_ && followed_->id.term == decision.id.term && followed_->making_way.contains(server.resource))
        witnessed_.insert(server.resource);
    server.stage = AdoptionStage::rolled_back;
    return true;
}

bool AdoptionLedger::see(Event const& event) {
    auto const* const changed = std::get_if<event::ResourceChanged>(&event);
    auto const* const copy = std::get_if<event::CopyObserved>(&event);
    if (changed == nullptr && (copy == nullptr || !copy->state.foreign_server)) return false;
    std::string const& resource = changed != nullptr ? changed->resource : copy->resource;
    bool const runs = changed == nullptr || changed->state == ResourceState::online;
    bool is_news = false;
    for (AdoptedServer& server : servers_) {
        if (server.stage == AdoptionStage::rolled_back) continue;
        if (runs && std::ranges::count(server.new_storage, resource) != 0) server.used_new_storage = is_news = true;
        if (server.resource != resource || server.probed || server.identity.is_database() != (copy != nullptr)) continue;
        if (!runs && changed->state == ResourceState::unknown) continue;
        server.probed = is_news = true;
        if (runs) note_running_on(server, node_);
    }
    return is_news;
}

void AdoptionLedger::take_from_peer(std::vector<AdoptedServer> servers) {
    peer_servers_ = std::move(servers);
    peer_is_heard_ = true;
    merge_peer();
}

void AdoptionLedger::merge_peer() {
    for (AdoptedServer& server : servers_) {
        AdoptedServer const* const theirs = on_peer(server);
        if (theirs == nullptr) continue;
        for (std::string const& node : theirs->ran_on) note_running_on(server, node);
        server.used_new_storage = server.used_new_storage || theirs->used_new_storage;
        if (std::tie(theirs->term, theirs->index) > std::tie(server.term, server.index))
            std::tie(server.holder, server.term, server.index) = std::tie(theirs->holder, theirs->term, theirs->index);
    }
}

HandBackTask AdoptionLedger::task_for(AdoptedServer const& server) const {
    if (server.stage != AdoptionStage::rolled_back || !followed_) return HandBackTask::none;
    std::vector<std::string> const keepers = keepers_of(server);
    bool const keeps = std::ranges::count(keepers, node_) != 0;
    AdoptedServer const* const theirs = on_peer(server);
    if (server.used_new_storage || (server.ran_on.empty() && server.enabled.empty())) return HandBackTask::forget;
    if (server.runs_on_both && !keepers.empty()) return keeps ? HandBackTask::start : HandBackTask::forget;
    if (!witnessed_.contains(server.resource)) {
        // The peer has started the server, or has seen a confirmation and a removal that this node has missed.
        if (peer_is_heard_ && theirs == nullptr) return HandBackTask::forget;
        if (!peer_is_heard_ || theirs->stage != AdoptionStage::rolled_back) return HandBackTask::await_peer;
    }
    if (keepers.empty()) return server.enabled.empty() ? HandBackTask::forget : HandBackTask::enable;
    if (keeps) return HandBackTask::start;
    if (!peer_is_heard_) return HandBackTask::await_peer;
    return theirs == nullptr ? HandBackTask::forget : HandBackTask::none;
}

bool AdoptionLedger::peer_has_vacated(AdoptedServer const& server) const {
    AdoptedServer const* const theirs = on_peer(server);
    return witnessed_.contains(server.resource) && theirs != nullptr && theirs->stage == AdoptionStage::retired;
}

AdoptedServer* AdoptionLedger::find(ServerIdentity const& identity) {
    auto const found =
        std::ranges::find_if(servers_, [&](AdoptedServer const& each) { return is_same_server(each.identity, identity); });
    return found == servers_.end() ? nullptr : &*found;
}

void AdoptionLedger::forget(ServerIdentity const& identity) {
    std::erase_if(servers_, [&](AdoptedServer const& each) { return is_same_server(each.identity, identity); });
}

AdoptedServer const* AdoptionLedger::on_peer(AdoptedServer const& server) const {
    auto const found = std::ranges::find_if(peer_servers_, [&](AdoptedServer const& each) {
        return each.resource == server.resource && each.revision == server.revision;
    });
    return found == peer_servers_.end() ? nullptr : &*found;
}

}  // namespace clusterd::ops
