// See group_export.hpp.
#include "config/export/group_export.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/attributes.hpp"
#include "config/builder/depends.hpp"
#include "config/export/primitives.hpp"

#include <algorithm>
#include <set>

namespace clusterd::exporting {
namespace {

// A Pacemaker group starts its members one after the other, so each must come after those that it depends on.
std::vector<ResourceSpec const*> in_start_order(GroupSpec const& group) {
    std::vector<ResourceSpec const*> ordered;
    std::set<std::string> placed;
    for (std::size_t before = 1; before != ordered.size();) {
        before = ordered.size();
        for (ResourceSpec const& resource : group.resources) {
            bool const ready =
                std::ranges::all_of(names_in(resource.depends), [&](auto const& name) { return placed.contains(name); });
            if (ready && placed.insert(resource.name).second) ordered.push_back(&resource);
        }
    }
    return ordered;
}

std::string common_address(GroupSpec const& group) {
    for (ResourceSpec const& resource : group.resources) {
        std::string const address = Attributes(resource.attributes).text("address");
        if (resource.type == "ip-address" && address.find_first_of(" =") == std::string::npos)
            return address.substr(0, address.find('/'));
    }
    return {};
}

class GroupExporter {
public:
    GroupExporter(Spec const& spec, Cib& cib, ExportResult& result) : spec_(spec), cib_(cib), result_(result) {}

    void run() {
        for (GroupSpec const& group : spec_.groups) add_resources(group);
        for (GroupSpec const& group : spec_.groups) {
            if (!group.checks.empty()) note(group, "The checks of this group do not carry over.");
            if (!group.hooks.empty()) note(group, "The hooks do not carry over. Pacemaker's alert agents can replace them.");
            if (!group.files.empty()) note(group, "Pacemaker does not copy files. csync2 can replace the <files> elements.");
            if (!anchors_.contains(group.name)) continue;
            add_placement(group);
            add_relations(group);
        }
        for (NetworkSpec const& network : spec_.networks) add_network(network);
    }

private:
    // A resource that constraints can refer to. Of a promotable clone, they refer to the promoted instance.
    struct Target {
        std::string id;
        bool promotable = false;
        bool replicates_through_group = false;
    };

    void note(GroupSpec const& group, std::string text) { result_.notes.push_back({group.line, group.name, std::move(text)}); }

    void colocate(Target const& follower, Target const& leader, std::string const& score, char const* leader_role = "Promoted") {
        CibValues attributes{{"rsc", follower.id}, {"with-rsc", leader.id}, {"score", score}};
        if (follower.promotable) attributes["rsc-role"] = "Promoted";
        if (leader.promotable) attributes["with-rsc-role"] = leader_role;
        cib_.constraints.push_back({"rsc_colocation", attributes});
    }

    void order(Target const& first, Target const& then, char const* kind) {
        CibValues attributes{{"first", first.id},
                             {"first-action", first.promotable ? "promote" : "start"},
                             {"then", then.id},
                             {"then-action", then.promotable ? "promote" : "start"},
                             {"kind", kind}};
        if (first.replicates_through_group) attributes["symmetrical"] = "false";
        cib_.constraints.push_back({"rsc_order", attributes});
    }

    // If the address stopped first, the primary would lose its replicas, and the agent would refuse to promote any of them.
    void stop_after_demotion(Target const& clone, Target const& group) {
        cib_.constraints.push_back({"rsc_order",
                                    {{"first", clone.id},
                                     {"first-action", "demote"},
                                     {"then", group.id},
                                     {"then-action", "stop"},
                                     {"kind", "Optional"},
                                     {"symmetrical", "false"}}});
    }

    void locate(Target const& target, std::string const& node, std::string const& score) {
        CibValues attributes{{"rsc", target.id}, {"node", node}, {"score", score}};
        if (target.promotable && score != "-INFINITY") attributes["role"] = "Promoted";
        cib_.constraints.push_back({"rsc_location", attributes});
    }

