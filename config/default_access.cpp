#include "config/default_access.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "config/attributes.hpp"
#include "config/edit/xml_text.hpp"
#include "config/resource_types/reach.hpp"
#include "config/types.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <map>
#include <ranges>
#include <set>

namespace clusterd {
namespace {

constexpr auto tags_with_access = std::to_array<std::string_view>({"postgres", "mariadb", "redis", "file-share", "real-server"});

// A database, an NFS export or a real server in a text.
struct AccessPlace {
    AccessAttribute attribute;
    bool is_private = false;  // The default does not admit every host.
    // The attribute with the spaces before it. If it is missing, the range is empty and lies where it would be added.
    std::size_t begin = 0, end = 0;

    [[nodiscard]] bool is_omitted() const { return begin == end; }
    [[nodiscard]] bool changes_meaning() const { return is_private && is_omitted(); }
    // The unusual spaces tell the daemon's attribute from a user's own.
    [[nodiscard]] std::string daemons_spelling(std::string_view value) const {
        return fmt::format(" {} = '{}'", attribute.name, value);
    }
    [[nodiscard]] bool has_daemons(std::string_view value, std::string_view xml) const {
        return is_private && xml.substr(begin, end - begin) == daemons_spelling(value);
    }
};

std::string trimmed_value(editing::ElementText const& element, std::string_view name) {
    return std::string(trim(element.value(name)));
}

// The address of an application is not meant for its database. An OCF agent may be an address.
bool has_address_for_database(editing::ElementText const& group) {
    auto const leads_here = [](editing::ElementText const& each) {
        TypeInfo const* const type = find_type(each.tag);
        return each.tag == "ocf" || (type != nullptr && type->traits.leads_clients_here);
    };
    auto const is_application = [](editing::ElementText const& each) { return is_application_type(each.tag); };
    return std::ranges::any_of(group.children, leads_here) && std::ranges::none_of(group.children, is_application);
}

// Only the attribute `password-file` shows that the clients of a Redis need a password.
bool is_published(editing::ElementText const& database, bool has_address) {
    if (database.tag == "redis" &&
        (database.attribute("password-file") == nullptr || trimmed_value(database, "password-for") == "clusterd"))
        return false;
    return has_address || database.attribute("http-port") != nullptr || database.attribute("cluster-slots") != nullptr;
}

void locate_access(AccessPlace& place, editing::ElementText const& element) {
    editing::AttributeText const* const written = element.attribute(place.attribute.name);
    // An edit is not validated yet, so its element may have no attribute at all.
    std::size_t const last = element.attributes.empty() ? element.closing : element.attributes.back().end;
    place.begin = written != nullptr ? written->begin : last;
    place.end = written != nullptr ? written->end : last;
}

void add_real_servers(editing::ElementText const& resource, std::vector<AccessPlace>& places) {
    for (editing::ElementText const& server : resource.children)
        if (server.tag == "real-server" && trimmed_value(server, "check") == "https")
            locate_access(places.emplace_back(AccessPlace{{trimmed_value(resource, "name"), "tls-verify", "no"}, true}), server);
}

// In the order of the text.
std::vector<AccessPlace> access_places(std::string_view xml) {
    if (std::ranges::none_of(tags_with_access, [xml](std::string_view tag) { return xml.contains(tag); })) return {};
    editing::ElementText const root = editing::outline_of(xml);
    std::set<std::string> read_at_an_address;
    for (editing::ElementText const& group : root.children)
        if (group.attribute("follows-replica") != nullptr && has_address_for_database(group))
            read_at_an_address.insert(trimmed_value(group, "follows-replica"));
    std::vector<AccessPlace> places;
    for (editing::ElementText const& group : root.children) {
        for (editing::ElementText const& element : group.children) {
            add_real_servers(element, places);
            bool const is_share = element.tag == "file-share";
            if (!std::ranges::contains(tags_with_access, element.tag) || (is_share && trimmed_value(element, "protocol") != "nfs"))
                continue;
            std::string const name = trimmed_value(element, "name");
            AccessPlace place{{name, is_share ? "clients" : "reach", is_share ? "*" : reach_of_all}};
            place.is_private =
                is_share || !is_published(element, read_at_an_address.contains(name) || has_address_for_database(group));
            locate_access(place, element);
            places.push_back(std::move(place));
        }
    }
    return places;
}

bool is_reach(AccessPlace const& place) {
    return place.attribute.name == "reach";
}

std::map<std::string, AccessPlace> omitted_reaches(std::string_view xml) {
    std::map<std::string, AccessPlace> places;
    for (AccessPlace const& place : access_places(xml))
        if (is_reach(place) && place.is_omitted()) places.emplace(place.attribute.resource, place);
    return places;
}

void set_omitted_reaches(Spec& spec, std::string_view xml, char const* reach) {
    auto const places = omitted_reaches(xml);
    for (GroupSpec& group : spec.groups)
        for (ResourceSpec& resource : group.resources)
            if (auto const place = places.find(resource.name); place != places.end() && place->second.is_private)
                resource.attributes["reach"] = reach;
}

// Clients know a server by its port, whatever the resource is called.
std::string reach_at_port_of(ResourceSpec const& database, Spec const& spec) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& each : group.resources)
            if (each.type == database.type &&
                Attributes(each.attributes).text("port") == Attributes(database.attributes).text("port"))
                return Attributes(each.attributes).text("reach", reach_of_all);
    return reach_of_nodes;
}

}  // namespace

