#include "resources/replication/redis/replica_report.hpp"

#include "clusterd/core/model/copy_outside.hpp"
#include "clusterd/platform/os/clock.hpp"

#include <fmt/format.h>

#include <sstream>

namespace clusterd::redis {

void ReplicaReport::read_settings(Info const& info, Instant deadline) {
    clients_wait_ = !info.text("cmdstat_wait").empty() || !info.text("cmdstat_waitaof").empty();
    if (info.orders() == orders_) return;
    auto const reply = server_.ask(
        {"CONFIG", "GET", "client-output-buffer-limit", "repl-timeout", "repl-ping-replica-period", "min-replicas-to-write"},
        deadline);
    if (!reply) return;
    orders_ = info.orders();
    std::map<std::string, std::string> values;
    for (std::size_t index = 0; index + 1 < reply->elements.size(); index += 2)
        values[reply->elements[index]] = reply->elements[index + 1];
    limits_ =
        ReplicationLimits::of(values["client-output-buffer-limit"], values["repl-timeout"], values["repl-ping-replica-period"]);
    std::istringstream(values["min-replicas-to-write"]) >> required_replicas_;
}

// Redis cannot tell its replicas apart when it counts confirmations, and does not show how many a client asks for.
void ReplicaReport::warn_of_confirmations(std::size_t outsiders, CopyState& state) const {
    if (outsiders == 0 || settings_.replication.mode == ReplicationMode::async) return;
    std::string const& peer = settings_.replication.peer;
    if (clients_wait_)
        add_outside_warning(
            state, {fmt::format("Clients use WAIT, and Redis counts outside replicas too. A write that fewer than {} replicas have "
                                "confirmed may be missing on {}, and be lost in a failover.",
                                outsiders + 1, peer),
                    fmt::format("Let the clients wait for {} replicas. The attribute replication=\"async\" then ends this warning.",
                                outsiders + 1)});
    if (required_replicas_ != 0 && required_replicas_ <= outsiders)
        add_outside_warning(state, {"Outside replicas satisfy 'min-replicas-to-write' without the replica on " + peer + ".",
                                    fmt::format("Set it to 0 or {}. clusterd's 'max-loss' counts only {}.", outsiders + 1, peer)});
}

void ReplicaReport::look(Info const& info, std::optional<CopyState> const& peer, CopyState& state, Instant deadline) {
    std::optional<ListedReplica> own;
    std::vector<OutsideReplica> outsiders;
    std::uint64_t const end = info.position().offset;
    for (ListedReplica const& each : info.replicas()) {
        if (each.is_at(settings_.replication.peer_address, settings_.port)) {
            own = each;
            continue;
        }
        outsiders.push_back({each.address + ":" + each.port, each.address,
                             each.online ? OutsideReplica::State::streaming : OutsideReplica::State::connected,
                             each.online && each.offset != 0 ? static_cast<std::int64_t>(end - std::min(end, each.offset)) : -1});
    }
    report_outside_replicas(state, outsiders);
    if (!info.is_primary()) {
        losses_ = {};
        clients_wait_ = false;
        std::string const cause = peer ? copy_property(peer->attributes, replica_loss_key) : "";
        if (!cause.empty() && state.role == CopyRole::replica && !state.streaming) state.message = cause;
        return;
    }
    read_settings(info, deadline);
    warn_of_confirmations(outsiders.size(), state);
    bool const peer_runs = peer && (peer->role == CopyRole::replica || peer->role == CopyRole::rebuilding);
    losses_.observe(boot_now(), info, own, peer_runs, limits_);
    auto const [cause, next] = losses_.explain(boot_now());
    if (cause.empty()) return;
    state.attributes[replica_loss_key] = cause;
    state.warning += fmt::format("{}The replica cannot stay current: {}. {} Change the file on {}, and run 'clusterctl reload {}'.",
                                 state.warning.empty() ? "" : " ", cause, next, settings_.replication.node, settings_.name);
}

}  // namespace clusterd::redis
