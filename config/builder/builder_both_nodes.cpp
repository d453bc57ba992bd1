// The rules for resources that run on both nodes: clones, replicated resources, and the groups that follow a replica.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/warm.hpp"
#include "config/advice/nearest.hpp"
#include "config/attributes.hpp"
#include "config/builder/builder.hpp"
#include "config/builder/depends.hpp"
#include "config/resource_types/reach.hpp"

#include <fmt/core.h>

#include <algorithm>

namespace clusterd {
namespace {

ResourceSpec const* first_with_trait(GroupSpec const& group, bool ResourceTraits::* trait) {
    auto const found = std::ranges::find_if(group.resources, [trait](ResourceSpec const& each) { return each.traits.*trait; });
    return found == group.resources.end() ? nullptr : &*found;
}

// The decision keeps the state of a mirror's copies under the DRBD name, and that of any other resource under its own name.
ResourceSpec const* mirror_of_drbd_resource(Spec const& spec, std::string const& name) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.mirrored && Attributes(resource.attributes).text("drbd") == name) return &resource;
    }
    return nullptr;
}

std::vector<std::string_view> replicated_names(Spec const& spec) {
    std::vector<std::string_view> names;
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources)
            if (resource.traits.replicated) names.emplace_back(resource.name);
    }
    return names;
}

void check_http_port(Validation& validation, ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    std::string const port = given.text("http-port");
    if (port.empty()) return;
    if (port == given.text("port"))
        validation.error(resource, "the attribute 'http-port' must differ from 'port'; use 8008, for example");
    validation.require_unique("http-port " + port, "the http-port " + port,
                              {fmt::format("<{} name=\"{}\">", resource.type, resource.name), resource.line});
}

void check_reach(Validation& validation, ResourceSpec const& resource) {
    if (!resource.attributes.contains("reach")) return;
    if (auto const objection = objection_to_reach(resource.attributes.at("reach")))
        validation.error(resource, "attribute 'reach': " + *objection);
}

void check_mark_name(Validation& validation, Spec const& spec, ResourceSpec const& resource) {
    if (ResourceSpec const* const mirror = mirror_of_drbd_resource(spec, resource.name)) {
        validation.error(resource, fmt::format("the name is also the DRBD name of the mirror {} at {}. Rename this resource",
                                               quoted(mirror->name), validation.place(mirror->line)));
    }
}

}  // namespace

void SpecBuilder::check_both_nodes() {
    for (GroupSpec const& group : spec_.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.traits.replicated) check_http_port(validation_, resource);
            check_reach(validation_, resource);
            if (resource.traits.replicated || resource.traits.copied) check_mark_name(validation_, spec_, resource);
            if (resource.traits.replicated)
                check_replicated(group, resource);
            else if (is_clone(resource))
                check_clone(group, resource);
        }
        check_finishing(group);
    }
    for (Reference const& reference : replica_references_) check_followed_replica(reference);
}

void SpecBuilder::check_clone(GroupSpec const& group, ResourceSpec const& clone) {
    for (std::string const& name : names_in(clone.depends)) {
        auto const needed = std::ranges::find(group.resources, name, &ResourceSpec::name);
        if (needed == group.resources.end() || is_clone(*needed)) continue;
        return validation_.error(
            clone, fmt::format("a resource with runs=\"both\" may depend only on resources that also have runs=\"both\", but the "
                               "resource depends on {0} ({1}). Remove the dependency, or let {0} depend on this resource. In a "
                               "group with order=\"listed\", list this resource first",
                               quoted(name), needed->type));
    }
}

void SpecBuilder::check_replicated(GroupSpec const& group, ResourceSpec const& resource) {
    auto const error = [&](std::string const& text) { validation_.error(resource, text); };
    if (ResourceSpec const* const first = first_with_trait(group, &ResourceTraits::replicated); first != &resource) {
        error(
            fmt::format("the group already has the replicated resource {} at {}, and a group can have only one. Move this "
                        "resource into a group of its own",
                        quoted(first->name), at(first->line)));
    }
    if (auto const needed = names_in(resource.depends); !needed.empty() && !resource.traits.agent_replicates) {
        error(
            fmt::format("a replicated resource cannot depend on {0}, because its server also runs on the node that does not own "
                        "the group. Remove the dependency, or let {0} depend on this resource. In a group with "
                        "order=\"listed\", list this resource first",
                        quoted(*needed.begin())));
    }
    if (is_warm(resource)) {
        error(fmt::format("a replicated resource already runs on both nodes. Remove the attribute '{}'",
                          is_clone(resource) ? "runs" : "warm"));
    }
    auto const link = static_cast<std::size_t>(Attributes(resource.attributes).number("link", 1));
    if (std::size_t const links = spec_.nodes[0].links.size(); links > 0 && link > links)
        error(fmt::format("attribute 'link': there is no link {}; the nodes' last <link> has the number {}", link, links));
}

void SpecBuilder::check_followed_replica(Reference const& reference) {
    std::string const place = reference.from + ": attribute 'follows-replica': ";
    auto const error = [&](std::string const& text) { problems_.error(reference.line, place + text); };
    GroupSpec const& group = spec_.groups[reference.group];
    auto const followed = find_by_name(spec_, reference.name);
    if (followed.resource == nullptr || !followed.resource->traits.replicated) {
        if (std::ranges::any_of(unknown_resources_, [&](auto const& unknown) { return unknown.second == reference.name; })) return;
        std::string const hint = problems_.full() ? std::string() : did_you_mean(reference.name, replicated_names(spec_));
        return error(quoted(reference.name) + " is not a replicated resource" +
                     (hint.empty() ? "; name a resource such as <postgres> or <redis> of another group" : hint));
    }
    if (followed.group == &group) {
        return error(quoted(reference.name) +
                     " is in this group, which runs where the primary is. Put the resources that follow "
                     "the replica into a second group, and set the attribute there");
    }
    if (ResourceSpec const* const own = first_with_trait(group, &ResourceTraits::replicated)) {
        return error("a group that follows a replica cannot have a replicated resource of its own. Move " + quoted(own->name) +
                     " into another group");
    }
    if (group.preferred || !group.apart.empty()) {
        problems_.warning(reference.line,
                          place + fmt::format("the replica determines where the group runs. Remove the attribute '{}'",
                                              group.preferred ? "preferred" : "apart"));
    }
}

}  // namespace clusterd
