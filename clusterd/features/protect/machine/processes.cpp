#include "clusterd/features/protect/machine/processes.hpp"

#include "clusterd/features/protect/machine/places.hpp"
#include "config/file_sets.hpp"
#include "config/resource_types/data_bystanders.hpp"

#include <algorithm>

namespace clusterd::applications {

std::string file_written_in(ServiceDescription const& service, std::string const& directory) {
    auto const file = std::ranges::find_if(service.written, [&directory](std::string const& each) {
        return lies_within(each, directory) && !is_bystanders_file(each);
    });
    return file == service.written.end() ? "" : *file;
}

Names paths_in_arguments(ServiceDescription const& service) {
    Names paths;
    for (machine::ProcessDescription const& process : service.looks) {
        std::string command;
        for (std::string const& word : process.arguments) command += word + " ";
        paths.merge(paths_in(command));
    }
    return paths;
}

ServiceDescription described_unit(std::string const& unit) {
    ServiceDescription service = machine::describe_service({.unit = unit}, {.unit = true});
    if (!service.is_complete)
        throw procedures::Stop{procedures::exit_failed, "systemd does not describe " + unit + ". Check the unit's name"};
    return service;
}

systemctl::Properties properties_of(std::string const& unit) {
    return described_unit(unit).properties;
}

}  // namespace clusterd::applications
