// The worker's part of keeping a managed filesystem from being mounted outside the cluster. It tells the drivers what to do with
// such a mount (resources/storage/mount_policy.hpp), and installs drop-ins that keep systemd from checking or mounting it at boot.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/programs/worker/standby/known_filesystems.hpp"
#include "clusterd/wire/readiness.hpp"
#include "resources/storage/mount_policy.hpp"

#include <map>
#include <memory>
#include <string>

namespace clusterd {

class ManagedMounts {
public:
    // `stored` is the decision in the state directory, or null if this node has never been in a cluster.
    ManagedMounts(Loop& loop, NodeIndex self, std::string run_dir, std::string const& state_dir, DecisionPtr const& stored);

    // Called after each step of the core, before its effects. Does nothing if its arguments are the same as before.
    void follow(ConfigPtr const& config, DecisionPtr const& decision, bool has_permit);
    // Learns the UUIDs of the filesystems that are mounted, as KnownFilesystems::learn() does.
    void identify(Readiness const& report, Readiness const* own);

private:
    MountPolicy::Action action_for(GroupSpec const& group, ResourceSpec const& filesystem) const;
    void note_ended_maintenance(Decision const& next);
    void write_policies();
    void update_drop_ins();

    Loop& loop_;
    NodeIndex self_;
    std::string run_dir_;
    DecisionPtr stored_;
    ConfigPtr config_;
    DecisionPtr decision_;
    bool has_permit_ = false;
    KnownFilesystems known_;
    std::map<std::string, MountPolicy> policies_;   // by resource, as written
    Loop::HandlePtr first_wait_;                    // set while a new node waits for its first decision
    std::map<std::string, Loop::HandlePtr> grace_;  // by group; set for a short time after its maintenance has ended
    std::unique_ptr<IoThread> thread_;              // for /etc, which may hang; null until it is needed
};

// The name of the systemd unit that stands for this path, without a suffix, as `systemd-escape --path` prints it.
std::string escape_unit_path(std::string const& path);

}  // namespace clusterd
