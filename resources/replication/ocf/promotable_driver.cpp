#include "resources/replication/ocf/promotable_driver.hpp"

#include "config/attributes.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/replication/ocf/monitor_schedule.hpp"
#include "resources/replication/ocf/role_changes.hpp"

#include <utility>

namespace clusterd {
namespace {

constexpr Duration agent_watch_interval = std::chrono::milliseconds(100);
constexpr Duration longest_wait_for_monitor = std::chrono::seconds(10);
constexpr Duration stray_primary_timeout = std::chrono::seconds(30);
constexpr int most_unanswered_monitors = 3;

CrmNames crm_names_of(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    return {resource.name, given.text("agent"), given.text("node"), given.text("peer")};
}

class PromotableDriver final : public Driver {
public:
    PromotableDriver(ResourceSpec const& resource, DriverContext context)
        : name_(resource.name),
          check_level_(Attributes(resource.attributes).number("check-level", 0)),
          check_every_(Attributes(resource.attributes).duration("check-every", std::chrono::minutes(1))),
          context_(std::move(context)),
          board_(crm_names_of(resource), context_),
          agent_(resource, context_, board_),
          changes_(context_, board_, agent_),
          watcher_([this] { watch(); }) {}
    PromotableDriver(PromotableDriver const&) = delete;
    PromotableDriver& operator=(PromotableDriver const&) = delete;
    ~PromotableDriver() override {
        ending_ = true;
        while (!turn_.try_lock_for(agent_watch_interval)) agent_.cancel();
        turn_.unlock();
        watcher_.join();
    }

    DriverOutcome probe(Instant deadline) override {
        auto const turn = take_turn(deadline);
        return find_role(before_deadline(deadline));
    }

    DriverOutcome start(Instant deadline) override {
        auto const turn = take_turn(deadline);
        if (role() == CopyRole::primary && !has_failed_) return {ResourceState::online, {}};
        needs_demotion_ = true;
        auto const promoted = changes_.promote(before_deadline(deadline));
        has_failed_ = !promoted;
        if (promoted) return {ResourceState::online, {}};
        // Agents refuse a promotion if the other node has newer data, and would refuse it again.
        auto const peer = board_.refresh().view.peer;
        return {ResourceState::failed, promoted.error(), !peer || peer->id == 0};
    }

    DriverOutcome stop(Instant deadline) override {
        auto const turn = take_turn(deadline);
        if (role() == CopyRole::unknown) find_role(before_deadline(deadline));
        if (needs_demotion_) return outcome_of_stop(changes_.demote(has_failed_, before_deadline(deadline)));
        if (has_failed_ || role() == CopyRole::unknown) return outcome_of_stop(changes_.stop(before_deadline(deadline)));
        return {ResourceState::offline, {}};
    }

    DriverOutcome kill(Instant deadline) override {
        agent_.cancel();
        auto const turn = take_turn(deadline);
        return outcome_of_stop(changes_.kill("the server was killed", before_deadline(deadline)));
    }

    Result<Done> copy_call(ActionKind kind, Instant deadline) override {
        auto const turn = take_turn(deadline);
        if (role() == CopyRole::unknown) find_role(before_deadline(deadline));
        auto const done = needs_demotion_ ? Error{"the server may be the primary"} : perform(kind, before_deadline(deadline));
        board_.change([](CopyState&) {});
        return done;
    }

private:
    CopyRole role() { return board_.refresh().own.role; }

    // A monitor may be changing the server's settings, so it is cancelled only if it takes long.
    std::unique_lock<std::timed_mutex> take_turn(Instant deadline) {
        ++callers_;
        std::unique_lock turn(turn_, std::min(longest_wait_for_monitor, (deadline - boot_now()) / 4));
        while (!turn.owns_lock()) {
            agent_.cancel();
            (void)turn.try_lock_for(agent_watch_interval);
        }
        --callers_;
        schedule_.postpone(boot_now());
        return turn;
    }

    Result<Done> perform(ActionKind kind, Instant deadline) {
        if (kind == ActionKind::start_copy) {
            has_failed_ = false;
            return changes_.start(deadline);
        }
        if (kind == ActionKind::stop_copy) return changes_.stop(deadline);
        if (kind == ActionKind::follow) changes_.follow(deadline);
        if (kind == ActionKind::unfollow) changes_.unfollow(deadline);
        return Done{};
    }

    DriverOutcome outcome_of_stop(Result<Done> const& stopped) {
        if (!stopped) return {ResourceState::failed, stopped.error()};
        needs_demotion_ = false;
        has_failed_ = false;
        return {ResourceState::offline, {}};
    }

    bool has_processes() const {
        auto const count = context_.guard.count(name_);
        return !count || *count > 0;
    }

