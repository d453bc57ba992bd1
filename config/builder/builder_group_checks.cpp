// See builder.hpp: the <health> and <hook> elements of a group, and the attribute `with`.
#include "clusterd/core/model/companions.hpp"
#include "clusterd/core/model/names.hpp"
#include "config/builder/builder.hpp"
#include "config/builder/depends.hpp"
#include "config/parse.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd {
namespace {

constexpr std::size_t most_hooks = 16;       // of one group
constexpr std::size_t most_companions = 64;  // groups that stay together

// The name of a command's program, and otherwise the type. A number is appended if another check has that label.
std::string default_check_label(HealthSpec const& health, GroupSpec const& group) {
    std::string base = health.type;
    if (auto const command = health.attributes.find("command"); command != health.attributes.end()) {
        auto const words = split_words(command->second);
        std::string const program = words && !words->empty() ? words->front().substr(words->front().rfind('/') + 1) : "";
        if (!check_name(program)) base = program;
    }
    std::string label = base;
    for (int number = 2; std::ranges::count(group.checks, label, &GroupCheckSpec::label) > 0; ++number)
        label = fmt::format("{}-{}", base, number);
    return label;
}

}  // namespace

void SpecBuilder::refuse_group_check_attributes(ElementAttributes const& given, std::string const& what) {
    for (char const* attribute : {"rise", "weight", "label"}) {
        if (!given.written(attribute)) continue;
        problems_.error(given.line(attribute),
                        fmt::format("{}: attribute '{}' applies only to a check of a group. Remove the attribute, or move the "
                                    "<health> element directly into the <group>",
                                    what, attribute));
    }
}

void SpecBuilder::group_check(Element const& source, GroupSpec& group) {
    if (group.checks.size() == config_max_checks) {
        return problems_.error(source.GetLineNum(),
                               fmt::format("<group name={}>: too many health checks; the limit is {} per group", quoted(group.name),
                                           config_max_checks));
    }
    if (source.Attribute("type", "process") != nullptr) {
        return problems_.error(source.GetLineNum(),
                               "<health type=\"process\"> of group " + quoted(group.name) +
                                   ": this type counts the processes of a resource, so it must be inside a resource. To look for "
                                   "a process by name, use type=\"command\" command=\"pidof NAME\"");
    }
    ResourceSpec holder;
    holder.name = group.name;
    holder.online_timeout = Duration{0};  // It is the default of `start-period`.
    health(source, holder, "group");
    if (holder.health.empty()) return;
    ProblemList reported_before;
    ElementAttributes const given(source, {&element("health").attributes, &descriptor_of(holder.health[0]).attributes},
                                  reported_before);
    std::string const what = given.what() + " of group " + quoted(group.name);
    GroupCheckSpec check{.health = std::move(holder.health[0]),
                         .label = given.text("label"),
                         .rise = static_cast<int>(given.integer("rise", 1)),
                         .weight = static_cast<int>(given.integer("weight", 100)),
                         .is_fault = !given.given("weight")};
    if (check.label.empty()) check.label = default_check_label(check.health, group);
    if (std::ranges::count(group.checks, check.label, &GroupCheckSpec::label) > 0)
        problems_.error(given.line("label"),
                        what + ": attribute 'label': another check of the group has the label " + quoted(check.label));
    group.checks.push_back(std::move(check));
}

void SpecBuilder::hook(Element const& source, GroupSpec& group) {
    ElementAttributes const given(source, {&element("hook").attributes}, problems_);
    children(source, {});
    std::string const what = "<hook> of group " + quoted(group.name);
    HookSpec made;
    made.events = {};
    constexpr std::array<std::string_view, 4> events{"start", "stop", "fail", "shutdown"};
    std::vector<std::string> words = split_blanks(given.text("on"));
    if (words.empty()) words.emplace_back();
    for (std::string const& word : words) {
        auto const* const found = std::ranges::find(events, word);
        if (found != events.end()) {
            made.events.at(static_cast<std::size_t>(found - events.begin())) = true;
            continue;
        }
        problems_.error(given.line("on"), what + ": attribute 'on': " + quoted(word) +
                                              " isn't an event; use start, stop, fail or shutdown, separated by spaces");
    }
    made.command = given.text("command");
    made.user = given.text("user");
    made.timeout = given.duration("timeout");
    if (given.text("arguments") == "keepalived") made.arguments = HookSpec::Arguments::keepalived;
    if (given.text("arguments") == "keepalived-group") made.arguments = HookSpec::Arguments::keepalived_group;
    made.instance = given.given("instance") ? given.text("instance") : group.name;
    made.priority = static_cast<int>(given.integer("priority", 100));
    for (char const* attribute : {"instance", "priority"}) {
        if (!given.given(attribute) || given.text("arguments") != "none") continue;
        problems_.error(given.line(attribute), fmt::format("{}: attribute '{}' needs arguments=\"keepalived\"", what, attribute));
    }
    if (group.hooks.size() == most_hooks)
        problems_.error(source.GetLineNum(), fmt::format("{}: too many hooks; the limit is {} per group", what, most_hooks));
    group.hooks.push_back(std::move(made));
}

