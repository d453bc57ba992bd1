#include "clusterd/features/standby/model/machine_differences.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>
#include <sstream>
#include <tuple>

namespace clusterd::machine {
namespace {

bool has_all_words(std::string const& text, std::string const& wanted) {
    std::istringstream words(wanted);
    for (std::string word; words >> word;)
        if ((" " + text + " ").find(" " + word + " ") == std::string::npos) return false;
    return true;
}

bool affects_takeover(Fact const& owner, Fact const& standby) {
    if (owner.value.empty()) return !standby.paired && standby.need == Need::equal && !standby.essence.empty();
    // `protect` makes nobody an administrator of the other node.
    if (owner.kind == FactKind::user) return !has_all_words(standby.essence + " sudo wheel admin", owner.essence);
    if (owner.need == Need::all_words) return !has_all_words(standby.essence, owner.essence);
    if (owner.need == Need::not_older) return ::strverscmp(standby.essence.c_str(), owner.essence.c_str()) < 0;
    return owner.need == Need::equal && owner.essence != standby.essence;
}

std::string remedy_for(Fact const& fact, std::string const& standby) {
    switch (fact.kind) {
        case FactKind::package:
            return fmt::format("Install the same version of {} on {}.", fact.name, standby);
        case FactKind::unit:
            return fmt::format("Make the unit on {} like the owner's, and run 'systemctl daemon-reload' there.", standby);
        case FactKind::user:
            return fmt::format("Give {} the user {}, with the same groups.", standby, fact.name);
        case FactKind::route:
            return fmt::format("Add the route on {}, or add a <route> to the group.", standby);
        case FactKind::kernel:
            return fmt::format("Set the same value on {}, with sysctl and in /etc/sysctl.d.", standby);
        default:
            if (fact.name.ends_with("/postgresql.auto.conf"))
                return "Run ALTER SYSTEM on the primary, and then 'clusterctl reload RESOURCE'.";
            if (fact.need == Need::all_words) return fmt::format("Install the package that has this file on {}.", standby);
            return "Make the contents equal on both nodes. A <files> element in the group keeps them equal.";
    }
}

// A hash would let any user test guesses of a password in the file.
std::vector<std::string> public_values(FactKind kind, std::string const& first, std::string const& second) {
    if (!has_content(kind)) return {first, second};
    if (!first.empty() && !second.empty()) return {"differs", "differs"};
    return {first.empty() ? "" : "present", second.empty() ? "" : "present"};
}

using FactPair = std::array<Fact const*, 2>;

std::optional<Difference> difference_in(FactPair const& listed, Spec const& spec, Decision const& decision) {
    Fact const none;
    Fact const& any = *listed[listed[0] == nullptr ? 1 : 0];
    FactPair facts = listed;
    std::ranges::replace(facts, static_cast<Fact const*>(nullptr), &none);
    if ((any.paired && facts != listed) || facts[0]->value == facts[1]->value) return std::nullopt;
    Difference found{.id = kind_word(any.kind) + ":" + any.name,
                     .kind = any.kind,
                     .name = any.name,
                     .group = any.group,
                     .resource = any.resource,
                     .values = public_values(any.kind, facts[0]->value, facts[1]->value)};
    // Everybody can read it, so it is too short to identify a file's content.
    found.checksum = digest_of(facts[0]->value + "\n" + facts[1]->value).substr(0, 4);
    auto const state = decision.groups.find(any.group);
    if (state == decision.groups.end()) return found;
    NodeIndex const owner = state->second.owner;
    found.standby = spec.nodes[at(other(owner))].name;
    found.affects_takeover = affects_takeover(*facts[at(owner)], *facts[at(other(owner))]);
    if (found.affects_takeover) found.next = remedy_for(any, found.standby);
    return found;
}

}  // namespace

Comparison compare_surveys(Survey const& first, Survey const& second, Spec const& spec, Decision const& decision) {
    Comparison result{.nodes = {spec.nodes[0].name, spec.nodes[1].name}};
    std::map<std::tuple<FactKind, std::string_view, std::string_view>, FactPair> pairs;
    std::array const surveys{&first, &second};
    for (std::size_t node = 0; node < 2; ++node) {
        // The group of a route follows from its gateway, which may differ.
        for (Fact const& fact : surveys[node]->facts)
            pairs[{fact.kind, fact.name, fact.resource.empty() ? std::string_view() : fact.group}][node] = &fact;
        for (FactKind const kind : surveys[node]->unknown)
            result.not_compared.push_back(kind_word(kind) + " on " + result.nodes[node]);
    }
    for (auto const& [key, facts] : pairs) {
        std::size_t const lacking = facts[0] == nullptr ? 0 : 1;
        if (facts[lacking] == nullptr && std::ranges::count(surveys[lacking]->unknown, std::get<0>(key)) > 0) continue;
        auto found = difference_in(facts, spec, decision);
        if (!found) continue;
        found->acknowledged = std::ranges::any_of(first.acknowledged, [&](Acknowledgement const& each) {
            return each.in == found->id && (each.values.empty() || each.values == found->checksum);
        });
        // Several groups can depend on the same thing.
        if (result.differences.empty() || result.differences.back().id != found->id)
            result.differences.push_back(std::move(*found));
        else if (found->affects_takeover && !result.differences.back().affects_takeover)
            result.differences.back() = std::move(*found);
    }
    return result;
}

}  // namespace clusterd::machine
