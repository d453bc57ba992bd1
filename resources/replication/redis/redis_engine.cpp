// The engine and the readiness check of <redis>.
#include "clusterd/core/model/copy_orders.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/platform/net/sealed_port.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/common/readiness_check.hpp"
#include "resources/replication/differing_copy.hpp"
#include "resources/replication/redis/checkup.hpp"
#include "resources/replication/redis/copy_comparison.hpp"
#include "resources/replication/redis/last_save.hpp"
#include "resources/replication/redis/preflight.hpp"
#include "resources/replication/redis/replica_link.hpp"
#include "resources/replication/redis/replica_report.hpp"
#include "resources/replication/redis/write_watch.hpp"
#include "resources/replication/replicated_driver.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <csignal>
#include <cstdio>
#include <ctime>

namespace clusterd {
namespace redis {
namespace {

constexpr Duration last_save_timeout = std::chrono::seconds(5);
constexpr char const* after_crash_key = "after-crash";

class RedisEngine final : public Engine {
public:
    RedisEngine(ResourceSpec const& resource, DriverContext const& context)
        : instance_(resource, context), server_(instance_), link_(instance_), guard_(context.guard), view_(context.copy_view) {}

    Result<CopyState> look(Instant deadline) override {
        Result<CopyState> state = look_at_process(deadline);
        if (state) state->port = static_cast<std::uint16_t>(instance_.settings.port);
        return state;
    }

    CopyProgress progress() const override {
        Settings const& settings = instance_.settings;
        if (!account_) account_ = server_account(settings);
        return {account_ ? settings.data : "", account_ ? account_->user : 0, changes_,
                last_seen_ ? last_seen_->position.offset : 0, orders_};
    }

    std::vector<OverruledSetting> overruled_settings() override {
        auto const own = instance_.settings.own_configuration();
        if (!own) return {};
        std::string addresses;
        for (auto const& words : own->lines)
            if (words.size() > 1 && words[0] == "bind") addresses = fmt::format("{}", fmt::join(words, " "));
        return {{"dir", own->value("dir"), "data", instance_.settings.data},
                {"port", own->value("port") == "0" ? "" : own->value("port"), "port", std::to_string(instance_.settings.port)},
                {"bind", addresses, "reach"}};
    }

    // A message is replicated like a write, but touches no key and no file.
    TestWrite test_write() const override {
        return [settings = instance_.settings](Instant deadline) {
            return Client(settings, "127.0.0.1").run({"PUBLISH", "__clusterd__:proof", ""}, deadline);
        };
    }

    Result<Done> start(Instant /*deadline*/) override {
        link_.reset();
        return server_.start();
    }

    Result<Done> stop(Instant deadline) override {
        if (last_save_.is_detached()) return last_save_.await(deadline);
        if (server_.is_stopping()) return server_.stop_cleanly(deadline);
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (status->pid == 0) return Done{};
        if (instance_.identity.phase() == Identity::Phase::starting) return server_.kill(deadline);
        auto const detached = link_.unfollow(deadline);
        // A server that is loading the primary's snapshot has nothing to save.
        if (!detached && instance_.identity.phase() == Identity::Phase::rebuilding) return server_.kill(deadline);
        return detached ? server_.stop_cleanly(deadline) : detached;
    }

    Result<Done> follow(Instant deadline) override {
        std::optional<CopyState> const peer = view_ ? view_().peer : std::nullopt;
        std::string const loaded = peer ? copy_property(peer->attributes, after_crash_key) : "";
        return link_.follow(loaded.empty() ? Recovery::none : loaded == "snapshot" ? Recovery::snapshot : Recovery::log, deadline);
    }
    Result<Done> unfollow(Instant deadline) override { return link_.unfollow(deadline); }

    Result<Done> rejoin(Instant deadline) override {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (status->pid != 0) return link_.rejoin(deadline);
        // A healthy server may have died since the core asked for its rebuild.
        CopyState const state = server_.look_while_stopped(status->end);
        return state.needs_rebuild && !state.foreign ? start_empty() : Done{};
    }

    // Only a server that has lost its position is certain to get a full transfer. The stop saves the old data if it can.
    Result<Done> replace(bool sets_aside, Instant deadline) override {
        if (!stop(deadline) || server_.is_stopping()) {
            if (auto const killed = server_.kill(deadline); !killed) return killed.failure();
        }
        std::optional<CleanStop> const saved = instance_.directory.clean_stop();
        if (!saved || saved->has_data) instance_.directory.archive(old_data_directory);
        Result<Done> started = start_empty();
        if (sets_aside && instance_.directory.has_old_data() && !instance_.directory.archive(old_data_directory, differing_suffix))
            return Error{"cannot rename " + instance_.directory.path(old_data_directory)};
        return started;
    }
    std::string folder_of_old_copies() const override { return instance_.settings.data; }

