#include "resources/replication/mariadb/outside_watch.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <utility>

namespace clusterd::mariadb {
namespace {

constexpr Duration outside_list_interval = std::chrono::seconds(2);
// By default, a replica notices a dead primary after 60 s, and repeats a failed connection after another 60 s.
constexpr Duration outside_return_patience = std::chrono::seconds(150);
constexpr Duration outside_memory = std::chrono::hours(24);

std::string addresses_of(std::vector<OutsideReplica> const& replicas) {
    std::string text;
    for (OutsideReplica const& replica : replicas) text += (text.empty() ? "" : ", ") + replica.address;
    return text;
}

// The server orders acknowledgements by the names of their files. After one for an inherited file (earlier_logs.hpp) whose name
// sorts last, no commit would ever wait again.
Result<Done> forget_acknowledgements(Session& server, Instant deadline) {
    auto oldest = server.first_row("SHOW BINARY LOGS", deadline);
    if (!oldest) return oldest.failure();
    if ((*oldest)["Log_name"] < binary_log_name || (*oldest)["Log_name"].starts_with(binary_log_name)) return Done{};
    return server.run({"SET GLOBAL rpl_semi_sync_master_enabled = OFF, GLOBAL rpl_semi_sync_master_enabled = ON"}, deadline);
}

}  // namespace

void OutsideWatch::look(ServerStatus const& status, Session& server, CopyView const& cluster, CopyState& state, Instant deadline) {
    bool const has_changed = std::exchange(acknowledging_, status.acknowledging_replicas) != status.acknowledging_replicas;
    if (has_changed || signs_of_third_ == 1 || boot_now() >= due_) list_connections(server, deadline);
    follow_expected(status, cluster);
    std::vector<OutsideReplica> all = connected_;
    if (!status.read_only) all.insert(all.end(), expected_.begin(), expected_.end());
    report_outside_replicas(state, all);
    if (status.read_only) return;
    if (signs_of_third_ > 1 && mode_ != ReplicationMode::async)
        add_outside_warning(
            state, {fmt::format("A replica outside the pair ({}) is semi-synchronous. It can acknowledge commits that the other "
                                "node lacks, so a failover can lose them.",
                                addresses_of(connected_)),
                    "On that replica, run: STOP SLAVE; SET GLOBAL rpl_semi_sync_slave_enabled = OFF; START SLAVE. Turn the option "
                    "off in its files too."});
    had_third_ = status.waiting && (had_third_ || signs_of_third_ > 1);
    if (had_third_ && signs_of_third_ == 0 && !status.has_waiting_commit) had_third_ = !forget_acknowledgements(server, deadline);
    if (!expected_.empty() && boot_now() - primary_since_ >= outside_return_patience)
        add_outside_warning(
            state, {fmt::format("The replica on {} has not returned since this node became the primary.", addresses_of(expected_)),
                    "Read SHOW SLAVE STATUS there. It must use the group's address and MASTER_USE_GTID = slave_pos. "
                    "After error 1236, rebuild it."});
}

// The count and the list are not read at the same moment, so one difference between them proves nothing.
void OutsideWatch::list_connections(Session& server, Instant deadline) {
    due_ = boot_now() + outside_list_interval * (connected_.empty() && expected_.empty() ? 5 : 1);
    auto rows =
        server.query("SELECT USER, HOST, STATE FROM information_schema.PROCESSLIST WHERE COMMAND = 'Binlog Dump'", deadline);
    if (!rows) return;
    connected_.clear();
    for (Row& row : *rows) {
        if (row["USER"] == replication_account) continue;
        bool const has_all = row["STATE"].find("has sent all") != std::string::npos;
        connected_.push_back({.name = row["USER"],
                              .address = row["HOST"].substr(0, row["HOST"].rfind(':')),
                              .state = has_all ? OutsideReplica::State::streaming : OutsideReplica::State::connected});
    }
    bool const has_third = !connected_.empty() && acknowledging_ > rows->size() - connected_.size();
    signs_of_third_ = has_third ? std::min(signs_of_third_ + 1, 2) : 0;
}

void OutsideWatch::follow_expected(ServerStatus const& status, CopyView const& cluster) {
    primary_since_ = status.read_only ? forever : std::min(primary_since_, boot_now());
    if (status.connected && cluster.peer && !cluster.owner) expected_ = outside_replicas_of(*cluster.peer).listed;
    if (status.read_only || expected_.empty()) return;
    // A replica that uses the peer's own address returns there. The peer's list may be from before its demotion at first.
    std::vector<OutsideReplica> present = connected_;
    if (cluster.peer && boot_now() - primary_since_ >= outside_return_patience)
        std::ranges::copy(outside_replicas_of(*cluster.peer).listed, std::back_inserter(present));
    std::erase_if(expected_, [&](OutsideReplica const& expected) {
        return boot_now() - primary_since_ >= outside_memory ||
               std::ranges::count(present, expected.address, &OutsideReplica::address) != 0;
    });
    for (OutsideReplica& expected : expected_) expected.state = OutsideReplica::State::disconnected;
}

}  // namespace clusterd::mariadb
