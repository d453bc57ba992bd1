#include "resources/replication/postgres/follower.hpp"

#include "resources/replication/engine.hpp"
#include "resources/replication/postgres/primary.hpp"
#include "resources/replication/postgres/unlogged_tables.hpp"

#include <sys/stat.h>
#include <csignal>
#include <utility>

namespace clusterd::postgres {

void Follower::follow() {
    reset();
    wanted_ = true;
    (void)surveyor_.poll(installation_);
}

void Follower::reset() {
    surveyor_.forget();
    wanted_ = false;
    source_.clear();
    is_ahead_ = false;
    way_ = WayBack::follow;
    problem_.clear();
}

Result<Done> Follower::unfollow(Instant deadline) {
    reset();
    return stop_receiving(deadline);
}

// The server itself would stop the receiver only after replaying everything that has arrived, which may be never.
Result<Done> Follower::stop_receiving(Instant deadline) {
    if (auto const set = server_.set("primary_conninfo", "", deadline); !set) return set.failure();
    // The postmaster may be about to start a receiver that was requested just before, so one look is not enough.
    for (int looks_without = 0; looks_without < 2;) {
        auto const row = server_.query("SELECT pid FROM pg_stat_get_activity(NULL) WHERE backend_type = 'walreceiver'", deadline);
        if (!row) return row.failure();
        auto const receiver = static_cast<pid_t>(number_in(row->text(0)));
        looks_without = receiver > 0 ? 0 : looks_without + 1;
        struct stat process{};
        // The number comes from the server, and a signal from this process has root's rights.
        bool const exists = receiver > 0 && stat(("/proc/" + std::to_string(receiver)).c_str(), &process) == 0;
        if (exists && process.st_uid == installation_.data.owner().uid) {
            ActingAs const acting(installation_.data.owner());
            kill(receiver, SIGTERM);
        }
        if (!pause_before(deadline)) return Error{"the WAL receiver did not exit in time"};
    }
    return Done{};
}

Result<Done> Follower::act_on(Survey const& survey, ServerView const& view, Instant deadline) {
    LogEnd own = view.end;
    own.lsn = view.replayed;  // The rest is an incomplete record, which the server will receive again.
    // The replica may have streamed for a moment since the primary was asked.
    bool const seems_ahead = own.history() == survey.log.end.history() && own.lsn > survey.log.end.lsn;
    if (std::exchange(asked_at_, own.lsn) != own.lsn && seems_ahead) return Done{};
    compared_history_ = survey.log.end.history();
    way_ = way_back(own, installation_.data.newest_timeline(own.timeline), survey.log);
    if (way_ != WayBack::follow) {
        // Only the primary of a timeline has its slot.
        is_ahead_ = is_ahead_of(own, installation_.data.contains("pg_replslot/" + own.replica_name()), survey.log);
        wanted_ = false;
        return view.has_source ? stop_receiving(deadline) : Done{};
    }
    std::string const name = survey.log.end.replica_name();
    Result<Done> done = installation_.store_password();
    if (!done || name == source_) return done;
    discard_unlogged_tables(installation_);
    done = installation_.data.set_promotions(survey.log.end.promotions);
    if (done) done = drop_old_slots(server_, deadline);
    if (done) done = server_.set("primary_slot_name", name, deadline);
    if (done) done = server_.set("primary_conninfo", installation_.peer_connection(name), deadline);
    if (done) source_ = name;
    return done;
}

void Follower::look(ServerView const& view, CopyState& state, Instant deadline) {
    bool const following = wanted_ || view.has_source;
    if (view.streaming) {
        problem_.clear();
        surveyor_.forget();
    } else if (following && view.replay_idle) {
        if (auto const survey = surveyor_.poll(installation_)) {
            auto const done = *survey ? act_on(**survey, view, deadline) : survey->failure();
            problem_ = done ? "" : done.error();
        }
    }
    state.following = wanted_ || view.has_source;
    state.streaming = view.streaming;
    state.needs_rebuild = way_ != WayBack::follow;
    state.message = problem_;
    if (is_ahead_) state.attributes[copy_disputed_key] = ahead_of_primary_text;
    if (way_ == WayBack::rewind) state.message = "this copy has changes that the primary does not have, and needs a rewind";
    if (way_ == WayBack::base_backup) state.message = "this copy cannot continue with the primary's log, and needs a base backup";
    if (view.replay_paused) state.message = "the replay is paused; see " + installation_.log_file();
}

}  // namespace clusterd::postgres