    Result<Done> promote(bool /*waiting*/, Instant deadline) override {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        // The server may have changed since the core checked the copy's id.
        if (status->pid == 0 || instance_.identity.phase() != Identity::Phase::steady)
            return Error{"Redis is not running as a replica"};
        link_.reset();
        instance_.directory.archive(old_data_directory);
        instance_.live.before_promotion(deadline);
        is_promoted_now_ = true;
        return instance_.roles->promote(deadline);
    }

    // Redis has no setting that makes writes wait. Clients use WAIT, and the gate enforces max-loss.
    Result<Done> set_waiting(bool /*waiting*/, Instant /*deadline*/) override { return Done{}; }

    Result<LogPosition> demote(Instant deadline) override {
        if (auto const ended = instance_.roles->end_writes(deadline); !ended) {
            last_save_.request(deadline);
            // The position is old, so it serves only if the core has been told that the replica may be behind.
            if (last_seen_ && !last_seen_->acknowledged && last_save_.detach()) return last_seen_->position;
            return ended.failure();
        }
        auto const info = instance_.client.info(deadline);
        if (!info) return info.failure();
        if (instance_.roles->demotion_needs_stop()) {
            if (auto const stopped = server_.stop_cleanly(deadline); !stopped) return stopped.failure();
            if (server_.is_stopping()) return Error{"Redis did not finish writing its data in time; increase offline-timeout"};
        }
        return info->position();
    }

    Result<Done> reload(Instant deadline) override { return instance_.live.reload(deadline); }
    Result<SharedSettings> shared_settings(Instant deadline) override { return instance_.live.shared(deadline); }
    Result<Done> take_settings(SharedSettings const& settings, Instant deadline) override {
        return instance_.live.take(settings, last_seen_.has_value(), deadline);
    }

    ForeignServer foreign_server() override {
        int const pid = server_in_place_of(instance_.settings);
        if (pid != 0 && view_ && !DriverOrders::read(view_().properties).adopted) production_server_ = pid;
        return {pid, SIGTERM};
    }

    // With `save ""`, Redis would exit without saving. It would also wait for its replicas, which the gate has cut off.
    Result<Done> before_foreign_stop(Instant deadline) override {
        Settings settings = instance_.settings;
        settings.is_foreign = true;
        int const pid = foreign_server().pid;
        Client server(settings, "127.0.0.1", net::sealed_port_mark);
        auto const info = server.info(deadline);
        bool const is_that_server = info && info->number("process_id") == static_cast<std::uint64_t>(pid);
        if (is_that_server && server.run({"CONFIG", "SET", "shutdown-on-sigterm", "save now"}, deadline)) return Done{};
        // A server on data that clusterd manages must be stopped in any case. The file also outlives a removed resource.
        if (pid != production_server_ && file_stamp(instance_.directory, configuration_file)) return Done{};
        auto const own = instance_.read_configuration();
        if (own && !own->path.empty() && (own->is_on("appendonly") || !own->value("save", "default").empty())) return Done{};
        return Error{"Redis may exit without saving its data, and clusterd cannot tell it to save; stop it with SHUTDOWN SAVE"};
    }

    Result<std::string> after_foreign_server() override {
        if (auto const marked = instance_.provenance.mark(); !marked) return marked.failure();
        return "The data that it saved is preserved in " + instance_.settings.data;
    }

    void distrust_copy() override {
        (void)instance_.provenance.mark();
        instance_.identity.renew();
    }

    Result<Done> claim_copy() override { return instance_.provenance.clear_mark(); }

    Result<DigestJob> digest_job() override { return make_digest_job(instance_.settings); }

    void abandon() override {
        last_save_.request(boot_now() + last_save_timeout);
        last_save_.forget();
    }

private:
    // A new agent host that cannot log in knows the primary only from the guard.
    void recognise_locked_primary() {
        if (last_seen_ || instance_.client.trouble() != Client::Trouble::login_refused) return;
        auto const armed = guard_.is_armed(instance_.settings.name);
        if (!armed || !*armed) return;
        last_seen_.emplace().role = CopyRole::primary;
        last_seen_->id = instance_.identity.id();
        last_seen_->has_data = true;
    }

    Result<Done> start_empty() {
        link_.reset();
        link_.expect_transfer();
        return server_.start_without_data();
    }

