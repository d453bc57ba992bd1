// A message about the state of the pair, with its next step. Drivers, jobs, duties, the core and the diagnosis all report this.
#pragma once

#include "clusterd/core/model/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>

namespace clusterd {

enum class Cause : std::uint8_t;     // See cause.hpp. It is opaque here so that a new cause recompiles little.
enum class Severity : std::uint8_t;  // See events.hpp.

Cause unspecified_cause();  // Returns Cause::other.

// Logic looks at the cause and the names, never at the texts. wire/finding_json.hpp says which members each document carries.
struct Finding {
    Cause cause = unspecified_cause();
    std::string message = {};
    std::string next = {};                  // The next step. If it is empty, the cause's general advice applies.
    std::string group = {};                 // It is empty unless the finding is about one group.
    std::string resource = {};              // It is empty unless the finding is about one resource.
    std::optional<NodeIndex> hinders = {};  // A takeover by this node would fail, which `check-standby` then reports too.
    bool definite = false;                  // It is a current failure and no mere doubt, so it cancels a planned move.

    bool requests_fail = false;  // The group is online, but the last request to one of its services has failed.

    // The diagnosis fills in the remaining members.
    std::string node = {};
    Severity severity = {};
    std::string summary = {};  // A few words for the headline.

    std::string line() const { return next.empty() ? message : message + " " + next; }
    bool operator==(Finding const&) const = default;
};

}  // namespace clusterd
