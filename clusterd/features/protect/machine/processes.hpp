// What `protect` asks of the descriptions of services.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"
#include "clusterd/platform/machine/service/description.hpp"

namespace clusterd::applications {

using machine::ServiceDescription;

// A file that the processes write in the directory, or an empty text. The machine's own files there do not count.
std::string file_written_in(ServiceDescription const& service, std::string const& directory);

// The paths in the processes' command lines.
Names paths_in_arguments(ServiceDescription const& service);

// These ask systemd, and throw Stop if it does not respond.
ServiceDescription described_unit(std::string const& unit);
systemctl::Properties properties_of(std::string const& unit);

}  // namespace clusterd::applications