    DriverOutcome find_role(Instant deadline) {
        CopyRole const before = role();
        bool const was_running = before == CopyRole::primary || before == CopyRole::replica;
        Duration const interval = agent_.monitor_timing(before).interval;
        AgentResult const found = agent_.monitor(was_running ? interval : Duration{0}, deadline);
        has_failed_ = false;
        needs_demotion_ = found.is_promoted();
        if (found.is_promoted() || found.is_unpromoted()) {
            board_.set_role(found.is_promoted() ? CopyRole::primary : CopyRole::replica);
            return {found.is_promoted() ? ResourceState::online : ResourceState::offline, {}};
        }
        if (!has_processes() && (found.code != ocf_exit::none || !was_running)) {
            drop_empty_cgroup(context_.guard, name_);
            if (before != CopyRole::stopped)
                changes_.note_death(found.code == ocf_exit::not_running && !was_running ? "" : found.text);
            board_.change([](CopyState&) {});
            return {ResourceState::offline, {}};
        }
        has_failed_ = found.code != ocf_exit::none;
        needs_demotion_ = before == CopyRole::primary || found.code == ocf_exit::failed_promoted;
        return {has_failed_ ? ResourceState::failed : ResourceState::unknown, found.text};
    }

    void watch() {
        while (!ending_) {
            std::this_thread::sleep_for(agent_watch_interval);
            std::unique_lock const turn(turn_, std::try_to_lock);
            if (turn.owns_lock() && callers_ == 0 && !ending_) watch_once();
        }
    }

    void watch_once() {
        changes_.deliver_peer_notification();
        CrmCluster const cluster = board_.refresh();
        CopyRole const own = cluster.own.role;
        bool const peer_ran = std::exchange(peer_runs_, present_roles(cluster).unpromoted.peer);
        if (has_failed_ || callers_ > 0) return;
        if (own != CopyRole::primary && own != CopyRole::replica) {
            had_processes_ = false;
            return;
        }
        if (own == CopyRole::primary && peer_ran && !peer_runs_) changes_.peer_has_stopped();

        // The end of the last process is cheap to see, and is noticed long before the next monitor.
        bool const had_processes = std::exchange(had_processes_, has_processes());
        OcfMonitor const timing = agent_.monitor_timing(own);
        Instant const now = boot_now();
        if (check_level_ > 0 && now >= next_check_) {
            next_check_ = now + check_every_;
            judge(own, agent_.monitor(check_every_, now + timing.timeout, check_level_));
        } else if (schedule_.is_due(now, cluster, timing.interval) || (had_processes && !had_processes_)) {
            judge(own, agent_.monitor(timing.interval, now + timing.timeout));
            schedule_.note_run(boot_now());
        }
    }

    void judge(CopyRole expected, AgentResult const& found) {
        unanswered_monitors_ = found.code == ocf_exit::none ? unanswered_monitors_ + 1 : 0;
        if (found.code == ocf_exit::none && unanswered_monitors_ < most_unanswered_monitors) return;
        unanswered_monitors_ = 0;
        if (expected == CopyRole::primary) return judge_primary(found);
        if (found.is_unpromoted()) return;
        if (!found.is_promoted()) return changes_.note_death(found.text);  // The next start cleans up.
        std::string const cause = agent_.program().say("the replica was promoted by something other than clusterd, and was killed");
        context_.report_stray(cause);
        (void)changes_.kill(cause, boot_now() + stray_primary_timeout);
    }

    void judge_primary(AgentResult const& found) {
        bool const degraded = found.code == ocf_exit::degraded_promoted;
        if (found.is_promoted()) {
            if (std::exchange(degraded_, degraded) == degraded) return;
            std::string const message = "the monitor action reported that the primary is running but degraded (191)";
            return context_.changed({ResourceState::online, degraded ? agent_.program().say(message) : ""});
        }
        has_failed_ = true;
        std::string const demoted = agent_.program().say("the monitor action reported that the server is no longer the primary");
        context_.changed({ResourceState::failed, found.is_unpromoted() ? demoted : found.text, !ocf_exit::lasting(found.code)});
    }

    std::string const name_;
    int const check_level_;
    Duration const check_every_;
    DriverContext const context_;
    AgentBoard board_;

    std::timed_mutex turn_;  // The agent runs one action at a time. It guards the members up to the next blank line.
    AgentActions agent_;
    RoleChanges changes_;
    MonitorSchedule schedule_;
    bool needs_demotion_ = false;  // The server is the primary, or a promotion was attempted.
    bool has_failed_ = false;      // The core was told so, and will call stop().
    bool degraded_ = false;
    bool had_processes_ = false;
    bool peer_runs_ = false;
    int unanswered_monitors_ = 0;
    Instant next_check_ = boot_now() + check_every_;

    std::atomic<int> callers_ = 0;  // The calls that wait for their turn.
    std::atomic<bool> ending_ = false;
    std::thread watcher_;
};

}  // namespace

DriverPtr make_promotable_ocf_driver(ResourceSpec const& resource, DriverContext context) {
    return std::make_unique<PromotableDriver>(resource, std::move(context));
}

}  // namespace clusterd