void SpecBuilder::check_companions() {
    std::map<std::string, std::vector<std::string>> graph;
    for (GroupSpec const& group : spec_.groups) {
        std::string const what = "<group name=" + quoted(group.name) + ">";
        if (!group.with.empty() && group.with != group.name) graph[group.name].push_back(group.with);
        for (GroupCheckSpec const& check : group.checks) {
            auto const interface = check.health.attributes.find("interface");
            if (interface != check.health.attributes.end() && nodes_.size() == 2)
                check_interface_nodes(interface->second, what, group.line);
        }
    }
    if (auto const cycle = find_cycle(graph); !cycle.empty()) {
        return problems_.error(find_group(spec_, cycle.front())->line,
                               fmt::format("<group name={}>: attribute 'with' forms a cycle: {}. Remove the attribute from one of "
                                           "these groups; the groups still stay together",
                                           quoted(cycle.front()), fmt::join(cycle, " -> ")));
    }
    link_companions(spec_);
    for (GroupSpec const& anchor : spec_.groups) {
        if (!anchor.with.empty()) continue;
        std::vector<GroupSpec const*> const members = companions_of(spec_, anchor);
        if (members.size() > most_companions) {
            problems_.error(anchor.line, fmt::format("<group name={}>: too many groups stay with this group; the limit is {}",
                                                     quoted(anchor.name), most_companions - 1));
            continue;
        }
        for (GroupSpec const* member : members) check_companion(*member, members);
        if (members.size() > 1) share_possible_nodes(anchor);
    }
}

void SpecBuilder::check_companion(GroupSpec const& group, std::vector<GroupSpec const*> const& members) {
    GroupSpec const& anchor = *members.front();
    auto const error = [&](std::string const& text) {
        problems_.error(group.line, "<group name=" + quoted(group.name) + ">: " + text);
    };
    if (!group.checks.empty() && !anchor.follows_replica.empty()) {
        error("the attribute 'follows-replica' of " + quoted(anchor.name) +
              " determines where this group runs, so checks cannot move the group. Move each <health> element into a resource");
    }
    if (members.size() == 1) return;
    auto const refuse = [&](bool is_set, char const* attribute) {
        if (!is_set || &group == &anchor) return;
        error(
            fmt::format("attribute '{}' cannot be combined with 'with', because the group {} determines the node. Set the "
                        "attribute on that group instead",
                        attribute, quoted(anchor.name)));
    };
    refuse(group.preferred.has_value(), "preferred");
    refuse(group.failback.kind != FailbackSpec::Kind::never, "failback");
    refuse(!group.follows_replica.empty(), "follows-replica");
    if (group.apart != group.name && std::ranges::count(members, group.apart, &GroupSpec::name) > 0)
        error("attribute 'apart': the attribute 'with' keeps this group on the same node as " + quoted(group.apart) +
              ". Remove one of the two attributes");
    if (&group != &anchor && !anchor.follows_replica.empty() &&
        std::ranges::count(group.resources, anchor.follows_replica, &ResourceSpec::name) > 0)
        error("attribute 'with': " + quoted(anchor.name) +
              " follows the replica of this group, so the groups cannot stay on one node. Remove 'with' or 'follows-replica'");
}

// Groups that stay together may run only on a node that allows all of them.
void SpecBuilder::share_possible_nodes(GroupSpec const& anchor) {
    std::array<bool, 2> shared{true, true};
    for (std::size_t const place : *anchor.companions.places) {
        GroupSpec const& member = spec_.groups[place];
        if (!member.possible[0] && !member.possible[1]) return;  // That has been reported.
        shared = {shared[0] && member.possible[0], shared[1] && member.possible[1]};
        bool const loses_preferred = &member != &anchor && anchor.preferred && !member.possible[clusterd::at(*anchor.preferred)];
        if ((shared[0] || shared[1]) && !loses_preferred) continue;
        return problems_.error(
            member.line,
            fmt::format("<group name={}>: attribute 'with': {}. Check the attribute 'possible' of the resources",
                        quoted(member.name),
                        shared[0] || shared[1] ? "this group is not allowed on the preferred node of " + quoted(anchor.name)
                                               : "no node is allowed to run all the groups that stay with " + quoted(anchor.name)));
    }
    for (std::size_t const place : *anchor.companions.places) spec_.groups[place].possible = shared;
}

}  // namespace clusterd
