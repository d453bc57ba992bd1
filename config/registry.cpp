// Collects the descriptors that registry.inc lists.
#include "config/types.hpp"

#include <algorithm>

namespace clusterd {

#define RESOURCE_TYPE(descriptor, factory, readiness) TypeInfo descriptor();
#define HEALTH_CHECK(descriptor, factory) TypeInfo descriptor();
#include "config/registry.inc"
#undef RESOURCE_TYPE
#undef HEALTH_CHECK

namespace {

TypeInfo const* find_descriptor(std::vector<TypeInfo> const& table, std::string_view name) {
    auto const found = std::find_if(table.begin(), table.end(), [name](TypeInfo const& info) { return info.name == name; });
    return found == table.end() ? nullptr : &*found;
}

TypeInfo const& descriptor_or_empty(TypeInfo const* found) {
    static TypeInfo const empty{};
    return found != nullptr ? *found : empty;
}

}  // namespace

std::vector<TypeInfo> const& resource_types() {
    static std::vector<TypeInfo> const table{
#define RESOURCE_TYPE(descriptor, factory, readiness) descriptor(),
#define HEALTH_CHECK(descriptor, factory)
#include "config/registry.inc"  // NOLINT(readability-duplicate-include): the macros differ each time.
#undef RESOURCE_TYPE
#undef HEALTH_CHECK
    };
    return table;
}

std::vector<TypeInfo> const& agents() {
    static std::vector<TypeInfo> const table{
#define RESOURCE_TYPE(descriptor, factory, readiness)
#define HEALTH_CHECK(descriptor, factory) descriptor(),
#include "config/registry.inc"  // NOLINT(readability-duplicate-include): the macros differ each time.
#undef RESOURCE_TYPE
#undef HEALTH_CHECK
    };
    return table;
}

TypeInfo const* find_type(std::string_view name) {
    return find_descriptor(resource_types(), name);
}

TypeInfo const* find_agent(std::string_view name) {
    return find_descriptor(agents(), name);
}

TypeInfo const& descriptor_of(ResourceSpec const& resource) {
    return descriptor_or_empty(find_type(resource.type));
}

TypeInfo const& descriptor_of(HealthSpec const& check) {
    return descriptor_or_empty(find_agent(check.type));
}

OnChange on_change_of(std::string_view type, std::string_view attribute) {
    TypeInfo const& info = descriptor_or_empty(find_type(type));
    if (auto const row = std::ranges::find(info.attributes, attribute, &Attribute::name); row != info.attributes.end())
        return row->on_change;
    for (auto const& [name, on_change] : info.derived)
        if (name == attribute.substr(0, attribute.find(' '))) return on_change;
    return OnChange::restart;
}

}  // namespace clusterd