    Result<CopyState> look_at_process(Instant deadline) {
        if (last_save_.is_detached()) return last_save_.look(deadline);
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (server_.is_stopping()) return server_.look_while_stopping(*status);
        if (status->pid == 0 || instance_.identity.phase() == Identity::Phase::starting) {
            checkup_.reset();
            last_seen_.reset();
        }
        if (status->pid == 0) return server_.look_while_stopped(status->end);
        if (instance_.identity.phase() == Identity::Phase::starting) {
            Result<CopyState> state = server_.look_while_starting(status->pid, deadline);
            if (instance_.identity.phase() == Identity::Phase::starting) return state;
        }
        Result<CopyState> state = look_while_running(deadline);
        // Redis can be silent for long while it loads the primary's snapshot.
        if (!state && last_seen_ && last_seen_->role == CopyRole::rebuilding && instance_.activity.continues(status->pid))
            return *last_seen_;
        return state;
    }

    void keep_up(Info const& info, CopyState& state, Instant deadline) {
        orders_ = info.orders();
        if (!info.is_loading()) instance_.live.look(orders_, state, deadline);
        std::string const lack = std::exchange(is_promoted_now_, false) ? "" : instance_.log.look(info, instance_.layout, deadline);
        if (state.warning.empty()) state.warning = lack;
        server_.maintain(info, deadline);
    }

    Result<CopyState> look_while_running(Instant deadline) {
        auto const info = instance_.client.info(deadline);
        if (!info) recognise_locked_primary();
        // A replica is restarted instead, which restores the account.
        bool const is_locked_out =
            last_seen_ && last_seen_->role == CopyRole::primary && instance_.client.trouble() == Client::Trouble::login_refused;
        if (!info && last_seen_ && (is_locked_out || instance_.client.trouble() == Client::Trouble::too_many_clients)) {
            // The server lives, but nothing shows any more that the replica keeps up.
            last_seen_->acknowledged.reset();
            last_seen_->warning =
                is_locked_out ? "clusterd cannot control the server: " + info.error() + "." : too_many_clients_warning;
            if (is_locked_out) instance_.live.look(orders_, *last_seen_, deadline);
            return *last_seen_;
        }
        if (!info) return info.failure();
        auto const warning = checkup_.run(*info, deadline);
        if (!warning) return warning.failure();
        CopyState state;
        state.warning = *warning;
        state.foreign = instance_.provenance.is_marked();
        state.has_data = info->has_data() || info->is_loading();
        state.position = server_.position(*info);
        if (info->is_primary()) {
            state.role = CopyRole::primary;
            state.acknowledged = info->acknowledged_by(instance_.settings.replication.peer_address, instance_.settings.port);
        } else if (auto const looked = link_.look(*info, state, deadline); !looked) {
            return looked.failure();
        }
        if (state.streaming || state.acknowledged) instance_.may_have_lost_writes = false;
        if (instance_.may_have_lost_writes) state.attributes[after_crash_key] = instance_.loaded_snapshot ? "snapshot" : "1";
        state.id = instance_.identity.id();
        replicas_.look(*info, view_ ? view_().peer : std::nullopt, state, deadline);
        if (state.message.empty() && (info->aof_has_failed() || info->snapshot_has_failed()))
            state.message = "Redis cannot save its data; check the free space in " + instance_.settings.data;
        keep_up(*info, state, deadline);
        writes_.look(*info, state, deadline);
        last_seen_ = state;
        // The position would also count the primary's pings.
        changes_ = (info->number("rdb_last_save_time") << 32U) + info->number("rdb_changes_since_last_save");
        return state;
    }

    Instance instance_;
    Server server_;
    ReplicaLink link_;
    LastSave last_save_{instance_};
    GuardClient& guard_;
    std::function<CopyView()> const view_;
    int production_server_ = 0;  // A foreign server that ran before the first choice of a copy.
    Checkup checkup_{instance_.settings, instance_.client};
    ReplicaReport replicas_{instance_.settings, instance_.client};
    WriteWatch writes_{instance_.settings};
    std::optional<CopyState> last_seen_;
    std::uint64_t changes_ = 0;
    std::string orders_;
    bool is_promoted_now_ = false;  // Clients wait for this look, and beginning a log takes a fork.
    mutable std::optional<Account> account_;
};

}  // namespace
}  // namespace redis

DriverPtr make_redis_driver(ResourceSpec const& resource, DriverContext context) {
    auto engine = std::make_unique<redis::RedisEngine>(resource, context);
    return make_replicated_driver(resource, std::move(context), std::move(engine));
}

void check_redis_readiness(ReadinessCheck& check) {
    if (auto const obstacle = redis::installation_obstacle(redis::Settings(check.resource)))
        check.fail(obstacle->problem, obstacle->next_step);
}

}  // namespace clusterd
