// What the commands for mirrors know before they plan. Every failure is thrown as Stop.
#pragma once

#include "clusterd/features/data/model/mirror_steps.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "config/text/sizes.hpp"

namespace clusterd::tool {

struct MirrorConsent {
    bool yes = false;
    bool dry_run = false;
    std::vector<std::string> erase = {};  // The nodes whose disks may lose their contents.

    void add_flags(Syntax const& verb);
    void add_erase_option(Syntax const& verb);
    bool may_erase(std::string const& node) const;
};

struct MirrorSurvey {
    std::optional<procedures::Procedure> completed;  // An earlier command had left it unfinished.
    Status status;
    CheckedFile active;

    std::string const& name(NodeIndex node) const { return active.spec.nodes[at(node)].name; }
    bool is_outdated(NodeIndex node, std::string const& mirror) const;
    // `name` is the name of a <mirror>, or already DRBD's name for it.
    std::string drbd_name(std::string const& name) const;
};

// It first ends an unfinished procedure.
MirrorSurvey survey_mirrors(DaemonPair& pair, MirrorConsent const& consent);

// Refuses a node without DRBD.
void require_drbd(procedures::Machine& node);

Stop mirror_refusal(std::string const& why);
// For example "/dev/vdb on alpha (64.0 MiB) holds ext4".
std::string disk_contents_text(std::string const& path, std::string const& node, MirrorDisk const& disk);

}  // namespace clusterd::tool