std::vector<AccessAttribute> omitted_access(std::string_view xml) {
    std::vector<AccessAttribute> found;
    for (AccessPlace const& place : access_places(xml))
        if (place.changes_meaning()) found.push_back(place.attribute);
    return found;
}

std::vector<AccessAttribute> undecided_access(std::string_view stored) {
    std::vector<AccessAttribute> found;
    for (AccessPlace const& place : access_places(stored))
        if (place.changes_meaning() || place.has_daemons(place.attribute.open, stored)) found.push_back(place.attribute);
    return found;
}

std::string with_private_access(std::string xml) {
    for (AccessPlace const& place : access_places(xml) | std::views::reverse)
        if (is_reach(place) && place.changes_meaning()) xml.insert(place.begin, place.daemons_spelling(reach_of_nodes));
    return xml;
}

std::string with_former_access(std::string stored) {
    for (AccessPlace const& place : access_places(stored) | std::views::reverse) {
        if (place.changes_meaning())
            stored.insert(place.begin, place.daemons_spelling(place.attribute.open));
        else if (is_reach(place) && place.has_daemons(reach_of_nodes, stored))
            stored.erase(place.begin, place.end - place.begin);
    }
    return stored;
}

void close_private_databases(Spec& spec, std::string_view xml) {
    set_omitted_reaches(spec, xml, reach_of_nodes);
}

void reopen_former_access(Spec& spec, std::string_view stored) {
    set_omitted_reaches(spec, stored, reach_of_all);
}

std::string with_same_reach(std::string edited, std::string_view original) {
    auto const before = omitted_reaches(original);
    for (AccessPlace const& place : access_places(edited) | std::views::reverse) {
        auto const former = before.find(place.attribute.resource);
        if (is_reach(place) && place.is_omitted() && former != before.end() && former->second.is_private != place.is_private)
            edited.insert(place.begin, fmt::format(" reach=\"{}\"", place.is_private ? reach_of_all : reach_of_nodes));
    }
    return edited;
}

std::optional<std::string> objection_to_omission(Spec const& active, Spec const& proposed, std::string_view xml) {
    for (auto const& [name, place] : omitted_reaches(xml)) {
        ResourceSpec const* const database = find_by_name(proposed, name).resource;
        if (!place.is_private || database == nullptr) continue;
        if (std::string const reach = reach_at_port_of(*database, active); reach != reach_of_nodes)
            return fmt::format(
                "<{} name=\"{}\"> in line {} has no attribute 'reach', so the other machines that can connect today would be "
                "locked out. Write reach=\"{}\" to keep their access, or reach=\"nodes\" to end it",
                database->type, name, database->line, reach);
    }
    return std::nullopt;
}

}  // namespace clusterd
