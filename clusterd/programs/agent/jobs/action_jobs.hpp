// The jobs "procedure" and "data" each perform one action for the duty "procedure". These are the lists of their actions.
// They stay apart, because only the route of "data" checks an action against the configuration.
#pragma once

#include <sys/stat.h>

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/adapters/actions/units.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/features/protect/job/actions.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/features/tunnel/job/jobs.hpp"

namespace clusterd::procedures {

inline std::string perform_procedure_action(std::string const& line) {
    auto const order = unpack<ProcedureJobOrder>(line);
    std::string const directory = journal_directory(order.state_directory);
    JournalStorage const files = journal_files(directory);
    Performer performer(files);
    performer.offer<LoadJournal>([&](auto const&) { return files.load(cluster_journal); });
    performer.offer<StoreJournal>([&](auto const& action) { files.store(cluster_journal, action.text); });
    performer.offer<FindProcedures>([&](auto const&) { return find_procedures(directory, order.socket); });
    mirrors::offer_growth_actions(performer);
    disks::offer_disk_actions(performer);
    return performer.perform({order.action, cluster_journal});
}

inline std::string perform_data_action(std::string const& line) {
    Performer performer({});
    offer_data_actions(performer);
    backups::offer_backup_search(performer);
    offer_hand_back_actions(performer);
    offer_container_actions(performer);
    offer_requirement_actions(performer);
    offer_answer_actions(performer);
    firewalls::offer_firewall_trials(performer);
    tunnel::offer_tunnel_inspection(performer);
    offer_unit_actions(performer);
    return performer.perform({unpack<PackedAction>(line)});
}

template <std::string (*Perform)(std::string const& line)>
void run_action_job(JobChannel& channel) {
    ::umask(022);
    std::string const line = channel.receive();
    ActionAnswer answer;
    if (auto const failure = failure_from([&] { answer.reply = Perform(line); })) answer.error = failure->message;
    channel.send(pack(answer));
}

}  // namespace clusterd::procedures
