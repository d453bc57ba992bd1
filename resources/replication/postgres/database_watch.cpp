#include "resources/replication/postgres/database_watch.hpp"

#include "clusterd/core/model/copy_readiness.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <sys/stat.h>
#include <algorithm>
#include <utility>

namespace clusterd::postgres {
namespace {

// The id of the newest database that the primary has, or that the replica has checked. The node's leftovers follow.
constexpr char const* databases_key = "databases";
constexpr Duration database_listing_interval = std::chrono::seconds(2);
constexpr Duration usual_sweep_pause = std::chrono::seconds(20);
constexpr Duration urgent_sweep_pause = std::chrono::seconds(2);
constexpr Duration longest_sweep_pause = std::chrono::minutes(10);
constexpr Duration patience_for_primary_sweep = std::chrono::seconds(5);
constexpr std::size_t most_named_defects = 2;

std::uint64_t newest_database_in(std::string const& attribute) {
    return number_in(attribute.substr(0, attribute.find(' ')));
}

std::string named_defects(std::vector<DatabaseDefect> const& defects) {
    std::string text;
    for (std::size_t index = 0; index < std::min(defects.size(), most_named_defects); ++index)
        text += (index == 0 ? "" : "; ") + defects[index].text;
    if (defects.size() > most_named_defects) text += "; and " + std::to_string(defects.size() - most_named_defects) + " more";
    return text;
}

std::int64_t time_of_change(std::string const& path) {
    struct stat status{};
    return stat(path.c_str(), &status) == 0 ? status.st_ctim.tv_sec * 1000 + status.st_ctim.tv_nsec / 1000000 : 0;
}

}  // namespace

void DatabaseWatch::reset() {
    cancelled_ = true;
    next_listing_ = next_sweep_ = long_ago;
    in_doubt_since_ = forever;
    newest_ = swept_ = 0;
}

// The pause grows with the sweep's duration, so that thousands of databases cost no greater share of the processor.
void DatabaseWatch::advance_sweeps(bool repeats) {
    Instant const now = boot_now();
    if (sweep_.valid()) {
        if (sweep_.wait_for(Duration::zero()) != std::future_status::ready) return;
        DatabaseSweep found = sweep_.get();
        if (cancelled_) return;
        if (found.is_complete || !found.defects.empty()) defects_ = std::move(found.defects);
        swept_ = sweeping_;
        bool const is_urgent = std::ranges::any_of(defects_, [this](DatabaseDefect const& each) {
            return each.leftover.empty() || (!was_primary_ && primary_leftovers_.find(each.leftover) == std::string::npos);
        });
        Duration const took = now - sweep_began_;
        next_sweep_ = now + (is_urgent ? std::clamp<Duration>(took * 3, urgent_sweep_pause, longest_sweep_pause)
                                       : std::clamp<Duration>(took * 40, usual_sweep_pause, longest_sweep_pause));
        return;
    }
    bool const has_news = !was_primary_ && newest_ > swept_;
    if (newest_ == 0 || !(has_news || (now >= next_sweep_ && (repeats || swept_ == 0)))) return;
    sweep_began_ = now;
    sweeping_ = newest_;
    cancelled_ = false;
    sweep_ = std::async(std::launch::async, [this, found = installation_] { return sweep_databases(found, cancelled_); });
}

std::string DatabaseWatch::leftovers() const {
    std::string keys;
    for (DatabaseDefect const& each : defects_)
        if (keys.find(each.leftover) == std::string::npos) keys += " " + each.leftover;
    return keys;
}

void DatabaseWatch::describe_primary(std::string const& replica, CopyState& state) const {
    state.attributes[databases_key] = std::to_string(newest_) + leftovers();
    if (!replica.empty() && newest_database_in(replica) < newest_)
        state.attributes.try_emplace(uncopied_key, "a check of the newest database");
    std::vector<DatabaseDefect> own = defects_;
    std::erase_if(own, [](DatabaseDefect const& each) { return !each.leftover.empty(); });
    if (!own.empty()) state.warning += (state.warning.empty() ? "" : " ") + ("On the primary, " + named_defects(own) + ".");
}

std::int64_t DatabaseWatch::last_change_of_locales() const {
    std::int64_t const changed = std::max(time_of_change("/usr/lib/locale"), time_of_change("/usr/lib/locale/locale-archive"));
    return changed > time_of_change(installation_.data.path() + "/postmaster.opts") ? changed : 0;
}

void DatabaseWatch::describe_replica(CopyState& state) {
    std::vector<DatabaseDefect> own = defects_;
    std::erase_if(own, [this](DatabaseDefect const& each) {
        return !each.leftover.empty() && primary_leftovers_.find(each.leftover) != std::string::npos;
    });
    bool const may_be_shared =
        !own.empty() && std::ranges::none_of(own, [](DatabaseDefect const& each) { return each.leftover.empty(); });
    in_doubt_since_ = may_be_shared ? std::min(in_doubt_since_, boot_now()) : forever;
    bool const awaits_primary = may_be_shared && boot_now() - in_doubt_since_ < patience_for_primary_sweep;
    state.attributes[databases_key] = std::to_string(awaits_primary ? 0 : swept_) + leftovers();
    if (own.empty() || awaits_primary) return;
    state.attributes[unreadable_key] = named_defects(own);
    state.attributes[unreadable_next_key] = own.front().next;
    // A running server does not see the locales that were added to the system's archive after its start.
    if (swept_ == 0 || std::ranges::none_of(own, &DatabaseDefect::is_locale)) return;
    if (std::int64_t const changed = last_change_of_locales(); changed != 0)
        state.attributes.try_emplace(restart_wanted_key, std::to_string(changed));
}

void DatabaseWatch::look(ServerView const& view, CopyView const& cluster, CopyState& state, Instant deadline) {
    // The clients that return after a promotion come first.
    if (std::exchange(was_primary_, view.primary) != view.primary) {
        swept_ = 0;
        next_sweep_ = boot_now() + urgent_sweep_pause;
    }
    std::string const peer = cluster.peer ? copy_property(cluster.peer->attributes, databases_key) : "";
    bool const peer_is_primary = cluster.peer && cluster.peer->role == CopyRole::primary;
    if (peer_is_primary && !peer.empty()) primary_leftovers_ = peer.substr(std::min(peer.find(' '), peer.size()));
    bool const may_move = cluster.properties.contains(server_request_key);
    if (may_move || boot_now() >= next_listing_ || (view.streaming && newest_database_in(peer) > newest_)) {
        next_listing_ = boot_now() + database_listing_interval;
        if (auto const row = server_.query("SELECT max(oid::int8) FROM pg_database", deadline)) newest_ = number_in(row->text(0));
        swept_ = std::min(swept_, newest_);
    }
    advance_sweeps(!view.primary || !defects_.empty() || peer.find(' ') != std::string::npos);
    if (view.primary)
        describe_primary(may_move && cluster.peer && cluster.peer->streaming ? peer : "", state);
    else
        describe_replica(state);
}

}  // namespace clusterd::postgres
