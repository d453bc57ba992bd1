// Turns vrrp_instance and vrrp_sync_group into groups.
#include "config/import/keepalived_node.hpp"
#include "config/text/spelling.hpp"

#include <algorithm>

namespace clusterd::importing {

std::string keepalived_seconds(std::string const& text) {
    return text.empty() ? text : standard_duration(text + "s").value_or(text);
}

KeepalivedNode::KeepalivedNode(Statement& root, Draft& draft, IncludedFiles const& files)
    : root_(root), draft_(draft), files_(files) {
    follow_keepalived_on_mistakes(root, draft);
    read_globals();
    read_mail();
    read_users();
    std::map<std::string, Statement*> instances;
    std::vector<Statement*> const in_order = root.take_all("vrrp_instance");
    for (Statement* const instance : in_order) {
        if (!instances.emplace(instance->word(), instance).second)
            draft.list(*instance, Level::ignored, "an earlier instance has the same name, so keepalived ignores this one too");
    }
    for (Statement* const sync : root.take_all("vrrp_sync_group")) add_sync_group(*sync, instances);
    for (Statement* const instance : in_order) {
        if (instance->fate == Fate::listed || !instances.contains(instance->word())) continue;
        VrrpGroup group;
        group.name = instance->word();
        group.place = instance->place;
        add_instance(*instance, {group});
        groups.push_back(std::move(group));
    }
    add_virtual_servers();
    add_marker_checks();
    for (auto const& [key, definition] : definitions_)
        if (!definition.used) draft.list(*definition.statement, Level::ignored, "no instance uses this check");
}

void KeepalivedNode::read_globals() {
    for (Statement* const globals : root_.take_all("global_defs")) {
        router_id = globals->take_word("router_id", router_id);
        if (Statement const* const user = globals->take("script_user")) script_user_ = user;
        if (globals->take("enable_script_security") != nullptr) script_security_ = true;
        if (Statement const* const mode = globals->take("vrrp_strict")) {
            strict_ = true;
            draft_.remark(*mode, Level::note,
                          "in this mode, keepalived may drop packets to the addresses, but clusterd accepts them");
        }
    }
    constexpr std::pair<char const*, char const*> kinds[] = {{"vrrp_script", "track_script "},
                                                             {"vrrp_track_process", "track_process "},
                                                             {"track_file", "track_file "},
                                                             {"vrrp_track_file", "track_file "}};
    for (auto const& [keyword, user] : kinds) {
        for (Statement* const definition : root_.take_all(keyword)) {
            if (!definitions_.emplace(user + definition->word(), Definition{definition}).second)
                draft_.list(*definition, Level::ignored, "an earlier check has the same name");
        }
    }
}

// The instances that join the group are removed from `instances`.
void KeepalivedNode::add_sync_group(Statement& sync, std::map<std::string, Statement*>& instances) {
    VrrpGroup group;
    group.name = sync.word();
    group.place = sync.place;
    bool const weights_apply = sync.take("sync_group_tracking_weight") != nullptr || sync.take("global_tracking") != nullptr;
    for (Statement const* const entry : sync.take_entries("group")) {
        std::vector<std::string> names = entry->words;
        names.insert(names.begin(), entry->keyword);
        for (std::string const& name : names) {
            if (auto const instance = instances.extract(name))
                add_instance(*instance.mapped(), {group, weights_apply});
            else
                draft_.report(entry->place, Level::ignored, name + ": the instance does not exist, or is in another sync group");
        }
    }
    if (group.identity.empty()) return draft_.list(sync, Level::ignored, "the sync group has no instance");
    add_checks(sync, {group, true, group.priority == address_owner_priority});
    add_hooks(sync, group);
    groups.push_back(std::move(group));
}

void KeepalivedNode::add_instance(Statement& instance, Tracking const& tracking) {
    VrrpGroup& group = tracking.group;
    bool const is_first = group.identity.empty();
    std::string const interface = instance.take_word("interface");
    read_election(instance, group, is_first);
    read_peers(instance);
    add_addresses(instance, interface, group);
    if (is_first) {
        bool const has_address = !group.members.empty();
        std::string const addresses = has_address ? group.members[0].get("address") : "";
        group.identity = has_address ? "address " + addresses.substr(0, addresses.find('/')) : "name " + instance.word();
    }
    for (Statement* const entry : instance.take_entries("virtual_routes")) add_route(*entry, group);

    // An address already follows its interface's carrier. keepalived also tracks the interface that carries only VRRP.
    draft_.spend(group.members.size());
    bool const carries_address = std::any_of(group.members.begin(), group.members.end(), [&](Element const& member) {
        return member.tag == "ip-address" && member.get("interface") == interface;
    });
    if (!carries_address && !interface.empty() && instance.take("dont_track_primary") == nullptr) {
        Statement tracked{instance.place, interface, {}, {}, Fate::consumed};
        add_check(tracked, "track_interface", tracking);
    }
    add_checks(instance, tracking);
    add_hooks(instance, group);
}

void KeepalivedNode::read_election(Statement& instance, VrrpGroup& group, bool is_first) {
    std::int64_t priority = 100;
    if (Statement const* const written = instance.take("priority")) {
        priority = whole_number(written->word()).value_or(priority);
        if (!whole_number(written->word()))
            draft_.remark(*written, Level::error, "the value is not a number. Fill in the template");
    }
    Statement const* const state = instance.take("state");
    if (state != nullptr && !is_one_of(state->word(), "MASTER BACKUP"))
        draft_.remark(*state, Level::note, "the value is neither MASTER nor BACKUP, so keepalived's default BACKUP is assumed");
    bool const wants_master = state != nullptr && state->word() == "MASTER";
    if (wants_master && instance.take("priority") == nullptr) priority = address_owner_priority;
    // In strict mode, keepalived derives the state from the priority.
    Statement const* const own_mode = instance.take("strict_mode");
    bool const strict = own_mode == nullptr ? strict_ : own_mode->words.empty() || is_true(own_mode->word());
    bool const master = priority == address_owner_priority || (wants_master && !strict);
    Statement const* const preempt = instance.take("preempt");
    Statement const* const nopreempt = instance.take("nopreempt");
    if (nopreempt != nullptr && master) draft_.remark(*nopreempt, Level::ignored, "keepalived ignores this with state MASTER");
    bool const preempts = nopreempt == nullptr || master || (preempt != nullptr && preempt > nopreempt);  // The later line counts.
    if (is_first) {
        group.priority = priority;
        group.starts_as_master = master || wants_master;
    }
    group.preempts = group.preempts && preempts;
}

void KeepalivedNode::read_peers(Statement& instance) {
    for (char const* const keyword : {"unicast_src_ip", "mcast_src_ip"}) {
        Statement const* const source = instance.take(keyword);
        if (source == nullptr) continue;
        if (own_address.empty()) own_address = source->word();
        if (own_address != source->word()) draft_.remark(*source, Level::note, "only the first instance's address becomes a link");
    }
    int peers = 0;
    for (Statement* const peer : instance.take_entries("unicast_peer")) {
        if (!peer->words.empty()) draft_.remark(*peer, Level::ignored, "only the first address of the line is used");
        if (peer->keyword == own_address) continue;
        if (peer_address.empty()) peer_address = peer->keyword;
        if (++peers > 1) draft_.list(*peer, Level::differs, "this is a third node, but a cluster has exactly two nodes");
    }
}

}  // namespace clusterd::importing
