// Runs a set's validate command so that it judges the files, whichever node has the groups' addresses and filesystems.
#pragma once

#include "clusterd/features/data/machine/files/disk/preview.hpp"
#include "clusterd/features/data/machine/files/exchange/calls.hpp"
#include "clusterd/features/data/model/messages/files_messages.hpp"

namespace clusterd::files {

// Any thread may use it.
class Validator {
public:
    Validator(JobSetup const& job, SetSetup set);

    Rejection run() const;
    // Judges the files as they would be after these changes. Throws Failure if this node cannot tell.
    Rejection run_after(std::vector<Arrival> const& arrivals) const;

private:
    SetSetup set_;
    std::vector<std::string> validated_together_;
};

}  // namespace clusterd::files
