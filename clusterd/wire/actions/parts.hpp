// The action with which one node learns what the other has of an application. The job "data" performs it for
// `protect`, and the job "state" for the duty of that name.
#pragma once

#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/actions/service_states.hpp"

namespace clusterd::procedures {

// Changes nothing. features/protect/machine/facts.hpp has the forms of the names and states.
struct DescribeParts {
    static constexpr char const* name = "describe_parts";
    struct Reply {
        Texts states = {};  // One for each name. It is empty for what is missing, and the version for a package.
        Texts administrators_homes = {};
        Texts watched = {};  // The reply is out of date when the stamp of these paths changes.
        std::uint32_t stamp = 0;
    };
    Texts names = {};   // Paths, packages, and those of service_states.hpp.
    Texts hashed = {};  // The states of these files have a digest.
};

}  // namespace clusterd::procedures
