// A message about the state of the pair, with its next step. Drivers, jobs, duties, the core and the diagnosis all report this.
#pragma once

#include "clusterd/core/model/advice.hpp"
#include "clusterd/core/model/ids.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace clusterd {

enum class Cause : std::uint8_t;     // See cause.hpp. It is opaque here so that a new cause recompiles little.
enum class Severity : std::uint8_t;  // See events.hpp.

Cause unspecified_cause();  // Returns Cause::other.

// What is wrong, where the cause alone does not say it.
enum class FaultKind : std::uint8_t {
    none,
    full,
    read_only,
    io_error,
    stalled,
    writes_suspended,  // A mirror waits for the cluster's permission to continue alone.
    writes_refused,    // A database's server answers, but takes no writes.
    vote_unusable,
    manual_failover,  // The group does not fail over on a gateway's vote.
    logged_error,     // The message quotes the possible cause of a service's failure.
};

// Logic should look at the cause, the names and the facts. tests/tools/layers_test.py lists the files that still search the texts.
// wire/finding_json.hpp says which members each document carries.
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

    FaultKind fault = FaultKind::none;
    std::string device = {};           // It tells two faulty disks of one node apart, and is empty if it is not known.
    std::int64_t loss_ms = -1;         // The writes of so long a time may be missing.
    std::int64_t at_wall_ms = 0;       // When it happened, for a finding about a past event.
    std::vector<NextStep> steps = {};  // The commands of `next`.
    // In a diagnosis, the resource that a daemon's warning names. `resource` is empty then, because it is part of an alert's key.
    std::string about = {};
    std::string when = {};  // The sentence with which a diagnosis has ended the message, if `at_wall_ms` is known.

    Finding& advise(Advice advice) {
        next = std::move(advice.text);
        steps = std::move(advice.steps);
        return *this;
    }
    Advice advice() const {
        Advice whole(next);
        whole.steps = steps;
        return whole;
    }
    std::string line() const { return next.empty() ? message : message + " " + next; }
    bool operator==(Finding const&) const = default;
};

inline Finding advised(Finding finding, Advice advice) {
    finding.advise(std::move(advice));
    return finding;
}

}  // namespace clusterd