    // At the first start, an agent could promote the empty server of a new node, which would overwrite the data.
    void keep_new_nodes_unpromoted(ResourceSpec const& resource, Target const& clone) {
        for (std::size_t i = spec_.nodes.size(); i < cib_.nodes.size(); ++i) {
            std::string const& node = cib_.nodes[i];
            std::string const id = cib_id(resource.name) + "__empty-" + node;
            cib_.constraints.push_back(
                {"rsc_location", {{"id", id}, {"rsc", clone.id}, {"role", "Promoted"}, {"node", node}, {"score", "-INFINITY"}}});
            result_.notes.push_back({resource.line, resource.name,
                                     "The server on " + node + " starts empty, so it is not promoted. When it has the data, run: " +
                                         "cibadmin --delete --xml-text '<rsc_location id=\"" + id + "\"/>'"});
        }
    }

    // An empty server could win the agent's comparison of the copies, so the server must not even start.
    void keep_off_new_nodes(ResourceSpec const& resource, Target const& clone, std::string const& copy_command) {
        for (std::size_t i = spec_.nodes.size(); i < cib_.nodes.size(); ++i) {
            std::string const& node = cib_.nodes[i];
            std::string const id = cib_id(resource.name) + "__empty-" + node;
            cib_.constraints.push_back({"rsc_location", {{"id", id}, {"rsc", clone.id}, {"node", node}, {"score", "-INFINITY"}}});
            result_.notes.push_back({resource.line, resource.name,
                                     node + " has no data yet. When Pacemaker runs the primary, run this there: " + copy_command});
        }
    }

    Target add_clone(ResourceSpec const& resource, TranslatedResource translated, CibValues meta) {
        Target const clone{translated.primitive.id + "__clone", translated.runs == TranslatedResource::Runs::promotable,
                           translated.replicates_through_group};
        meta.merge(CibValues{{"interleave", "true"}});
        if (clone.promotable) meta.merge(CibValues{{"promotable", "true"}, {"notify", "true"}});
        if (resource.traits.mirrored) {
            meta["clone-max"] = "2";
            for (std::size_t i = spec_.nodes.size(); i < cib_.nodes.size(); ++i) locate(clone, cib_.nodes[i], "-INFINITY");
        } else if (!translated.copy_command.empty()) {
            keep_off_new_nodes(resource, clone, translated.copy_command);
        } else if (clone.promotable) {
            keep_new_nodes_unpromoted(resource, clone);
        }
        cib_.resources.push_back({CibResource::Kind::clone, clone.id, std::move(meta), {std::move(translated.primitive)}});
        for (std::string const& name : names_in(resource.depends))
            if (clones_.contains(name)) order(clones_.at(name), clone, "Mandatory");
        clones_[resource.name] = clone;
        return clone;
    }

    // The members that run only on the owner form a group, which follows the clones.
    void add_resources(GroupSpec const& group) {
        std::vector<std::pair<ResourceSpec const*, TranslatedResource>> translated;
        ResourceSurroundings const surroundings{cib_.nodes, common_address(group)};
        for (ResourceSpec const* const resource : in_start_order(group)) {
            if (resource->possible != group.possible)
                result_.notes.push_back({resource->line, resource->name,
                                         "This resource is not exported. A member of a "
                                         "Pacemaker group cannot be limited to some of its nodes."});
            else if (auto made = translate_resource(*resource, surroundings, result_))
                translated.emplace_back(resource, std::move(*made));
        }
        bool const incomplete = translated.size() != group.resources.size();
        if (incomplete) result_.stopped_groups.push_back(group.name);
        CibValues meta{{"resource-stickiness", group.failback.kind == FailbackSpec::Kind::immediate ? "1" : "1000"}};
        if (group.priority != 0) meta["priority"] = std::to_string(group.priority);
        if (incomplete || group.start == GroupSpec::Start::manual) meta["target-role"] = "Stopped";

        CibResource members{CibResource::Kind::group, cib_id(group.name), meta, {}};
        std::vector<Target> clones;
        for (auto& [resource, made] : translated) {
            if (made.runs == TranslatedResource::Runs::on_owner)
                members.primitives.push_back(std::move(made.primitive));
            else
                clones.push_back(add_clone(*resource, std::move(made), meta));
        }
        if (!members.primitives.empty()) {
            anchors_[group.name] = {members.id};
            cib_.resources.push_back(std::move(members));
        } else if (!clones.empty()) {
            anchors_[group.name] = clones.back();
            clones.pop_back();
        }
        for (Target const& clone : clones) {
            colocate(anchors_.at(group.name), clone, "INFINITY");
            order(clone, anchors_.at(group.name), "Mandatory");
            if (clone.replicates_through_group) stop_after_demotion(clone, anchors_.at(group.name));
        }
    }

