// See first_format.hpp.
#include "config/first_format.hpp"

#include "config/builder/problems.hpp"
#include "config/text/interfaces.hpp"
#include "config/text/values.hpp"
#include "config/types.hpp"

#include <tinyxml2.h>
#include <algorithm>
#include <set>

namespace clusterd {
namespace {

// What the first release accepts; a ! marks a required attribute. This table never changes, so a new element or attribute is
// recognised as an addition without being listed anywhere. A new value of an old attribute needs a line in is_added_value().
constexpr std::pair<std::string_view, std::string_view> first_format_attributes[] = {
    {"cluster", "name! version"},
    {"node", "name!"},
    {"link", "address! port"},
    {"quorum", "disk url header-file ca-file certificate-file certificate-key-file s3-key-file s3-region"},
    {"timing", "profile heartbeat suspect permit kill"},
    {"watchdog", "device! timeout"},
    {"fence", "name! node! agent! action always timeout every"},
    {"metrics", "address port"},
    {"alert", "command webhook webhook-file header-file severity timeout"},
    {"network", "name! interface! ping"},
    {"group", "name! preferred failback failover-limit failover-period start priority apart after"},
    {"resource", "name! depends possible affects-group retry-after online-timeout offline-timeout isolate"},
    {"param", "name! value value-file"},
    {"health", "type! every timeout failures unknown-failures"},
    {"restart", "limit period delay"},
    {"disk", "device! uuid size check-every check-timeout protection"},
    {"dummy", "start-delay stop-delay probe-delay fail-start fail-stop state-file crash-after"},
    {"filesystem", "device! mount! type! options fsck protection"},
    {"ip-address", "address! interface! announce probe-conflict"},
    {"process",
     "command! stop-command stop-signal stop-timeout environment environment-file user "
     "working-directory ready warm"},
    {"script", "start! stop! status! environment environment-file user working-directory status-every"},
    {"service", "unit! warm"},
    {"ocf", "agent! monitor-every monitor-timeout check-level check-every"},
    {"file-share",
     "protocol! path! share read-only comment browseable guest valid-users server clients squash "
     "export-id grace options"},
    {"network-name", "dns-name! zone server! port address ttl key-file! remove check-every"},
    {"route", "destination! gateway interface source metric table"},
    {"print-queue", "queue device! model ppd info location shared wait check-every cups-socket"},
    {"mirror", "drbd! check-every"},
    {"health type=http",
     "url! status body header method tls-verify ca-file connect request-header request-header-file "
     "user password-file"},
    {"health type=tcp", "address! port! send expect"},
    {"health type=process", "min max"},
    {"health type=exec", "command! environment-file"},
    {"health type=ping", "address!"},
    {"health type=arp", "address! interface!"},
    {"health type=dns", "address! port name! record answer"},
    {"health type=redis", "address! port user password-file role"},
    {"health type=postgres", "address! port user password-file database query"},
    {"health type=nfs", "address! port version"},
    {"health type=smb", "address! port share user password-file"},
    {"health type=unit", "unit!"},
    {"health type=certificate", "url! connect days"},
    {"health type=disk", "path! min-free"},
    {"health type=pressure", "of! degraded failed"},
    {"health type=load", "degraded failed"},
};

bool is_added_value(std::string_view name, std::string_view value) {
    if (name == "profile") return value == "ultra";
    if (name == "unit") return !value.ends_with(".service");
    if (name == "address" || name == "gateway") {
        if (split_blanks(value).size() > 1 && (name == "gateway" || value.find('/') != std::string_view::npos)) return true;
    }
    if (name == "interface") return !per_node_interfaces(value).empty();
    if (auto const prefix = parse_address_prefix(value); name == "address" && prefix) return is_link_local(prefix->address);
    if (name != "export-id") return false;
    auto const number = parse_integer(value);
    return number && *number == 0;
}

// Empty if the first release does not have the element.
std::vector<std::string> first_format_names(tinyxml2::XMLElement const& element) {
    auto const names_of = [](std::string_view key) {
        for (auto const& [name, attributes] : first_format_attributes)
            if (name == key) return std::string(attributes);
        return std::string();
    };
    std::string const tag = element.Name();
    std::string const own = names_of(tag == "health" ? "health type=" + std::string(element.Attribute("type")) : tag);
    if (own.empty()) return {};
    return split_blanks(own + " " + names_of(tag == "health" ? "health" : find_type(tag) != nullptr ? "resource" : ""));
}

// The first release needs a node on which all resources of a group are possible.
bool has_resources_for_each_node(tinyxml2::XMLElement const& group) {
    std::set<std::string> only_nodes;
    for (auto const* resource = group.FirstChildElement(); resource != nullptr; resource = resource->NextSiblingElement()) {
        char const* const possible = resource->Attribute("possible");
        auto const words = split_blanks(possible != nullptr ? possible : "");
        if (std::set<std::string>(words.begin(), words.end()).size() == 1) only_nodes.insert(words.front());
    }
    return only_nodes.size() > 1;
}

std::optional<std::string> addition_in_element(tinyxml2::XMLElement const& element) {
    std::string const tag = element.Name();
    std::string const type = tag == "health" ? " type=" + quoted(element.Attribute("type")) : "";
    std::string const place = "<" + tag + type + "> in line " + std::to_string(element.GetLineNum());
    auto names = first_format_names(element);
    if (names.empty()) return place;
    if (tag == "filesystem" && element.Attribute("type", "ext4") == nullptr && element.Attribute("type", "xfs") == nullptr)
        return place + " with a type other than ext4 and xfs";
    if (auto const* check = tag == "group" ? element.FirstChildElement("health") : nullptr)
        return "<health> directly in a <group> in line " + std::to_string(check->GetLineNum());
    if (tag == "group" && has_resources_for_each_node(element)) return place + " with different addresses for each node";
    if (tag == "route" && element.Attribute("gateway") == nullptr && element.Attribute("interface") == nullptr)
        return place + " without the attribute 'interface'";
    for (std::string& name : names) {
        if (!name.ends_with('!')) continue;
        name.pop_back();
        if (element.Attribute(name.c_str()) == nullptr) return place + " without the attribute '" + name + "'";
    }
    for (auto const* attribute = element.FirstAttribute(); attribute != nullptr; attribute = attribute->Next()) {
        std::string const name = attribute->Name();
        bool const known = name.find(':') != std::string::npos || std::find(names.begin(), names.end(), name) != names.end();
        if (!known) return "the attribute '" + name + "' of " + place;
        if (is_added_value(name, attribute->Value())) return name + "=" + quoted(attribute->Value()) + " of " + place;
    }
    for (auto const* child = element.FirstChildElement(); child != nullptr; child = child->NextSiblingElement())
        if (auto found = addition_in_element(*child)) return found;
    return std::nullopt;
}

}  // namespace

std::optional<std::string> addition_to_first_format(std::string const& xml) {
    tinyxml2::XMLDocument document;
    document.Parse(xml.data(), xml.size());
    return document.RootElement() != nullptr ? addition_in_element(*document.RootElement()) : std::nullopt;
}

}  // namespace clusterd
