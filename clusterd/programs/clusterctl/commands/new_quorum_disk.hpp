// Another quorum disk for a cluster that runs: `quorum replace`, and what `apply` looks at where a configuration names another one.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/adapters/quorum/admin.hpp"

#include <optional>
#include <string>

namespace clusterd::tool {

// Makes it, lets both nodes read it, then the configuration name it, and waits until its vote counts; where that doesn't come, the one before is named again.
// Of the request: path and force.
int replace_quorum_disk(Options const& options, InitRequest request);

// What `apply` does about a configuration that names another quorum disk or witness.
class NewQuorumDisk {
public:
    struct Wishes {
        bool initialise = false;  // --init-quorum
        std::string force;        // --force
        bool on_trial = false;    // --confirm
    };
    // Throws Stop unless the disk was made for this very cluster, or may be initialised now.
    NewQuorumDisk(Options const& options, Spec const& active, Spec const& wanted, Wishes wishes);
    bool needs_initialising() const { return needs_initialising_; }
    // Initialises the disk if necessary, and throws Stop unless both nodes read it: the cluster would be left with no third vote.
    void prepare(std::size_t config_bytes);
    // The configuration was refused.
    void undo() const;
    // Waits until the disk has the vote, and returns the exit code.
    int await_vote() const;

private:
    Options const& options_;
    InitRequest request_;
    StoreId voting_ = 0, id_ = 0;  // The disk that has the vote now, and the new one.
    bool needs_initialising_ = false;
    std::optional<InitReport> made_;
};

// The same text, with another path in <quorum disk="...">.
std::string with_quorum_disk(std::string const& xml, std::string const& path);

}  // namespace clusterd::tool
