// Notes that tell the cluster's own stop of a unit from an administrator's (docs/internals/holds.md).
//
// A note names one run of the unit's companion, by the time of its start, so nothing has to remove it.
#pragma once

#include "clusterd/platform/os/systemd_manager.hpp"
#include "clusterd/platform/os/unit_files.hpp"

namespace clusterd {

class OwnStops {
public:
    OwnStops(std::filesystem::path const& marker_root, std::string companion)
        : companion_(std::move(companion)), note_(marker_root / "@stopped-by-cluster" / companion_) {}

    void note(SystemdManager& systemd) const { unit_files::replace_text(note_, std::to_string(systemd.last_start(companion_))); }

    bool has_ended_last_run(SystemdManager& systemd) const {
        std::string const note = unit_files::read_text(note_);
        return !note.empty() && note == std::to_string(systemd.last_start(companion_));
    }

private:
    std::string companion_;
    std::filesystem::path note_;
};

inline std::string companion_of_database(std::string const& resource) {
    return "clusterd-hold-" + resource + ".service";
}

}  // namespace clusterd
