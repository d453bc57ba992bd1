#include "resources/replication/redis/replica_link.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <thread>
#include <utility>

namespace clusterd::redis {
namespace {

// A promotion has to wait for a call that is in progress, so these two are short.
constexpr Duration primary_query_timeout = std::chrono::seconds(1);
constexpr Duration partial_sync_timeout = std::chrono::milliseconds(1500);
constexpr Duration rebuild_connect_timeout = std::chrono::seconds(3);
constexpr std::uint64_t longest_transfer_pause_s = 10;

std::string rebuild_progress(Info const& replica) {
    if (replica.is_loading()) return fmt::format("loading the primary's data, {}% done", replica.number("loading_loaded_perc"));
    if (!replica.is_in_full_sync()) return "waiting for the primary's snapshot";
    return fmt::format("receiving the primary's data, {} MiB so far", replica.number("master_sync_read_bytes") >> 20U);
}

}  // namespace

void ReplicaLink::reset() {
    expects_transfer_ = false;
    needs_rebuild_ = false;
    is_ahead_ = may_be_ahead_ = false;
    problem_.clear();
}

Result<Done> ReplicaLink::allow_login(bool allowed, Instant deadline) {
    if (!allowed) return instance_.client.run({"CONFIG", "SET", "masteruser", blocked_replication_user}, deadline);
    auto const& [user, password] = primary_login_;
    return instance_.client.run({"CONFIG", "SET", "masteruser", user, "masterauth", password.empty() ? "none" : password},
                                deadline);
}

Result<Info> ReplicaLink::primary_info(Instant deadline) {
    Client peer(instance_.settings, instance_.settings.replication.peer_address);
    Result<Info> info = peer.info(std::min(deadline, boot_now() + primary_query_timeout));
    if (!info && peer.trouble() == Client::Trouble::login_refused) problem_ = info.error();
    if (info && !info->is_primary()) return Error{"Redis on " + instance_.settings.replication.peer + " is not the primary"};
    primary_login_ = peer.login();
    return info;
}

// From here on the data may be replaced, so the id is dropped first.
Result<Done> ReplicaLink::connect(Instant deadline) {
    if (instance_.provenance.is_marked()) return Error{"the copy has data that clusterd did not write"};
    instance_.record_files(Provenance::Phase::receiving);
    instance_.identity.set(Identity::Phase::rebuilding, 0);
    connecting_since_ = forever;
    problem_.clear();
    if (auto const allowed = allow_login(true, deadline); !allowed) return allowed.failure();
    return instance_.roles->attach(deadline);
}

Result<Done> ReplicaLink::follow(Recovery recovery, Instant deadline) {
    auto const own = instance_.client.info(deadline);
    if (!own) return own.failure();
    if (own->link_is_up() || instance_.identity.phase() != Identity::Phase::steady) return Done{};
    if (std::exchange(expects_transfer_, false) && !own->has_data()) return rejoin(deadline);
    auto const primary = primary_info(deadline);
    if (!primary) return primary.failure();
    needs_rebuild_ = !primary->can_continue_from(own->position());
    std::optional<bool> const ahead = primary->is_behind(*own, recovery != Recovery::none);
    // An append-only file lacks only the last moments, but a snapshot can be hours old.
    may_be_ahead_ = !ahead && own->has_data() && (recovery == Recovery::snapshot || primary->number("aof_enabled") == 0);
    // The files of a replica that has crashed too are all that it has, and rejoin() keeps those.
    is_ahead_ = ahead.value_or(may_be_ahead_ && !instance_.may_have_lost_writes);
    if (needs_rebuild_) return Done{};
    CopyId const id = instance_.identity.id();
    if (auto const connected = connect(deadline); !connected) return connected.failure();
    return await_partial_sync(id, primary->number("sync_full"), deadline);
}

// The copy gets its id back only if the data was certainly not replaced. In every other case look() goes on as in a rebuild.
Result<Done> ReplicaLink::await_partial_sync(CopyId id, std::uint64_t full_syncs, Instant deadline) {
    Instant const until = std::min(deadline, boot_now() + partial_sync_timeout);
    for (; ms_left(until) > 0; std::this_thread::sleep_for(std::chrono::milliseconds(1))) {
        auto const own = instance_.client.info(deadline);
        if (!own) return own.failure();
        if (own->is_in_full_sync()) break;  // The primary's backlog has overflowed since the query.
        if (!own->link_is_up()) continue;
        if (auto const blocked = allow_login(false, deadline); !blocked) return blocked.failure();
        auto const primary = primary_info(deadline);
        if (!primary || primary->number("sync_full") != full_syncs) return Done{};
        instance_.identity.set(Identity::Phase::steady, id);
        instance_.record_files(Provenance::Phase::running);
        return Done{};
    }
    return keep_old_data(deadline);
}

Result<Done> ReplicaLink::keep_old_data(Instant deadline) {
    auto const snapshot = instance_.client.setting("dbfilename", deadline);
    if (!snapshot) return snapshot.failure();
    auto const aof_directory = instance_.client.setting("appenddirname", deadline);
    if (!aof_directory) return aof_directory.failure();
    return instance_.directory.keep_old_data(*snapshot, *aof_directory);
}

Result<Done> ReplicaLink::rejoin(Instant deadline) {
    if (instance_.identity.phase() != Identity::Phase::steady) return Done{};
    if (auto const primary = primary_info(deadline); !primary) return primary.failure();
    if (auto const kept = keep_old_data(deadline); !kept) {
        problem_ = kept.error();
        return kept.failure();
    }
    if (std::exchange(may_be_ahead_, false)) instance_.directory.archive(old_data_directory);
    return connect(deadline);
}

Result<Done> ReplicaLink::unfollow(Instant deadline) {
    bool const rebuilding = instance_.identity.phase() == Identity::Phase::rebuilding;
    if (auto const blocked = allow_login(false, deadline); !blocked) return blocked.failure();
    if (auto const detached = instance_.roles->detach(deadline); !detached) return detached.failure();
    if (!rebuilding) return Done{};
    instance_.identity.renew();
    instance_.record_files(Provenance::Phase::running);
    return Done{};
}

// Redis keeps its old data in memory until the whole snapshot is on its disk. So a cancelled transfer leaves a usable copy.
Result<Done> ReplicaLink::advance_rebuild(Info const& replica, Instant deadline) {
    if (replica.is_loading()) return Done{};
    if (replica.link_is_up() || replica.is_in_full_sync()) {
        if (auto const blocked = allow_login(false, deadline); !blocked) return blocked.failure();
    }
    if (replica.link_is_up()) {
        instance_.identity.renew();
        instance_.record_files(Provenance::Phase::running);
        reset();
        return Done{};
    }
    auto const role = instance_.client.ask({"ROLE"}, deadline);
    if (!role) return role.failure();
    // While the primary prepares its snapshot, the state is "handshake".
    std::string const link = role->elements.size() > 3 ? role->elements[3] : "";
    Instant const now = boot_now();
    if (link == "connect" || link == "connecting")
        connecting_since_ = std::min(connecting_since_, now);
    else if (link != "handshake")
        connecting_since_ = forever;
    bool const unreachable =
        link != "handshake" && connecting_since_ != forever && now - connecting_since_ > rebuild_connect_timeout;
    if (!unreachable && replica.number("master_sync_last_io_seconds_ago") <= longest_transfer_pause_s) return Done{};
    problem_ = "the transfer of the primary's data failed; check the link, the free space in " + instance_.settings.data +
               ", and the server's log";
    return unfollow(deadline);
}

Result<Done> ReplicaLink::look(Info const& replica, CopyState& state, Instant deadline) {
    Result<Done> done = Done{};
    if (instance_.identity.phase() == Identity::Phase::rebuilding) {
        done = advance_rebuild(replica, deadline);
    } else if (replica.is_in_full_sync()) {
        instance_.identity.set(Identity::Phase::rebuilding, 0);  // An administrator has started the transfer.
    } else if (replica.link_is_up()) {
        if (std::exchange(prompted_offset_, replica.position().offset) != replica.position().offset)
            instance_.client.prompt_acknowledgement(deadline);
        // After a full resynchronisation, the new data is on the disk only when the append-only file has been rewritten.
        if (!replica.aof_is_busy() && !replica.aof_has_failed() && instance_.directory.has_old_data())
            instance_.directory.discard(old_data_directory);
    } else if (instance_.roles->needs_detach(replica)) {
        done = unfollow(deadline);
    }
    bool const rebuilding = instance_.identity.phase() == Identity::Phase::rebuilding;
    state.role = rebuilding ? CopyRole::rebuilding : CopyRole::replica;
    state.streaming = !rebuilding && replica.link_is_up();
    state.following = rebuilding || state.streaming;
    state.needs_rebuild = needs_rebuild_ && !state.following;
    if (is_ahead_) state.attributes[copy_disputed_key] = ahead_of_primary_text;
    state.message = rebuilding ? rebuild_progress(replica) : problem_;
    return done;
}

}  // namespace clusterd::redis
