// See resource_context.hpp.
#include "clusterd/adapters/hosts/resource_context.hpp"

#include "clusterd/core/model/hold.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "clusterd/wire/unit_rules.hpp"
#include "config/resource_types/address_lists.hpp"
#include "config/text/interfaces.hpp"
#include "config/types.hpp"

#include <algorithm>

namespace clusterd {
namespace {

bool runs_a_program(ResourceSpec const& resource) {
    return descriptor_of(resource).runs_program;
}

bool depends_on_a_program(GroupSpec const& group, ResourceSpec const& resource) {
    std::set<std::string> const below = with_dependencies(group, resource.name);
    return std::any_of(group.resources.begin(), group.resources.end(), [&](ResourceSpec const& other) {
        // A route often needs a server, such as a VPN, but only a script is likely to remove a route that is in its way.
        if (descriptor_of(resource).adds_route) return other.type == "script" && below.contains(other.name);
        bool const is_volume = descriptor_of(other).provides_volume || (other.traits.mirrored && !descriptor_of(resource).mounts);
        bool const provides = runs_a_program(other) || (is_volume && other.name != resource.name);
        return provides && below.contains(other.name);
    });
}

std::vector<std::string> all_mount_points(Spec const& spec) {
    std::vector<std::string> points;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources)
            if (descriptor_of(resource).mounts) points.push_back(resource.attributes.at("mount"));
    return points;
}

void add_commands_with_provided_files(GroupSpec const& group, std::set<std::string>& found) {
    auto const is_command = [](ResourceSpec const& r) { return r.type == "process" || r.type == "script"; };
    if (std::ranges::none_of(group.resources, is_command)) return;
    bool provides = !group.after.empty() || group.companions.places != nullptr || !group.hooks.empty();
    std::set<std::string_view> addresses;
    for (ResourceSpec const& r : group.resources) {
        provides = provides || descriptor_of(r).mounts || r.traits.holds_shared_data();
        if (r.traits.floating_address && r.depends == Dependency{}) addresses.insert(r.name);
    }
    auto const is_address = [&addresses](std::string const& name) { return addresses.contains(name); };
    for (ResourceSpec const& r : group.resources)
        if (is_command(r) && (provides || !fulfilled(r.depends, is_address))) found.insert(r.name);
}

}  // namespace

void choose_values_of_node(ResourceSpec& resource, std::string const& node) {
    AttributeMap& given = resource.attributes;
    for (char const* const name : {"address", "group-addresses"})
        if (auto const it = given.find(name); it != given.end() && it->second.find('=') != std::string::npos)
            given[name] = addresses_on(it->second, node);
    if (given.contains("interface")) given["interface"] = interface_on(given.at("interface"), node);
    for (HealthSpec& check : resource.health)
        if (auto const it = check.attributes.find("interface"); it != check.attributes.end())
            it->second = interface_on(it->second, node);
}

std::set<std::string> commands_with_provided_files(Spec const& spec) {
    std::set<std::string> found;
    for (GroupSpec const& group : spec.groups) add_commands_with_provided_files(group, found);
    return found;
}

std::map<std::string, std::string> rules_of_units(Spec const& spec) {
    std::map<std::string, std::string> rules;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!obeys_unit(resource) || is_clone(resource)) continue;
            UnitRules made{.keeps_restart = !resource.written.restart};
            for (FilesSpec const& files : group.files)
                (files.validate.empty() ? made.files : made.tested_files).push_back(files.path);
            for (ResourceSpec const& other : group.resources)
                if (other.type == "data") made.data.push_back(other.attributes.at("path"));
            rules[resource.name] = unit_rules_json(made);
        }
    return rules;
}

InspectionRequests::InspectionRequests(Spec const& spec, GroupSpec const& group, std::optional<Readiness> const& peer)
    : spec_(spec), group_(group), peer_(peer) {
    for (ResourceSpec const& r : group.resources) {
        if (descriptor_of(r).mounts) common_.elsewhere.push_back(r.attributes.at("mount"));
        if (descriptor_of(r).registers_name) common_.dns_names.push_back(r.attributes.at("dns-name"));
        if (!descriptor_of(r).traits.floating_address) continue;
        if (auto const list = parse_address_list(r.attributes.at("address")))
            for (ListedAddress const& listed : *list) common_.addresses.push_back(listed.text.substr(0, listed.text.find('/')));
    }
}

InspectionRequest InspectionRequests::of(ResourceSpec const& resource, bool owned) const {
    // A group may have hundreds of addresses, and none of them needs to know the others.
    InspectionRequest request =
        descriptor_of(resource).traits.floating_address ? InspectionRequest{.elsewhere = common_.elsewhere} : common_;
    request.runs_here = owned;
    if (owned) return request;
    if (descriptor_of(resource).may_be_provided) request.provided = depends_on_a_program(group_, resource);
    if (descriptor_of(resource).serves_any_mount)
        request.elsewhere = all_mount_points(spec_);  // Its directory may be another group's.
    if (!peer_) return request;
    for (auto const& [name, setting] : peer_->settings)
        if (name == resource.name && (setting.kind == Setting::user || setting.kind == Setting::group))
            (setting.kind == Setting::user ? request.users : request.groups).push_back(setting.name);
    return request;
}

}  // namespace clusterd
