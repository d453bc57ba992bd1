// The worker's part of the condition that lets a systemd unit start only on its owner (clusterd/platform/os/unit_files.hpp). It
// does what needs the whole configuration or the decision, which drivers do not know: it lets an administrator start units by hand
// during maintenance, and it removes the drop-ins of resources that are not configured, even if this node was down when they were
// removed. It also keeps the runtime drop-ins up to date (unit_drop_ins.hpp), and lists the units that this node owns for the apt
// hook.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/platform/loop/io_thread.hpp"

#include <map>
#include <memory>
#include <set>
#include <string>

namespace clusterd {

class ManagedUnits {
public:
    ManagedUnits(Loop& loop, NodeIndex self, std::string run_dir);

    // Called after each step of the core. Does nothing if its arguments are the same as before.
    void follow(ConfigPtr const& config, DecisionPtr const& decision, bool has_permit);

private:
    void update_drop_ins();
    void publish_owned_units();
    void update_maintenance_markers();
    std::set<std::string> resources_in_maintenance() const;

    Loop& loop_;
    NodeIndex self_;
    std::string run_dir_;
    std::string published_;                               // the text of the file owned-units
    std::map<std::string, std::string> units_of_groups_;  // each name follows a space
    ConfigPtr config_;
    DecisionPtr decision_;
    bool has_permit_ = false;
    std::set<std::string> marked_;      // resources that may have a maintenance marker
    std::unique_ptr<IoThread> thread_;  // for /etc and systemd, which may hang; null on a machine without systemd
};

}  // namespace clusterd
