#include "clusterd/features/protect/command/conversion.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/attributes.hpp"
#include "config/edit/dependencies.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/finishing.hpp"
#include "config/edit/xml_text.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::protect {
namespace {

// An element without content if there is none.
editing::ElementText child_called(editing::ElementText const& parent, std::string const& name) {
    auto const child =
        std::ranges::find_if(parent.children, [&name](auto const& each) { return trim(each.value("name")) == name; });
    return child == parent.children.end() ? editing::ElementText() : *child;
}

// A command writes only patient checks of the service itself.
bool may_be_guessed(editing::ElementText const& check, std::string const& host, editing::ElementText const& group) {
    auto const has_host = [&host](editing::ElementText const& each) {
        return each.tag == "ip-address" && each.value("address").starts_with(host + "/");
    };
    bool const is_own = host == "127.0.0.1" || host == "::1" || std::ranges::any_of(group.children, has_host);
    return check.attribute("patience") != nullptr || (is_own && check.attribute("timeout") == nullptr);
}

}  // namespace

std::string without_finishing(std::string const& xml, applications::Plan& plan) {
    if (plan.data.empty() && plan.databases.empty() && plan.timers.empty()) return xml;
    std::string const changed = editing::without_finishing(xml, plan.group);
    if (changed != xml) plan.notes.emplace_back(editing::end_of_finishing_note);
    return changed;
}

std::string with_present_ports(std::string const& xml, applications::Facts const& facts, applications::Plan& plan) {
    editing::TextEditor editor(xml);
    editing::ElementText const group = child_called(editing::outline_of(xml), plan.group);
    for (editing::ElementText const& service : group.children) {
        auto const unit = std::ranges::find(facts.units, service.value("unit"), &applications::UnitFacts::name);
        if (unit == facts.units.end() || unit->listeners.empty()) continue;
        for (editing::ElementText const& check : service.children) {
            auto const url = parse_url(check.value("url"));
            std::string const port = url ? std::to_string(url->port) : check.value("port");
            auto const is_checked = [&port](auto const& each) { return std::to_string(each.second) == port; };
            std::string const host = url ? url->host : check.value("address");
            if (port.empty() || !may_be_guessed(check, host, group) || std::ranges::any_of(unit->listeners, is_checked)) continue;
            auto const is_elsewhere = [&host](auto const& each) {
                return !each.first.empty() && each.first != "0.0.0.0" && each.first != host;
            };
            auto const best =
                std::ranges::min(unit->listeners, {}, [&](auto const& each) { return std::pair(is_elsewhere(each), each.second); });
            if (!parse_address(host) || (is_elsewhere(best) && best.first != "127.0.0.1")) continue;
            editor.remove(check);
            editor.append(service, {editing::port_check_line(is_elsewhere(best) ? best.first : host, best.second)});
            plan.notes.push_back(
                fmt::format("{} no longer listens on port {}, so port {} is checked instead.", unit->name, port, best.second));
        }
    }
    return editor.result();
}

std::string with_database_dependencies(std::string const& xml, Spec const& spec, std::string const& name) {
    return editing::with_dependencies_where(xml, *find_group(spec, name),
                                            [](ResourceSpec const& service, ResourceSpec const& database) {
                                                return service.type == "service" && !is_warm(service) && database.traits.replicated;
                                            });
}

std::string with_servers_before_address(std::string const& xml, GroupSpec const& group, Profiles const& profiles) {
    auto const is_managed_server = [&profiles](ResourceSpec const& each) {
        return each.type == "service" && profile_of_unit(profiles, Attributes(each.attributes).text("unit")).precedes_address;
    };
    auto const has_managed_server = [&group](ResourceSpec const& share) {
        return std::ranges::any_of(group.resources,
                                   [&share](ResourceSpec const& each) { return editing::is_server_of(each, share); });
    };
    return editing::with_dependencies_where(xml, group, [&](ResourceSpec const& dependent, ResourceSpec const& needed) {
        return editing::is_server_of(needed, dependent) || (dependent.traits.floating_address && needed.affects_group &&
                                                            (is_managed_server(needed) || has_managed_server(needed)));
    });
}

procedures::Texts shares_of_units(GroupSpec const& group, procedures::Texts const& units) {
    procedures::Texts names;
    for (ResourceSpec const& each : group.resources)
        if (auto const servers = editing::server_units_of(each); std::ranges::find_first_of(servers, units) != servers.end())
            names.push_back(each.name);
    return names;
}

}  // namespace clusterd::tool::protect
