// The job "procedure" performs one action for the duty of that name. These are all the actions that the daemon carries itself.
#pragma once

#include <sys/stat.h>

#include "clusterd/adapters/actions/journal_file.hpp"
#include "clusterd/features/data/job/disks/disk_actions.hpp"
#include "clusterd/features/data/job/mirrors/growth_actions.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd::procedures {

inline std::string perform_for_daemon(ProcedureJobOrder const& order) {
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

inline void run_procedure_job(JobChannel& channel) {
    ::umask(022);
    std::string const line = channel.receive();
    ActionAnswer answer;
    if (auto const failure = failure_from([&] { answer.reply = perform_for_daemon(unpack<ProcedureJobOrder>(line)); }))
        answer.error = failure->message;
    channel.send(pack(answer));
}

}  // namespace clusterd::procedures
