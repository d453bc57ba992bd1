// The engine and the readiness check of <redis>.
#include "resources/common/readiness_check.hpp"
#include "resources/replication/redis/preflight.hpp"
#include "resources/replication/redis/replica_link.hpp"
#include "resources/replication/replicated_driver.hpp"

#include <csignal>
#include <cstdio>
#include <ctime>

namespace clusterd {
namespace redis {
namespace {

class RedisEngine final : public Engine {
public:
    RedisEngine(ResourceSpec const& resource, DriverContext const& context)
        : instance_(resource, context), server_(instance_, context.guard), link_(instance_) {}

    Result<CopyState> look(Instant deadline) override {
        Result<CopyState> state = look_at_process(deadline);
        if (state) state->port = static_cast<std::uint16_t>(instance_.settings.port);
        return state;
    }

    Result<Done> start(Instant /*deadline*/) override {
        link_.reset();
        return server_.start();
    }

    Result<Done> stop(Instant deadline) override {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (status->pid == 0) return Done{};
        if (instance_.identity.phase() == Identity::Phase::starting) return server_.kill(deadline);
        auto const detached = link_.unfollow(deadline);
        // A server that is loading the primary's snapshot has nothing to save.
        if (!detached && instance_.identity.phase() == Identity::Phase::rebuilding) return server_.kill(deadline);
        return detached ? server_.stop_cleanly(deadline) : detached;
    }

    Result<Done> follow(Instant deadline) override { return link_.follow(deadline); }
    Result<Done> unfollow(Instant deadline) override { return link_.unfollow(deadline); }

    Result<Done> rejoin(Instant deadline) override {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (status->pid != 0) return link_.rejoin(deadline);
        link_.reset();
        // A healthy server may have died since the core asked for its rebuild.
        return server_.look_while_stopped(status->end).needs_rebuild ? server_.start_without_data() : Done{};
    }

    Result<Done> promote(bool /*waiting*/, Instant deadline) override {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        // The server may have changed since the core checked the copy's id.
        if (status->pid == 0 || instance_.identity.phase() != Identity::Phase::steady)
            return Error{"Redis is not running as a replica"};
        link_.reset();
        instance_.directory.archive_old_data();
        return instance_.roles->promote(deadline);
    }

    // Redis has no setting that makes writes wait. Clients use WAIT, and the gate enforces max-loss.
    Result<Done> set_waiting(bool /*waiting*/, Instant /*deadline*/) override { return Done{}; }

    Result<LogPosition> demote(Instant deadline) override {
        if (auto const ended = instance_.roles->end_writes(deadline); !ended) return ended.failure();
        auto const info = instance_.client.info(deadline);
        if (!info) return info.failure();
        if (instance_.roles->demotion_needs_stop()) {
            if (auto const stopped = server_.stop_cleanly(deadline); !stopped) return stopped.failure();
        }
        return info->position();
    }

    ForeignServer foreign_server() override { return {server_in_place_of(instance_.settings), SIGTERM}; }

    // The copy will probably be rebuilt from the other one, and that server's writes exist nowhere else.
    Result<std::string> after_foreign_server() override {
        distrust_copy();
        Settings const& settings = instance_.settings;
        if (instance_.directory.has_old_data()) return std::string("The copy was being rebuilt, so that server's writes are lost");
        auto const kept = instance_.directory.keep_old_data(settings.configured("dbfilename", "dump.rdb"),
                                                            settings.configured("appenddirname", "appendonlydir"));
        if (!kept) return kept.failure();
        instance_.directory.archive_old_data();
        return "Its writes are not replicated. The files that it saved are kept in " +
               instance_.directory.path(old_data_directory) + "-TIME";
    }

    void distrust_copy() override {
        (void)instance_.directory.forget_clean_stop();
        instance_.identity.renew();
    }

private:
    Result<CopyState> look_at_process(Instant deadline) {
        auto const status = instance_.process.status();
        if (!status) return status.failure();
        if (status->pid == 0) return server_.look_while_stopped(status->end);
        if (instance_.identity.phase() == Identity::Phase::starting) {
            Result<CopyState> state = server_.look_while_starting(status->pid, deadline);
            if (instance_.identity.phase() == Identity::Phase::starting) return state;
        }
        return look_while_running(deadline);
    }

    Result<CopyState> look_while_running(Instant deadline) {
        auto const info = instance_.client.info(deadline);
        if (!info) return info.failure();
        CopyState state;
        state.has_data = info->has_data() || info->is_loading();
        state.position = server_.position(*info);
        if (info->is_primary()) {
            state.role = CopyRole::primary;
            state.acknowledged = info->acknowledged_by(instance_.settings.replication.peer_address, instance_.settings.port);
        } else if (auto const looked = link_.look(*info, state, deadline); !looked) {
            return looked.failure();
        }
        state.id = instance_.identity.id();
        if (state.message.empty() && (info->aof_has_failed() || info->snapshot_has_failed()))
            state.message = "Redis cannot save its data; check the free space in " + instance_.settings.data;
        server_.maintain(*info, deadline);
        return state;
    }

    Instance instance_;
    Server server_;
    ReplicaLink link_;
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
