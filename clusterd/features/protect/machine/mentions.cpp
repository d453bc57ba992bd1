#include "clusterd/features/protect/machine/mentions.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "clusterd/platform/machine/configuration_walk.hpp"

#include <algorithm>

namespace clusterd::applications {
namespace {

// The package's configuration is then that of its main unit, as Apache's is for apache-htcacheclean.
bool is_helper_of_server(MachineInventory const& inventory, std::string const& unit,
                         std::map<std::string, std::string> const& packages) {
    return std::ranges::any_of(packages, [&](auto const& owned) {
        std::string const main = owned.second + ".service";
        return main != unit && inventory.services.contains(main) && !profile_of_unit(inventory.profiles, main).units.empty();
    });
}

}  // namespace

UnitMentions const& mentions_of_unit(MachineInventory const& inventory, std::string const& unit) {
    auto const [entry, is_new] = inventory.mentions.try_emplace(unit);
    if (!is_new) return entry->second;
    ResourceSpec service;
    service.type = "service";
    service.attributes = {{"unit", unit}};
    machine::Footprint footprint = machine::footprint_of(service);
    if (!footprint.is_known)
        if (auto const packages = machine::package_manager().owners(footprint.unit_files);
            packages && !is_helper_of_server(inventory, unit, *packages))
            machine::add_packaged_configuration(footprint, *packages);
    Names files = footprint.unit_files;
    for (auto const& [path, file] : machine::walk_configuration(footprint, {}).files)
        if (!file.is_directory && file.origin != machine::Origin::mentioned && !machine::is_dormant(path)) files.insert(path);
    for (std::string const& file : files) {
        std::string const text = machine::text_of_file(file);
        entry->second.ports.merge(local_ports_in(text));
        for (std::string const& path : paths_in(text))
            entry->second.paths.insert(path.starts_with("/var/run/") ? path.substr(4) : path);
    }
    return entry->second;
}

}  // namespace clusterd::applications