    void add_placement(GroupSpec const& group) {
        Target const& anchor = anchors_.at(group.name);
        if (group.preferred) locate(anchor, cib_.nodes[at(*group.preferred)], "100");
        if (!group.possible[0] || !group.possible[1])
            for (std::size_t i = 0; i < cib_.nodes.size(); ++i)
                if (i >= group.possible.size() || !group.possible.at(i)) locate(anchor, cib_.nodes[i], "-INFINITY");
        if (group.failback.kind == FailbackSpec::Kind::window)
            note(group, "The time window for the failback does not carry over. The group stays where it is.");
        if (!group.failover_backoff) note(group, "The attribute 'failover-limit' does not carry over.");
    }

    void add_relations(GroupSpec const& group) {
        Target const& anchor = anchors_.at(group.name);
        if (anchors_.contains(group.apart)) colocate(anchor, anchors_.at(group.apart), "-5000");
        if (anchors_.contains(group.with)) colocate(anchor, anchors_.at(group.with), "INFINITY");
        if (anchors_.contains(group.after)) order(anchors_.at(group.after), anchor, "Optional");
        if (clones_.contains(group.follows_replica))
            colocate(anchor, clones_.at(group.follows_replica), "5000", "Unpromoted");
        else if (!group.follows_replica.empty())
            note(group, "The attribute 'follows-replica' does not carry over, because its resource is not exported.");
    }

    // A ping on every node sets an attribute, and a group with an address stays away from the nodes without it.
    void add_network(NetworkSpec const& network) {
        if (network.ping.empty()) {
            result_.notes.push_back(
                {0, network.name, "A network without ping targets does not carry over; see the agent ethmonitor."});
            return;
        }
        std::string const id = cib_id(network.name) + "__ping";
        std::string hosts;
        for (std::string const& host : network.ping) hosts += (hosts.empty() ? "" : " ") + host;
        CibPrimitive ping{.id = id, .agent = "ocf:pacemaker:ping", .parameters = {{"host_list", hosts}, {"name", id}}};
        ping.operations.push_back({{"name", "monitor"}, {"interval", "10s"}, {"timeout", "60s"}});
        cib_.resources.push_back({CibResource::Kind::clone, id + "__clone", {}, {ping}});
        result_.notes.push_back({0, network.name, "If no node reaches a ping target, Pacemaker stops the groups on this network."});
        auto const is_on_network = [&](ResourceSpec const& resource) { return uses_network(resource, network); };
        for (GroupSpec const& group : spec_.groups)
            if (anchors_.contains(group.name) && std::ranges::any_of(group.resources, is_on_network))
                cib_.constraints.push_back({"rsc_location", {{"rsc", anchors_.at(group.name).id}}, id});
    }

    Spec const& spec_;
    Cib& cib_;
    ExportResult& result_;
    std::map<std::string, Target> anchors_;  // By the name of clusterd's group: the resource that stands for its owner.
    std::map<std::string, Target> clones_;   // By the name of clusterd's resource.
};

}  // namespace

void export_groups(Spec const& spec, Cib& cib, ExportResult& result) {
    GroupExporter(spec, cib, result).run();
}

}  // namespace clusterd::exporting
