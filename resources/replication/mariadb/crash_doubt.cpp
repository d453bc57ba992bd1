#include "resources/replication/mariadb/crash_doubt.hpp"

#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/core/model/copy_work.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/replication/mariadb/table_files.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::mariadb {
namespace {

// It exists from before a start until a clean shutdown is on the disk.
constexpr char const* running_marker = "clusterd-running";
constexpr char const* doubt_marker = "clusterd-crashed";

// A running server reports the name of its doubt, or `no_doubt`. A replica answers with the name that it has settled.
constexpr char const* doubt_key = "doubt";
constexpr char const* no_doubt = "none";
constexpr char const* settled_doubt_key = "doubt-settled";

constexpr Duration comparison_retry_pause = std::chrono::seconds(3);
constexpr std::size_t most_named_tables = 3;

std::string attribute_of_peer(CopyView const& cluster, char const* key) {
    return cluster.peer ? copy_property(cluster.peer->attributes, key) : "";
}

std::string doubt_of_peer(CopyView const& cluster) {
    std::string const doubt = attribute_of_peer(cluster, doubt_key);
    return doubt == no_doubt ? "" : doubt;
}

std::string names_of_tables(FragileTables const& tables) {
    std::string names;
    std::size_t count = 0;
    for (auto const& table : tables)
        if (++count <= most_named_tables) names += (names.empty() ? "" : ", ") + table.first.sql_name();
    return count > most_named_tables ? fmt::format("{} and {} more", names, count - most_named_tables) : names;
}

}  // namespace

CrashDoubt::CrashDoubt(Settings settings) : settings_(std::move(settings)), directory_(settings_.data, settings_.user) {
    if (directory_.has_file(doubt_marker)) doubt_ = std::to_string(draw_copy_id());
}

// Earlier versions leave only the pid file as evidence.
bool CrashDoubt::has_crashed() const {
    return directory_.has_file(doubt_marker) || directory_.has_file(running_marker) || directory_.has_file(pid_file_name);
}

Result<Done> CrashDoubt::note_start() {
    comparison_.cancel();
    doubt_ = has_crashed() ? std::to_string(draw_copy_id()) : "";
    compared_.clear();
    before_following_.clear();
    auto const stored = directory_.set_marker(doubt_marker, !doubt_.empty());
    return stored ? directory_.set_marker(running_marker, true) : stored;
}

// The server does not flush MyISAM's files, not even at a shutdown.
void CrashDoubt::note_end() const {
    if (!directory_.has_file(pid_file_name) && directory_.flush()) (void)directory_.set_marker(running_marker, false);
}

void CrashDoubt::note_failed_replay() const {
    (void)directory_.set_marker(doubt_marker, true);
}

bool CrashDoubt::needs_rebuild(CopyView const& cluster, bool server_runs) const {
    return (server_runs ? !doubt_.empty() : has_crashed()) && doubt_of_peer(cluster).empty() && has_fragile_tables(settings_);
}

std::string CrashDoubt::objection_to_rebuild(CopyView const& cluster) const {
    if (doubt_of_peer(cluster).empty() || !has_fragile_tables(settings_)) return {};
    return fmt::format(
        "The server on {} has crashed, so its tables outside InnoDB may have lost rows. This copy may have them, but cannot "
        "follow.",
        settings_.replication.peer);
}

void CrashDoubt::note_rebuild_began(CopyView const& cluster) {
    copied_ = doubt_of_peer(cluster);
}

void CrashDoubt::note_following(CopyView const& cluster, Instant deadline) {
    next_attempt_ = long_ago;
    failure_.clear();
    if (!awaits_comparison(cluster) || !has_fragile_tables(settings_)) return;
    Session server([deadline] { return boot_now() >= deadline; });
    if (!server.open(settings_.local_login())) return;
    if (auto const tables = list_fragile_tables(server, deadline)) before_following_.insert(tables->begin(), tables->end());
}

// The id is only withheld, so the copy is current again if the peer fails before its promotion.
bool CrashDoubt::leaves_promotion_to_peer(CopyView const& cluster) const {
    return settings_.replication.mode != ReplicationMode::async && cluster.properties.contains(peer_current_key) &&
           attribute_of_peer(cluster, doubt_key) == no_doubt && has_fragile_tables(settings_);
}

bool CrashDoubt::awaits_comparison(CopyView const& cluster) const {
    std::string const peers = doubt_of_peer(cluster);
    return !doubt_.empty() || (!peers.empty() && peers != compared_);
}

void CrashDoubt::look_at_stopped(CopyView const& cluster, CopyState& state) {
    comparison_.cancel();
    if (state.id != 0 && has_crashed() && leaves_promotion_to_peer(cluster)) state.id = 0;
}

CrashDoubt::Verdict CrashDoubt::look(ServerStatus const& status, CopyView const& cluster, CopyState& state) {
    if (!doubt_.empty() && attribute_of_peer(cluster, settled_doubt_key) == doubt_) end_doubt();
    Verdict verdict;
    if (status.connected && !state.foreign && !state.needs_rebuild && awaits_comparison(cluster)) {
        verdict = advance_comparison(cluster);
        state.id = 0;
        state.message = "comparing the tables outside InnoDB after a crash" + (failure_.empty() ? "" : ": " + failure_);
    } else {
        comparison_.cancel();
    }
    if (status.read_only && !state.foreign && !doubt_.empty() && leaves_promotion_to_peer(cluster)) state.id = 0;
    state.attributes[doubt_key] = doubt_.empty() ? no_doubt : doubt_;
    if (!compared_.empty() && compared_ == doubt_of_peer(cluster)) state.attributes[settled_doubt_key] = compared_;
    return verdict;
}

CrashDoubt::Verdict CrashDoubt::advance_comparison(CopyView const& cluster) {
    if (!cluster.peer) return {};
    if (comparing_ != doubt_of_peer(cluster)) comparison_.cancel();
    auto const differing = comparison_.take();
    if (!differing) {
        if (!comparison_.is_idle() || boot_now() < next_attempt_) return {};
        comparing_ = doubt_of_peer(cluster);
        comparison_.start([settings = settings_, also = before_following_](std::atomic<bool> const& cancelled) {
            return compare_fragile_tables(settings, also, cancelled);
        });
        return {};
    }
    failure_ = *differing ? "" : differing->error();
    if (!*differing) {
        next_attempt_ = boot_now() + comparison_retry_pause;
        return {};
    }
    FragileTables const& tables = **differing;
    if (tables.empty()) {
        compared_ = comparing_;
        end_doubt();
        return {};
    }
    // The position of a sequence is nothing that an operator could save.
    bool const has_rows = std::ranges::any_of(tables, [](auto const& table) { return table.second == Fragility::table; });
    if (comparing_.empty() || !has_rows) return {.rebuild = "after a crash, this copy differs in " + names_of_tables(tables)};
    return {.preserve = fmt::format("The server on {} has crashed, and the copies now differ in {}. Either copy may lack rows.",
                                    settings_.replication.peer, names_of_tables(tables))};
}

void CrashDoubt::end_doubt() {
    before_following_.clear();
    if (directory_.set_marker(doubt_marker, false)) doubt_.clear();
}

}  // namespace clusterd::mariadb
