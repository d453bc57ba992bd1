// See config/resource_types/storage_rules.hpp.
#include "config/resource_types/storage_rules.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/protection.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/shared_storage.hpp"

#include <algorithm>

namespace clusterd {
namespace {

// With this limit, a name fits the device mapper's 127 bytes unless it consists mostly of hyphens.
constexpr std::size_t longest_object_name = 100;

bool is_letter_or_digit(char character) {
    return (character >= 'a' && character <= 'z') || (character >= 'A' && character <= 'Z') ||
           (character >= '0' && character <= '9');
}

void validate_users_of(Spec const& spec, GroupSpec const& home, ResourceSpec const& provider, Validation& file) {
    std::string const name = quoted(provider.name);
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& user : group.resources) {
            if (&user == &provider || !user.traits.on_shared_disk || !provides_device(provider, device_of(user))) continue;
            if (&group != &home)
                file.error(user, "the device comes from " + name + " at " + file.place(provider.line) +
                                     ", which is in another group; put both resources in the same group");
            else if (!with_dependencies(group, user.name).contains(provider.name))
                file.error(user, "the device comes from " + name + ", but the resource does not depend on " + provider.name +
                                     "; add depends=" + name);
        }
    }
}

}  // namespace

Attribute protection_attribute() {
    return {.name = "protection",
            .kind = AttributeKind::choice,
            .description =
                "how a failed node is prevented from writing; this attribute is not needed if the resource depends on a "
                "mirror or on a resource that has a protection",
            .choices = {"permit", "fence"}};
}

void validate_object_name(ElementValidation const& element, std::string const& attribute, std::string_view punctuation) {
    if (!element.given.given(attribute)) return;
    std::string const name = element.given.text(attribute);
    bool const plain = std::ranges::all_of(name, [punctuation](char character) {
        return is_letter_or_digit(character) || punctuation.find(character) != std::string_view::npos;
    });
    if (plain && !name.empty() && name.size() <= longest_object_name && (is_letter_or_digit(name[0]) || name[0] == '_')) return;
    element.attribute_error(attribute, quoted(name) + " is not a valid name; use at most 100 letters, digits and the characters " +
                                           std::string(punctuation) + ", and start with a letter or a digit");
}

bool is_protected_from_outside(GroupSpec const& group, ResourceSpec const& resource) {
    return waits_for_fence(group) || rests_on_reservation(group, resource) || rests_on_mirror(group, resource);
}

bool accepts_permit(GroupSpec const& group, ResourceSpec const& resource, Validation const& file) {
    if (resource.attributes.contains("protection")) return true;
    auto const needed = with_dependencies(group, resource.name);
    return std::ranges::any_of(group.resources, [&](ResourceSpec const& below) {
        if (!needed.contains(below.name)) return false;
        if (below.traits.reservable) return file.noted(accepts_permit_note(below.name));
        // A filesystem's setting covers the files on that filesystem, but not another filesystem that is mounted below it.
        bool const covers = below.type != "filesystem" || resource.type == "vm";
        return covers && below.traits.on_shared_disk && below.attributes.contains("protection");
    });
}

void require_protection(Spec const& spec, std::string_view type, std::string const& noun, Validation& file) {
    for (GroupSpec const& group : spec.groups) {
        for (ResourceSpec const& resource : group.resources) {
            if (resource.type != type || is_protected_from_outside(group, resource) || accepts_permit(group, resource, file))
                continue;
            file.error(resource, "only the expiry of the permit to run resources would stop a hung node from writing to " + noun +
                                     ". Make the resource depend on a <disk> with protection=\"reservation\", add fence devices "
                                     "and protection=\"fence\", or accept the risk with protection=\"permit\"");
        }
    }
}

std::string device_mapper_spelling(std::string_view lvm_name) {
    std::string spelling;
    for (char const character : lvm_name) spelling.append(character == '-' ? 2 : 1, character);
    return spelling;
}

bool provides_device(ResourceSpec const& provider, std::string const& device) {
    Attributes const attributes(provider.attributes);
    if (provider.type == "luks") return device == "/dev/mapper/" + attributes.text("mapping");
    if (provider.type != "lvm") return false;
    std::string const group = attributes.text("volume-group");
    std::string const volume = attributes.text("logical-volume");
    std::string const link = "/dev/" + group + "/";
    std::string const mapped = "/dev/mapper/" + device_mapper_spelling(group) + "-";
    if (!volume.empty()) return device == link + volume || device == mapped + device_mapper_spelling(volume);
    return device.starts_with(link) || (device.starts_with(mapped) && !device.starts_with(mapped + "-"));
}

void validate_users_of_devices(Spec const& spec, std::string_view type, Validation& file) {
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& provider : group.resources)
            if (provider.type == type) validate_users_of(spec, group, provider, file);
}

}  // namespace clusterd
