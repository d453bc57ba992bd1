// Judges the backup jobs of one node, for plans and for status. Pure.
#pragma once

#include "clusterd/features/data/model/messages/backups.hpp"

#include <optional>

namespace clusterd {

struct BackupRisk {
    std::string job, path;  // The first of the paths.
    std::string message, next;
};

struct NodeBackups {
    std::string node;
    std::optional<std::vector<procedures::BackupJob>> jobs = {};  // Nothing is claimed about a node whose jobs are unknown.
};

// The jobs in `following` run on whichever node is the owner. Those that the `xml` acknowledges are left out.
std::vector<BackupRisk> backup_risks(NodeBackups const& own, NodeBackups const& peer, procedures::Texts const& following,
                                     std::string const& xml);

}  // namespace clusterd
