#include "clusterd/features/data/model/backup_risks.hpp"

#include "clusterd/core/model/names.hpp"
#include "config/edit/xml_text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <map>

namespace clusterd {
namespace {

using procedures::BackupJob;

struct JobFaults {
    BackupJob job;
    procedures::Texts skipped = {}, only_here = {};
};

// A second source would change where rsync puts the first, and the other tools take only one.
std::string change_for_backup(BackupJob const& job, std::string const& paths) {
    if (job.tool == "proxmox-backup-client") return "add --include-dev for " + paths;
    if (job.tool == "rsync" || job.tool == "rclone" || job.tool == "duplicity" || job.tool == "rdiff-backup")
        return fmt::format("add a separate {} command for {}", job.tool, paths);
    return fmt::format("add {} to the paths that it saves", paths);
}

BackupRisk risk_of_backup(JobFaults const& faults, std::string const& node, std::string const& peer) {
    BackupJob const& job = faults.job;
    BackupRisk risk{job.name, job.path, fmt::format("The {} backup {} on {} ", job.tool, job.name, node), ""};
    if (!faults.skipped.empty()) {
        risk.message += fmt::format("enters no mount, so it skips {}.", listed(faults.skipped));
        risk.next = fmt::format("In {}, {}.", job.file, change_for_backup(job, listed(faults.skipped)));
        if (faults.only_here.empty()) return risk;
        risk.message += " It also ";
        risk.next += " ";
    }
    risk.message += fmt::format("cannot save {} after a move, and {} has no such job.", listed(faults.only_here), peer);
    risk.next +=
        fmt::format("Install the job on {} too, and let 'clusterctl is-owner GROUP' decide where it saves that data.", peer);
    return risk;
}

}  // namespace

std::vector<BackupRisk> backup_risks(NodeBackups const& own, NodeBackups const& peer, procedures::Texts const& following,
                                     std::string const& xml) {
    if (!own.jobs || own.jobs->empty()) return {};
    std::map<std::string, JobFaults> faulty;
    for (BackupJob const& job : *own.jobs) {
        auto const is_like = [&job](BackupJob const& other) { return other.tool == job.tool && other.path == job.path; };
        auto const faults = [&]() -> JobFaults& {
            return faulty.try_emplace(job.name + "\n" + job.tool, JobFaults{job}).first->second;
        };
        if (job.skips_mount) faults().skipped.push_back(job.path);
        if (peer.jobs && std::ranges::none_of(*peer.jobs, is_like) && std::ranges::count(following, job.name) == 0)
            faults().only_here.push_back(job.path);
    }
    std::vector<BackupRisk> risks;
    risks.reserve(faulty.size());
    for (auto const& each : faulty) risks.push_back(risk_of_backup(each.second, own.node, peer.node));
    for (editing::ElementText const& each : editing::outline_of(xml).children)
        if (each.tag == "expected-difference")
            std::erase_if(risks, [&each](BackupRisk const& risk) { return each.value("in") == "backup:" + risk.job; });
    return risks;
}

}  // namespace clusterd
