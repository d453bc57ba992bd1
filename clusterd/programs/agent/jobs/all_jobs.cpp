// The list of jobs. Each is a function in its own file or folder.
#include "clusterd/features/data/job/access/access_job.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/position_job.hpp"
#include "clusterd/features/databases/job/jobs.hpp"
#include "clusterd/features/standby/job/jobs.hpp"
#include "clusterd/features/standby/job/starts/start_jobs.hpp"
#include "clusterd/features/tunnel/job/jobs.hpp"
#include "clusterd/features/update/job/operation_job.hpp"
#include "clusterd/programs/agent/console/console_job.hpp"
#include "clusterd/programs/agent/jobs/action_jobs.hpp"
#include "clusterd/programs/agent/jobs/job_channel.hpp"

namespace clusterd {

std::vector<JobEntry> all_jobs() {
    std::vector<JobEntry> all;
    all.push_back({"files", run_files_job});
    all.push_back({"former-files", run_former_files_job});
    all.push_back({"copies", copying::run_copies_job});
    all.push_back({"accounts", accounts::run_accounts_job});
    all.push_back({"access", access_job::run});
    all.push_back({"console-users", console_job::run_standings});
    all.push_back({"clients", clients::run_clients_job});
    all.push_back({"nfs-grace", run_nfs_grace_job});
    all.push_back({"console", console_job::run});
    all.push_back({"tunnel", tunnel::run_tunnel_job});
    all.push_back({"tunnel-test", tunnel::run_tunnel_test_job});
    all.push_back({"mirror", run_mirror_job});
    all.push_back({"mirror-position", mirrors::run_position_job});
    all.push_back({"mirror-watch", mirrors::run_watch_job});
    all.push_back({"procedure", procedures::run_action_job<procedures::perform_procedure_action>});
    all.push_back({"operation", ops::run_operation_job});
    all.push_back({"data-versions", ops::run_data_versions_job});
    all.push_back({"holders", ops::run_holders_job});
    all.push_back({"adoption", run_adoption_job});
    all.push_back({"audit", run_audit_job});
    all.push_back({"data", procedures::run_action_job<procedures::perform_data_action>});
    all.push_back({"unit", run_unit_job});
    all.push_back({"reload", run_reload_job});
    all.push_back({"close-connections", run_close_connections_job});
    all.push_back({"preflight", run_preflight_job});
    all.push_back({"restart-test", run_restart_test_job});
    all.push_back({"self-check", run_self_check_job});
    all.push_back({"compare", run_compare_job});
    all.push_back({"space", run_space_job});
    all.push_back({"disk-position", run_disk_position_job});
    all.push_back({"seals", run_seals_job});
    all.push_back({"backups", backups::run_backups_job});
    all.push_back({"grow", run_grow_job});
    all.push_back({"storage", run_storage_job});
    all.push_back({"state", run_state_job});
    all.push_back({"standby-writes", run_standby_writes_job});
    all.push_back({"seal-victims", run_seal_victims_job});
    all.push_back({"writes", run_writes_job});
    all.push_back({"trial", run_trial_job});
    return all;
}

}  // namespace clusterd
