// Reads the JSON that podman and Docker print. Pure. A text has at most 32 MiB, and anything unexpected in it counts as absent.
#pragma once

#include "clusterd/features/protect/machine/containers/container.hpp"

namespace clusterd::applications {

// From `container inspect`.
std::vector<Container> containers_in(std::string const& engine, std::string_view json);

// Fills in the request or the arguments that create the container again, or else its obstacle. `image` names its image, and
// `partners` has the name of each of its partners.
void write_creation(Container& container, std::string const& image, std::map<std::string, std::string> const& partners);

struct ImageFacts {
    procedures::Texts names = {};
    std::int64_t bytes = 0;
};
ImageFacts image_in(std::string_view json);

// From `network inspect` and `volume inspect`. The error says why the other node cannot have the object.
Result<procedures::EngineObject> network_in(std::string_view json);
Result<procedures::EngineObject> volume_in(std::string_view json);

// The files in the output of `diff` that may be state, and lie outside the container's mounts.
procedures::Texts own_files_in(std::string_view listing, std::vector<ContainerMount> const& mounts);

}  // namespace clusterd::applications
