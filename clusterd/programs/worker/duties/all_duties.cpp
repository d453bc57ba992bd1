// The list of duties. Each is made by a function in its own folder.
#include "clusterd/duties/duty.hpp"
#include "clusterd/features/data/duty/duties.hpp"
#include "clusterd/features/data/duty/space_duty.hpp"
#include "clusterd/features/databases/duty/duties.hpp"
#include "clusterd/features/protect/duty/holds_duty.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/tunnel/duty/tunnel_duty.hpp"
#include "clusterd/features/update/duty/duties.hpp"
#include "clusterd/programs/worker/duties/own_duties.hpp"

namespace clusterd {

std::vector<DutyEntry> all_duties() {
    std::vector<DutyEntry> all;
    all.push_back({"alerts", make_alerts_duty});
    all.push_back({"files", make_files_duty});
    all.push_back({"copies", copying::make_copies_duty});
    all.push_back({"accounts", make_accounts_duty});
    all.push_back({"access", make_access_duty});
    all.push_back({"clients", clients::make_clients_duty});
    all.push_back({"loss", clients::make_loss_duty});
    all.push_back({"nfs-grace", clients::make_nfs_grace_duty});
    all.push_back({"udp", clients::make_udp_duty});
    all.push_back({"console", make_console_duty});
    all.push_back({"tunnel", tunnel::make_tunnel_duty});
    all.push_back({"mirror", make_mirror_duty});
    all.push_back({"procedure", make_procedure_duty});
    all.push_back({"operations", ops::make_operations_duty});
    all.push_back({"data-versions", ops::make_data_versions_duty});
    all.push_back({"moves", ops::make_checked_commands_duty});
    all.push_back({"failbacks", ops::make_failbacks_duty});
    all.push_back({"warm-starts", ops::make_warm_starts_duty});
    all.push_back({"audit", make_audit_duty});
    all.push_back({"hand-back", make_hand_back_duty});
    all.push_back({"servers", make_servers_duty});
    all.push_back({"role-ports", make_role_ports_duty});
    all.push_back({"comparisons", make_comparisons_duty});
    all.push_back({"starts", make_failed_starts_duty});
    all.push_back({"preflight", make_preflight_duty});
    all.push_back({"self-check", make_self_check_duty});
    all.push_back({"compare", make_compare_duty});
    all.push_back({"space", make_space_duty});
    all.push_back({"disk-positions", make_disk_positions_duty});
    all.push_back({"seals", make_seals_duty});
    all.push_back({"backups", make_backups_duty});
    all.push_back({"storage", make_storage_duty});
    all.push_back({"state", make_state_duty});
    all.push_back({"standby-writes", make_standby_writes_duty});
    all.push_back({"seal-victims", make_seal_victims_duty});
    all.push_back({"holds", make_holds_duty});
    all.push_back({"trials", make_trials});
    return all;
}

}  // namespace clusterd
