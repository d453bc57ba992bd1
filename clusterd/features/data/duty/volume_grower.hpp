// Runs `clusterctl grow --as-needed` for a volume of this node that is filling up, or whose other half does not catch up.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/model/messages/space.hpp"

#include <map>

namespace clusterd {

// The mirror below a <filesystem> that holds a group's <data>, or null.
ResourceSpec const* mirror_of_volume(GroupSpec const& group, ResourceSpec const& filesystem);

class VolumeGrower {
public:
    VolumeGrower(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    // Call it after each measurement. It returns a warning if the volume needs to grow and cannot, or has grown too late.
    std::optional<Finding> follow(FilesystemSpace const& space);

private:
    struct Attempts {
        Instant next = long_ago, apart_since = forever;
        std::string obstacle;
        int percent = 0;   // At the last attempt.
        int failures = 0;  // In a row. A refusal is none.
    };

    // A volume that has filled up during a growth.
    struct Overrun {
        int percent = 0;
        Instant shown_until = long_ago;
    };

    void attempt(std::string const& resource, int percent);
    void finish(std::string const& resource, GrowthOutcome const& outcome);
    std::optional<Finding> describe(FilesystemSpace const& space, std::string const& group) const;

    DutyContext const& context_;
    DutyPost& post_;
    std::map<std::string, Attempts> volumes_;
    std::map<std::string, int> last_percent_;
    std::map<std::string, Overrun> overruns_;
    std::unique_ptr<Job> job_;
    int fullest_in_job_ = 0;  // In percent.
    std::string resource_of_job_;
};

}  // namespace clusterd
