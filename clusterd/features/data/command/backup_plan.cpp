#include "clusterd/features/data/command/backup_plan.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/model/backup_risks.hpp"
#include "clusterd/features/data/model/messages/mirror_step.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

namespace clusterd::tool {

BackupPlan plan_backups(TerminalPair& pair, MountedDirectories const& directories, std::string const& xml) {
    if (directories.paths.empty()) return {};
    procedures::Texts excluded{std::string(data_directory)};
    if (directories.place.starts_with('/') && !directories.place.starts_with("/dev/"))
        excluded.push_back(directories.place + std::string(trim_end(mirror_files_folder, "/")));
    BackupPlan plan{
        fmt::format("Include {} by name on the owner, and exclude {}. clusterd cannot see a backup that another machine pulls.",
                    listed(directories.paths), listed(excluded))};
    procedures::FindBackups question;
    (directories.are_copies ? question.copies : question.mounts) = directories.paths;
    std::array<NodeBackups, 2> both{{{pair.nodes[0]->name}, {pair.nodes[1]->name}}};
    for (std::size_t node = 0; node < 2; ++node)
        if (pair.attempt([&] { both.at(node).jobs = pair.nodes.at(node)->perform(question).jobs; }))
            plan.advice += fmt::format(" The jobs of {} could not be read.", both.at(node).node);
    for (std::size_t node = 0; node < 2; ++node)
        for (BackupRisk const& risk : backup_risks(both.at(node), both.at(1 - node), directories.following, xml))
            plan.risks.push_back(risk.message + " " + risk.next);
    return plan;
}

void show_backup_plan(TerminalPair& pair, MountedDirectories const& directories) {
    BackupPlan const plan = plan_backups(pair, directories, pair.nodes[0]->configuration());
    pair.dialog.say(plan.advice, "Backups  ");
    for (std::string const& risk : plan.risks) pair.dialog.say(risk, "At risk  ");
}

}  // namespace clusterd::tool
