// See builder.hpp: what no single element can tell. Names, references, cycles, addresses, timing.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/builder/builder.hpp"
#include "config/builder/depends.hpp"
#include "config/text/interfaces.hpp"
#include "config/advice/nearest.hpp"

#include <algorithm>
#include <set>

namespace clusterd {

namespace {

std::vector<std::string_view> views(std::vector<std::string> const& names) {
    return {names.begin(), names.end()};
}

std::string joined(std::vector<std::string> const& names, char const* between) {
    static constexpr std::size_t most = 12;
    std::string text;
    for (std::size_t i = 0; i < names.size(); ++i) {
        if (i > 0) text += between;
        if (i == most && names.size() > most + 1) {
            text += "... (" + std::to_string(names.size() - most - 1) + " more)" + between + names.back();
            break;
        }
        text += names[i];
    }
    return text;
}

// Whether the group is complete on this node without the resources that are not possible there. That is so if they are addresses
// and routes that belong to a branch of an `or`, as with one address for each site.
bool has_alternatives_on(GroupSpec const& group, std::size_t node) {
    std::set<std::string> absent;
    for (ResourceSpec const& r : group.resources) {
        if (r.possible[node]) continue;
        if (!descriptor_of(r).may_differ_per_node) return false;
        absent.insert(r.name);
    }
    if (with_dependents(group, absent) != absent) return false;
    std::set<std::string> bypassed;
    for (ResourceSpec const& r : group.resources)
        if (r.possible[node] && !names_in(r.depends).empty())
            for (std::string const& name : with_dependencies(group, r.name))
                if (absent.contains(name)) bypassed.insert(name);
    return with_dependents(group, bypassed) == absent;
}

bool names_only(Dependency const& dependency, std::set<std::string_view> const& names) {
    if (dependency.kind == Dependency::Kind::name) return names.contains(dependency.name);
    return std::ranges::all_of(dependency.children, [&](Dependency const& child) { return names_only(child, names); });
}

// Most groups are written in this way. Such a group has no unknown dependency and no cycle, so its graph need not be built.
bool depends_only_on_earlier_members(GroupSpec const& group) {
    std::set<std::string_view> earlier;
    return std::ranges::all_of(group.resources, [&](ResourceSpec const& resource) {
        return names_only(resource.depends, earlier) && earlier.insert(resource.name).second;
    });
}

}  // namespace

void SpecBuilder::claim(std::string const& name, std::string const& what, int line, std::string const& element) {
    if (name.empty()) return;  // told already
    auto const [found, fresh] = names_.insert({name, Named{what, line}});
    if (fresh) return;
    problems_.error(line, "<" + element + " name=" + quoted(name) + ">: the name is already used by a " + found->second.what + " at " +
                              at(found->second.line) + "; nodes, groups and resources must all have different names");
}

std::optional<NodeIndex> SpecBuilder::node_of(std::string const& name) const {
    for (std::size_t i = 0; i < nodes_.size() && i < 2; ++i) {
        if (nodes_[i].name == name) return i == 0 ? NodeIndex::a : NodeIndex::b;
    }
    return std::nullopt;
}

// What may run on both nodes can't rest on what is on one at a time.
void SpecBuilder::check_warm() {
    for (GroupSpec const& g : spec_.groups) {
        std::set<std::string> warm;
        for (ResourceSpec const& r : g.resources)
            if (is_warm(r)) warm.insert(r.name);
        if (warm.empty()) continue;
        for (ResourceSpec const& r : g.resources) {
            if (is_clone(r) || r.traits.replicated) continue;  // check_both_nodes() has stricter rules for them
            if (!warm.contains(r.name)) check_above_warm(g, r, warm);
            else if (ResourceSpec const* const needed = keeps_from_being_warm(g, r))
                problems_.error(r.line, "<" + r.type + " name=" + quoted(r.name) + ">: warm=\"yes\" lets the resource run on both nodes at once, but the resource depends on " + quoted(needed->name) + " (" + needed->type +
                                            "), which is not warm. Remove the attribute 'warm'. If the dependency can also run on both nodes, you can instead set warm=\"yes\" on the dependency");
        }
    }
}

// A warm resource may run without its address. What needs it, and isn't warm, waits for that address only where it names it itself.
void SpecBuilder::check_above_warm(GroupSpec const& g, ResourceSpec const& r, std::set<std::string> const& warm) {
    auto const named = names_in(r.depends);
    std::set<std::string> const direct(named.begin(), named.end());
    for (std::string const& below : direct) {
        if (!warm.contains(below) || is_clone(*std::ranges::find(g.resources, below, &ResourceSpec::name))) continue;
        for (std::string const& needed : with_dependencies(g, below)) {
            if (warm.contains(needed) || direct.contains(needed)) continue;
            return problems_.error(r.line, "<" + r.type + " name=" + quoted(r.name) + ">: the resource depends on " + quoted(below) + ", which has warm=\"yes\" and so may run without " + quoted(needed) + "; add " + quoted(needed) + " to the attribute 'depends' of this resource");
        }
    }
}

// Each device names a node; what waits for a fence has one on both.
void SpecBuilder::check_fences() {
    std::array<bool, 2> fenced{};
    for (std::size_t i = 0; i < spec_.fences.size(); ++i) {
        auto const& [name, line] = fenced_nodes_[i];
        auto const node = node_of(name);
        if (!node) {
            problems_.error(line, "<fence name=" + quoted(spec_.fences[i].device.name) + ">: attribute 'node': " + quoted(name) + " is not a node of this cluster");
            continue;
        }
        spec_.fences[i].node = *node;
        fenced[clusterd::at(*node)] = true;
    }
    for (auto const& g : spec_.groups)
        for (auto const& r : g.resources) {
            auto const protection = r.attributes.find("protection");
            if (protection == r.attributes.end() || protection->second != "fence") continue;
            for (auto n : {NodeIndex::a, NodeIndex::b})
                if (!fenced[clusterd::at(n)] && r.possible[clusterd::at(n)])
                    problems_.error(r.line, "resource " + quoted(r.name) + ": protection=\"fence\" needs a <fence node=" + quoted(spec_.nodes[clusterd::at(n)].name) + " .../>; without a fence device, the resource cannot fail over when that node is lost");
        }
}

void SpecBuilder::check_nodes(int line) {
    if (nodes_.size() != 2) {
        int const where = nodes_.size() > 2 ? node_lines_[2] : line;
        problems_.error(where, "<cluster>: exactly two <node> elements are needed, not " + std::to_string(nodes_.size()));
    }
    check_link_addresses();
    if (nodes_.size() < 2) return;
    spec_.nodes = {nodes_[0], nodes_[1]};
    auto const& [a, b] = spec_.nodes;
    if (a.links.size() != b.links.size()) {
        problems_.error(node_lines_[1], "<node name=" + quoted(b.name) + ">: this node has " + std::to_string(b.links.size()) +
                                            " links, but node " + quoted(a.name) + " has " + std::to_string(a.links.size()) +
                                            "; both nodes need the same number of links, which are paired in order");
        return;
    }
    if (a.private_links != b.private_links)
        problems_.error(node_lines_[1], "<node name=" + quoted(b.name) + ">: its private links differ from those of node " + quoted(a.name) +
                                            "; set private=\"yes\" on both ends of a link, or on neither");
    for (std::size_t i = 0; i < a.links.size(); ++i) {
        auto const mine = parse_address(a.links[i].address), theirs = parse_address(b.links[i].address);
        if (mine && theirs && mine->v6 != theirs->v6) {
            problems_.error(node_lines_[1], "<node name=" + quoted(b.name) + ">: link " + std::to_string(i + 1) + " (" +
                                                b.links[i].address + ") cannot connect to " + a.links[i].address + " of node " +
                                                quoted(a.name) + "; both must be IPv4 or both must be IPv6");
        }
    }
}

void SpecBuilder::check_link_addresses() {
    // Two nodes on one machine may share an address where their ports differ.
    std::map<std::pair<IpAddress, std::uint16_t>, AddressUse const*> seen;
    for (AddressUse const& use : link_addresses_) {
        auto const [first, fresh] = seen.insert({{use.address, use.port}, &use});
        if (fresh) continue;
        problems_.error(use.line, use.from + ": " + format_address(use.address) + " with port " + std::to_string(use.port) +
                                      " is already used by a " + first->second->what + " at " + at(first->second->line));
    }
}

void SpecBuilder::check_timing() {
    if (timing_line_ == 0) return;
    Timing const& t = spec_.timing;
    auto const text = [](Duration d) { return format_duration(d); };
    if (t.suspect <= t.heartbeat) {
        problems_.error(timing_line_,
                        "<timing>: suspect (" + text(t.suspect) + ") must be more than heartbeat (" + text(t.heartbeat) +
                            "). Otherwise the other node would appear to have failed between any two heartbeats; set the attribute 'suspect' to at least three times the heartbeat interval");
    } else if (t.suspect < 3 * t.heartbeat) {
        problems_.warning(timing_line_, "<timing>: suspect (" + text(t.suspect) + ") is less than three heartbeats (" +
                                            text(t.heartbeat) + "); a single lost packet may make the other node appear to have failed");
    }
    if (constexpr Duration shortest = std::chrono::milliseconds(28); t.permit < shortest) {
        problems_.warning(timing_line_, "<timing>: permit (" + text(t.permit) + ") is shorter than " + text(shortest) +
                                            ". A kernel with the usual 250 timer ticks a second then blocks a cluster address between two "
                                            "renewals, and clients lose requests; use profile=\"ultra\", or raise the attribute 'permit'");
    }
    Duration const required = t.suspect + t.heartbeat + t.kill;
    Duration const wanted = 2 * t.suspect + t.kill;
    if (required >= t.permit) {
        problems_.error(timing_line_, "<timing>: suspect + heartbeat + kill = " + text(t.suspect) + " + " + text(t.heartbeat) +
                                          " + " + text(t.kill) + " = " + text(required) + " must be less than permit (" +
                                          text(t.permit) +
                                          "), with enough time left for two quorum disk cycles (reads and writes); raise the attribute 'permit', or lower the attribute 'suspect', 'heartbeat' or 'kill'");
    } else if (wanted >= t.permit) {
        problems_.warning(timing_line_, "<timing>: 2 * suspect + kill = " + text(wanted) + " should be less than permit (" +
                                            text(t.permit) + "); otherwise the permit to run resources may expire if heartbeats are interrupted twice in a row");
    }
}

void SpecBuilder::check_references() {
    std::vector<std::string> names;
    for (NodeSpec const& n : nodes_) names.push_back(n.name);
    for (Reference const& r : node_references_) {
        bool const known = std::find(names.begin(), names.end(), r.name) != names.end();
        if (!known) {
            std::string const near = problems_.full() ? std::string() : did_you_mean(r.name, views(names));
            problems_.error(r.line, r.from + ": attribute '" + r.attribute + "': " + quoted(r.name) + " isn't a node" + near +
                                        (near.empty() ? "; " : " ") + "the nodes are " + joined(names, ", "));
        }
        // A node that doesn't exist is told once: to the rules that follow it is as if any were allowed.
        GroupSpec& group = spec_.groups[r.group];
        auto const index = node_of(r.name);
        if (!r.resource)
            group.preferred = index;
        else if (index)
            group.resources[*r.resource].possible[clusterd::at(*index)] = true;
        else
            group.resources[*r.resource].possible = {true, true};
    }
    check_group_references();
}

void SpecBuilder::check_group_references() {
    std::vector<std::string> names;
    for (GroupSpec const& g : spec_.groups) names.push_back(g.name);
    std::set<std::string> const known(names.begin(), names.end());
    std::map<std::string, std::vector<std::string>> after;
    std::map<std::string, int> lines;
    for (Reference const& r : group_references_) {
        std::string const place = r.from + ": attribute '" + r.attribute + "': ";
        if (known.count(r.name) == 0) {
            problems_.error(
                r.line, place + quoted(r.name) + " isn't a group" + (problems_.full() ? "" : did_you_mean(r.name, views(names))));
        } else if (r.name == spec_.groups[r.group].name) {
            problems_.error(r.line, place + "a group cannot refer to itself");
        } else if (r.attribute == "after") {
            after[spec_.groups[r.group].name].push_back(r.name);
            lines[spec_.groups[r.group].name] = r.line;
        } else if (r.attribute == "apart") {
            GroupSpec const& g = spec_.groups[r.group];
            auto const to = std::find_if(spec_.groups.begin(), spec_.groups.end(), [&](GroupSpec const& h) { return h.name == r.name; });
            if (g.preferred && to->preferred == g.preferred)
                problems_.warning(r.line, place + "both groups prefer " + spec_.nodes[clusterd::at(*g.preferred)].name + "; the group that is placed second starts on the other node");
        }
    }
    auto const cycle = find_cycle(after);
    if (!cycle.empty()) {
        problems_.error(lines[cycle.front()],
                        "<group name=" + quoted(cycle.front()) + ">: attribute 'after' forms a dependency cycle: " + joined(cycle, " -> "));
    }
}

void SpecBuilder::check_depends() {
    std::vector<bool> is_sound;
    for (GroupSpec const& group : spec_.groups) is_sound.push_back(depends_only_on_earlier_members(group));
    std::map<std::size_t, std::map<std::string, std::vector<std::string>>> graphs;
    std::map<std::size_t, std::pair<std::vector<std::string>, std::set<std::string>>> members;
    for (Reference const& r : depends_) {
        if (is_sound[r.group]) continue;
        GroupSpec const& group = spec_.groups[r.group];
        ResourceSpec const& resource = group.resources[*r.resource];
        auto& [names, known] = members[r.group];
        if (names.empty()) {
            for (ResourceSpec const& member : group.resources) names.push_back(member.name);
            known.insert(names.begin(), names.end());
        }
        std::string const place = r.from + ": attribute 'depends': ";
        for (std::string const& name : names_in(resource.depends)) {
            if (name == resource.name) {
                problems_.error(r.line, place + "a resource can't depend on itself");
            } else if (known.count(name) != 0) {
                graphs[r.group][resource.name].push_back(name);
            } else if (unknown_resources_.count({group.name, name}) == 0) {
                auto const elsewhere = names_.find(name);
                std::string why = " isn't a resource of group " + quoted(group.name);
                if (elsewhere == names_.end())
                    why += problems_.full() ? "" : did_you_mean(name, views(names));
                else if (elsewhere->second.what != "resource")
                    why += " but a " + elsewhere->second.what;
                else
                    why += "; the named resource is in another group, and a resource can depend only on resources of its own group";
                problems_.error(r.line, place + quoted(name) + why);
            }
        }
    }
    for (auto const& [index, graph] : graphs) check_cycle(spec_.groups[index].name, graph);
}

void SpecBuilder::check_cycle(std::string const& group, std::map<std::string, std::vector<std::string>> const& graph) {
    auto const cycle = find_cycle(graph);
    if (cycle.empty()) return;
    int line = 0;
    for (Reference const& r : depends_) {
        GroupSpec const& g = spec_.groups[r.group];
        if (g.name == group && g.resources[*r.resource].name == cycle.front()) line = r.line;
    }
    problems_.error(line, "<group name=" + quoted(group) +
                              ">: attribute 'depends' of the group's resources forms a dependency cycle: " + joined(cycle, " -> "));
}

void SpecBuilder::check_possible() {
    for (GroupSpec& group : spec_.groups) {
        for (ResourceSpec const& resource : group.resources) {
            for (std::size_t i = 0; i < 2; ++i) group.possible[i] = group.possible[i] && resource.possible[i];
        }
        // Only for groups that could run nowhere otherwise, so that every stored configuration keeps its meaning.
        if (!group.possible[0] && !group.possible[1] && has_alternatives_on(group, 0) && has_alternatives_on(group, 1))
            group.possible = {true, true};
        std::string const what = "<group name=" + quoted(group.name) + ">: ";
        if (!group.possible[0] && !group.possible[1]) {
            problems_.error(group.line, what + "no node is allowed to run all of the group's resources, but a group must run on one node. Change the attribute 'possible' of the resources, or use one group per node. Only addresses and routes may differ per node, and only if another resource lists them with 'or' in the attribute 'depends'");
        } else if (group.preferred && !group.possible[clusterd::at(*group.preferred)]) {
            problems_.error(group.line, what + "attribute 'preferred': node " +
                                            quoted(nodes_[clusterd::at(*group.preferred)].name) +
                                            " is not allowed to run all of the group's resources; check the attribute 'possible' of each resource");
        }
    }
}

// A node may have to run all that is possible there.
void SpecBuilder::check_room() {
    for (TypeInfo const& info : resource_types()) {
        std::string_view const type = info.name;
        std::size_t const most = info.max_per_node;
        if (most == 0) continue;
        std::array<std::size_t, 2> there{};
        for (GroupSpec const& group : spec_.groups)
            for (ResourceSpec const& r : group.resources)
                for (std::size_t i = 0; i < 2; ++i)
                    if (r.type == type && group.possible[i] && ++there[i] == most + 1)
                        problems_.newer_rule(r.line, "<" + r.type + " name=" + quoted(r.name) + ">: too many resources of this type can run on " + nodes_[i].name + "; the limit is " + std::to_string(most) + " per node");
    }
}

void SpecBuilder::check_addresses() {
    check_interfaces();
    std::map<IpAddress, AddressUse const*> links, addresses;
    for (AddressUse const& use : link_addresses_) links.insert({use.address, &use});
    for (AddressUse const& use : ip_addresses_) {
        if (is_link_local(use.address)) continue;  // unique per interface: check_link_local()
        auto const link = links.find(use.address);
        if (link != links.end()) {
            problems_.error(use.line, use.from + ": " + format_address(use.address) + " is the address of a " + link->second->what +
                                          " at " + at(link->second->line) + "; a virtual IP address must not be a node's own address");
        }
        auto const [first, fresh] = addresses.insert({use.address, &use});
        if (!fresh) {
            problems_.error(use.line, use.from + ": " + format_address(use.address) + " is also the " + first->second->what +
                                          " at " + at(first->second->line));
        }
    }
    for (AddressUse const& use : ping_addresses_) {
        auto const own = addresses.find(use.address);
        if (own == addresses.end()) continue;
        problems_.error(use.line, use.from + ": " + format_address(use.address) + " is the " + own->second->what + " at " +
                                      at(own->second->line) + ", which moves between the nodes; ping a router or another host instead");
    }
}

}  // namespace clusterd
