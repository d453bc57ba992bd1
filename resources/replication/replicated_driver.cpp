#include "resources/replication/replicated_driver.hpp"

#include "clusterd/core/model/copy_backlog.hpp"
#include "clusterd/core/model/copy_faults.hpp"
#include "clusterd/core/model/copy_proof.hpp"
#include "clusterd/core/model/copy_trouble.hpp"
#include "clusterd/core/model/copy_upkeep.hpp"
#include "clusterd/core/model/overruled_change.hpp"
#include "clusterd/core/model/replacement.hpp"
#include "clusterd/core/model/storage_fault.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/replication.hpp"
#include "config/text/values.hpp"
#include "resources/common/readiness.hpp"
#include "resources/common/status_watch.hpp"
#include "resources/replication/comparison_run.hpp"
#include "resources/replication/copy_damage_watch.hpp"
#include "resources/replication/copy_stamps.hpp"
#include "resources/replication/detached_work.hpp"
#include "resources/replication/differing_copy.hpp"
#include "resources/replication/foreign_flush.hpp"
#include "resources/replication/foreign_server.hpp"
#include "resources/replication/look_pace.hpp"
#include "resources/replication/overruled_settings.hpp"
#include "resources/replication/server_process.hpp"
#include "resources/replication/server_silence.hpp"
#include "resources/replication/settings_exchange.hpp"
#include "resources/replication/trouble_watch.hpp"
#include "resources/replication/watcher_alarm.hpp"
#include "resources/replication/write_proof.hpp"

#include <atomic>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration copy_look_timeout = std::chrono::seconds(2);
constexpr Duration longest_look_timeout = std::chrono::seconds(5);  // It leaves a waiting kill half of its time.
constexpr Duration usual_look_pace = std::chrono::milliseconds(100);
constexpr Duration quick_look_pace = std::chrono::milliseconds(20);  // For a second after each call.
constexpr Duration stopped_look_pace = std::chrono::seconds(1);
constexpr Duration foreign_look_pace = std::chrono::milliseconds(200);
constexpr Duration adoption_check_pace = std::chrono::seconds(3);
constexpr Duration unit_blocking_timeout = std::chrono::seconds(5);
constexpr Duration unit_blocking_pace = std::chrono::minutes(1);
constexpr Duration settings_pace = std::chrono::seconds(1), idle_settings_pace = std::chrono::seconds(20);
constexpr Duration longest_settings_handover = std::chrono::seconds(1);
constexpr Duration program_check_pace = std::chrono::seconds(5);

// A call that overruns its deadline gets the agent host killed, so time is left for reading the state afterwards.
Instant engine_deadline(Instant deadline) {
    Instant const now = boot_now();
    return std::max(before_deadline(deadline) - copy_look_timeout, now + (deadline - now) / 2);
}

std::string foreign_server_text(ForeignServer const& server) {
    return "a server that clusterd did not start (process " + std::to_string(server.pid) + ")";
}

std::string first_lack_of_server(ResourceSpec resource) {
    resource.health.clear();
    std::vector<Finding> const lacks = lacks_of(resource, {});
    if (lacks.empty()) return {};
    return lacks.front().message + (lacks.front().next.empty() ? "" : "; " + lacks.front().next);
}

class ReplicatedDriver final : public Driver {
public:
    ReplicatedDriver(ResourceSpec const& resource, DriverContext context, std::unique_ptr<Engine> engine)
        : resource_(resource),
          name_(resource.name),
          mode_(replication_settings(resource).mode),
          hang_timeout_(Attributes(resource.attributes).duration("hang-timeout", std::chrono::seconds(10))),
          context_(std::move(context)),
          engine_(std::move(engine)),
          units_(resource),
          exits_(context_.events.subscribe(name_, [this](GuardEvent const&) { alarm_.ring(); })),
          watcher_([this] { watch(); }) {}
    ReplicatedDriver(ReplicatedDriver const&) = delete;
    ReplicatedDriver& operator=(ReplicatedDriver const&) = delete;
    ~ReplicatedDriver() override {
        ending_ = true;
        alarm_.ring();
        watcher_.join();
        comparison_.reset();
    }

    DriverOutcome probe(Instant /*deadline*/) override {
        std::lock_guard const lock(engine_mutex_);
        if (auto const known = adopt_server(); !known) return {ResourceState::unknown, known.error()};
        if (auto const looked = look(true); !looked) return {ResourceState::unknown, looked.error()};
        serving_ = state_.role == CopyRole::primary;
        if (serving_) return {ResourceState::online, {}};
        if (armed_ && state_.role != CopyRole::stopped) return {ResourceState::failed, "a promotion or demotion was interrupted"};
        return armed_ ? kill_server() : DriverOutcome{ResourceState::offline, {}};
    }

    DriverOutcome start(Instant deadline) override {
        std::lock_guard const lock(engine_mutex_);
        if (auto const known = adopt_server(); !known) return {ResourceState::failed, known.error()};
        if (!dispute_.empty()) return {ResourceState::failed, "the copy is not current. " + dispute_};
        if (auto const claimed = claim_copy(); !claimed) return {ResourceState::failed, claimed.error()};
        if (auto const armed = process_.set_armed(true); !armed) return {ResourceState::failed, armed.error()};
        armed_ = true;
        final_position_.reset();
        auto const promoted = engine_->promote(mode_ == ReplicationMode::strict, engine_deadline(deadline));
        auto const looked = look(true);
        if (!promoted) return {ResourceState::failed, "the promotion failed: " + promoted.error()};
        if (!looked) return {ResourceState::failed, looked.error()};
        serving_ = state_.role == CopyRole::primary;
        if (!serving_) return {ResourceState::failed, "the server is not the primary after its promotion"};
        return {ResourceState::online, {}};
    }

    DriverOutcome stop(Instant deadline) override {
        std::lock_guard const lock(engine_mutex_);
        if (auto const known = adopt_server(); !known) return {ResourceState::failed, known.error()};
        serving_ = false;
        if (comparison_) comparison_->cancel();
        if (!armed_) return {ResourceState::offline, {}};
        if (state_.role == CopyRole::stopped) return kill_server();
        hand_over_settings();
        auto const demoted = engine_->demote(engine_deadline(deadline));
        if (!demoted) return {ResourceState::failed, "the demotion failed: " + demoted.error()};
        final_position_ = *demoted;
        if (auto const looked = look(true); !looked) return {ResourceState::failed, looked.error()};
        if (state_.role == CopyRole::primary) return {ResourceState::failed, "the server is still the primary after its demotion"};
        return disarm();
    }

    DriverOutcome kill(Instant /*deadline*/) override {
        std::lock_guard const lock(engine_mutex_);
        serving_ = false;
        return kill_server();
    }

    std::string obstacle(Instant /*deadline*/) override {
        std::lock_guard const lock(engine_mutex_);
        return obstacle_of(state_);
    }

    void adjust(ResourceSpec const& resource) override { units_.adjust(resource); }

    Result<Done> copy_call(ActionKind kind, Instant deadline) override {
        std::lock_guard const lock(engine_mutex_);
        if (auto const known = adopt_server(); !known) return known.failure();
        // Nothing watches the server during a call, so a call that should be quick must not hide a hang.
        bool const may_be_slow = kind == ActionKind::start_copy || kind == ActionKind::stop_copy || kind == ActionKind::rejoin;
        auto const done = perform(kind, std::min(engine_deadline(deadline), may_be_slow ? forever : boot_now() + hang_timeout_));
        if (!done && kind == ActionKind::stop_copy) kill_server();
        if (kind == ActionKind::wait_off) release_failure_ = done ? "" : done.error();
        start_failure_ = kind == ActionKind::start_copy && !done ? done.error() : "";
        if (!start_failure_.empty()) trouble_.start_refused();
        if (kind == ActionKind::follow || kind == ActionKind::rejoin) trouble_.join_ended(done ? "" : done.error());
        auto const looked = look(true);
        if (kind == ActionKind::stop_copy) units_.show(false, true);
        return done ? looked : done;
    }

private:
    // An earlier agent host may have left a server, and any call may be the first one that this driver gets.
    Result<Done> adopt_server() {
        if (adopted_) return Done{};
        auto const armed = context_.guard.is_armed(name_);
        if (!armed) return armed.failure();
        armed_ = *armed;
        adopted_ = true;
        (void)look(true);
        serving_ = state_.role == CopyRole::primary;
        return Done{};
    }

    Result<Done> perform(ActionKind kind, Instant deadline) {
        if (kind == ActionKind::follow || kind == ActionKind::rejoin) final_position_.reset();
        if (kind == ActionKind::start_copy || kind == ActionKind::stop_copy || kind == ActionKind::rejoin) cannot_start_ = false;
        bool const sets_waiting = kind == ActionKind::wait_on || kind == ActionKind::wait_off;
        if (sets_waiting && mode_ != ReplicationMode::async) return engine_->set_waiting(kind == ActionKind::wait_on, deadline);
        if (sets_waiting || kind == ActionKind::look_at_copy) return Done{};
        // The core's view is a moment old, and a new worker may not know of a promotion yet.
        if (armed_) return Error{"the server may be the primary"};
        if (comparison_) comparison_->cancel();
        if (kind == ActionKind::follow || kind == ActionKind::rejoin) {
            if (is_disputed_now()) return preserve_copy(deadline);
        }
        if (kind == ActionKind::follow)
            return replacement_.may_follow(orders().replace, state_) ? engine_->follow(deadline) : Done{};
        if (kind == ActionKind::unfollow) return engine_->unfollow(deadline);
        if (kind == ActionKind::rejoin) return rejoin(deadline);
        if (kind == ActionKind::stop_copy) {
            state_.role = CopyRole::unknown;  // A start that is cancelled has not failed.
            return engine_->stop(deadline);
        }
        return start_server(deadline);
    }

    Result<Done> start_server(Instant deadline) {
        if (state_.role != CopyRole::stopped) return Done{};
        auto reclaimed = reclaim_data(deadline);
        if (reclaimed && is_disputed_now()) reclaimed = preserve_copy(deadline);
        state_.role = CopyRole::starting;
        auto started = reclaimed ? engine_->start(deadline) : reclaimed;
        if (started) overruled_change_ = changes_without_effect(name_, engine_->overruled_settings());
        return started;
    }

    Result<Done> rejoin(Instant deadline) {
        if (auto const reclaimed = reclaim_data(deadline); !reclaimed) return reclaimed.failure();
        auto const fresh = engine_->look(boot_now() + copy_look_timeout);
        if (!fresh) return fresh.failure();
        ReplaceOrder const order = orders().replace;
        Replacement::Way const way = replacement_.way_to_rebuild(order, *fresh);
        if (way == Replacement::Way::forbidden) return Error{"the copy has data that clusterd did not write"};
        bool const sets_aside = way == Replacement::Way::replace && sets_old_data_aside(order);
        if (auto const fits = sets_aside ? check_room_for_second_copy(engine_->progress().directory) : Done{}; !fits) return fits;
        stamps_.note_rebuild();
        if (way == Replacement::Way::rejoin) return engine_->rejoin(deadline);
        Result<Done> done = fresh->following ? engine_->unfollow(deadline) : Done{};
        if (done && fresh->foreign) done = engine_->claim_copy();
        if (done) done = engine_->replace(sets_aside, deadline);
        if (done) replacement_.began(order);
        return done;
    }

    // Nothing is written here, because a restore may be in progress.
    void check_history(Instant now, CopyState& state) {
        dispute_ = stamps_.look(now, view(), engine_->progress(), state);
        if (dispute_.empty() && !state.foreign) dispute_ = copy_property(state.attributes, copy_disputed_key);
        if (!dispute_.empty() && armed_) {
            state.warning += (state.warning.empty() ? "" : " ") + dispute_ + " Take the group offline, and choose a copy.";
        } else if (!dispute_.empty()) {
            // The stamp can show a restore before the engine has noticed it.
            if (last_dispute_.empty()) is_untouched_ = !state.foreign && !stamps_.was_replaced_while_stopped();
            state.id = 0;
            state.foreign = true;
            last_dispute_ = dispute_;
        }
        if (!state.foreign) last_dispute_.clear();
        if (last_dispute_.empty()) return;
        state.attributes.try_emplace(copy_disputed_key, last_dispute_);
        if (is_untouched_) state.attributes[copy_untouched_key] = "1";
    }

    bool is_disputed_now() {
        CopyState last = state_;
        if (dispute_.empty()) check_history(boot_now(), last);
        return !dispute_.empty();
    }

    // The cluster keeps a foreign copy until an operator chooses or discards it. The core starts the server again.
    Result<Done> preserve_copy(Instant deadline) {
        if (comparison_) comparison_->cancel();
        engine_->distrust_copy();
        if (state_.role != CopyRole::stopped && !engine_->stop(deadline)) kill_server();
        dispute_.clear();
        return stamps_.settle(engine_->progress());
    }

    std::future<Result<Done>> begin_test_write() const {
        return run_detached([write = engine_->test_write(), deadline = boot_now() + hang_timeout_] { return write(deadline); });
    }

    Result<Done> claim_copy() { return state_.foreign ? engine_->claim_copy() : Done{}; }
    CopyView view() const { return context_.copy_view ? context_.copy_view() : CopyView{}; }
    DriverOrders orders() const { return DriverOrders::read(view().properties); }

    CopyProperties peer_attributes() const { return view().peer.value_or(CopyState{}).attributes; }

    void offer_settings() {
        last_offer_ = boot_now();
        offered_orders_ = engine_->progress().orders;
        if (auto const found = engine_->shared_settings(boot_now() + copy_look_timeout / 2)) settings_.offer(*found);
    }

    void hand_over_settings() {
        if (state_.role != CopyRole::primary || !state_.acknowledged || silence_.lasts()) return;
        Instant const end = boot_now() + longest_settings_handover;
        offer_settings();
        while (settings_.peer_is_behind(peer_attributes()) && boot_now() < end && read_state(true))
            std::this_thread::sleep_for(quick_look_pace / 2);
    }

    // A setting can be the reason why the server cannot start, and is then corrected on the primary.
    void share_settings() {
        bool const is_unchanged = !offered_orders_.empty() && offered_orders_ == engine_->progress().orders;
        if (state_.role == CopyRole::primary && boot_now() >= last_offer_ + (is_unchanged ? idle_settings_pace : settings_pace))
            offer_settings();
        bool const takes = state_.following || (state_.cannot_start && !state_.foreign && !state_.foreign_server);
        settings_.receive(takes && !armed_ ? peer_attributes() : CopyProperties{}, boot_now(), [this](SharedSettings const& given) {
            return engine_->take_settings(given, boot_now() + 2 * copy_look_timeout);
        });
        if (settings_.is_receiving()) quick_until_ = std::max(quick_until_, boot_now() + usual_look_pace);
    }

    Result<Done> serve_request(std::string const& verb) {
        bool const runs = state_.role == CopyRole::primary || state_.role == CopyRole::replica;
        if (!runs && (server_ == 0 || !engine_->refuses_login())) return Error{"the server is not running"};
        if (verb == "reload") {
            next_program_check_ = long_ago;
            Result<Done> done = engine_->reload(boot_now() + hang_timeout_);
            settings_.take_again();
            if (!done) return done;
        }
        hand_over_settings();
        return Done{};
    }

    // No decision waits for this work, so only the watcher does it.
    void do_upkeep() {
        std::string const request = copy_property(view().properties, server_request_key);
        std::string const id = request.substr(0, request.find(' ') + 1);
        if (id.empty()) response_.clear();
        if (!response_.starts_with(id)) {
            auto const done = serve_request(request.substr(id.size()));
            response_ = id + (done ? "" : done.error());
        }
        if (!silence_.lasts()) share_settings();
    }

    void add_upkeep(CopyState& state) {
        settings_.complete(peer_attributes(), state);
        if (!response_.empty()) state.attributes[server_response_key] = response_;
        if (state.role != CopyRole::primary && state.role != CopyRole::replica) {
            program_replaced_ = false;
            next_program_check_ = long_ago;
            unit_warning_.clear();
        } else if (boot_now() >= next_program_check_) {
            next_program_check_ = boot_now() + program_check_pace;
            program_replaced_ = process_.program_is_replaced();
            unit_warning_ = process_.confirm_start();
            differing_copy_ = differing_copy_in(engine_->folder_of_old_copies());
        }
        if (!differing_copy_.empty()) state.attributes[differing_copy_key] = differing_copy_;
        if (state.warning.empty()) state.warning = unit_warning_;
        if (!overruled_change_.empty()) state.attributes[overruled_change_key] = overruled_change_;
        if (!overruled_change_.empty() && state.warning.empty() && state.role == CopyRole::primary)
            state.warning = overruled_change_ + " The server's next start ends this warning.";
        if (!program_replaced_) return;
        std::string& pending = state.attributes[restart_pending_key];
        pending += pending.empty() ? "version" : ", version";
    }

    void advance_comparison(CopyState& state) {
        CopyView const seen = view();
        DriverOrders const given = DriverOrders::read(seen.properties);
        if (comparison_ && comparison_->name() != given.comparison) {
            if (!comparison_->cancel()) return;
            comparison_.reset();
        }
        bool const primary = state.role == CopyRole::primary;
        if (given.comparison.empty() || (!primary && state.role != CopyRole::replica)) return;
        if (!comparison_) comparison_.emplace(given, primary, engine_->digest_job(), [this] { alarm_.ring(); });
        auto const verdict = comparison_->exchange(seen.peer ? seen.peer->attributes : CopyProperties{}, state.attributes);
        if (verdict == ComparisonState::Verdict::different) state.attributes[copy_sets_aside_key] = "1";
        if (verdict == ComparisonState::Verdict::equal && std::exchange(state.unverified, false)) engine_->note_verified();
    }

    // A server that was there before the first choice of a copy may be in production.
    Result<Done> reclaim_data(Instant deadline) {
        if (state_.role != CopyRole::stopped) return Done{};
        if (std::string const rival = orders().adopted ? "" : find_rival(deadline); !rival.empty()) return Error{rival};
        block_units(deadline);
        ForeignServer const server = orders().adopted ? engine_->foreign_server() : ForeignServer{};
        bool const is_adoption = std::exchange(awaited_adoption_, false);
        if (server.pid == 0) return Done{};
        shut_out_local_clients(server);
        if (auto const ready = engine_->before_foreign_stop(deadline); !ready) return ready.failure();
        auto const stopped = stop_foreign_server(server, units_, deadline);
        if (!stopped) return Error{foreign_server_text(server) + " " + stopped.error()};
        auto const advice = engine_->after_foreign_server();
        if (!advice) return advice.failure();
        if (is_adoption) return Done{};  // The operator has asked for this stop.
        context_.report_stray(foreign_server_text(server) + " was running on the data, and has been stopped. " + *advice);
        return Done{};
    }

    // A failure is only a warning, because trouble with systemd must not keep the database down.
    void block_units(Instant deadline) {
        auto const blocked = units_.block(std::min(deadline, boot_now() + unit_blocking_timeout));
        blocking_failure_ =
            blocked ? ""
                    : "The server's systemd units are not blocked yet, so do not start them: " + blocked.error() +
                          ". clusterd tries again every minute. If that keeps failing, mask them with 'systemctl mask'.";
        next_blocking_ = blocked ? forever : boot_now() + unit_blocking_pace;
    }

    // Describes the foreign server, if there is one. After a boot, the unit of a server in production may not have started it yet.
    // A package upgrade stops that unit for a while, which does not hand the server over either.
    std::string find_rival(Instant deadline) {
        bool const adopted = orders().adopted;
        if (ForeignServer const server = engine_->foreign_server(); server.pid != 0) {
            awaited_adoption_ = awaited_adoption_ || !adopted;
            return foreign_server_text(server) + " is running on the data";
        }
        if (adopted) return {};
        auto const unit = units_.busy_service(awaited_adoption_, deadline);
        systemd_is_silent_ = !unit;
        if (!unit) return "systemd does not answer, so a server that clusterd did not start may be starting";
        if (unit->empty()) return {};
        awaited_adoption_ = true;
        return "a server that clusterd did not start (" + *unit + ") is enabled or starting";
    }

    void guard_against_foreign_starts() {
        bool const stopped = state_.role == CopyRole::stopped;
        bool const blocking_is_due = boot_now() >= next_blocking_;
        if (!(stopped || blocking_is_due) || !orders().adopted) return;
        if (ForeignServer const server = stopped ? engine_->foreign_server() : ForeignServer{}; server.pid != 0)
            shut_out_local_clients(server);
        if (blocking_is_due) block_units(forever);
    }

    // A server in production must not be stopped for one that cannot start.
    void check_adoption(CopyState& state) {
        if (boot_now() >= next_adoption_check_) {
            adoption_lacks_ = lacks_of(resource_, {});
            next_adoption_check_ = boot_now() + adoption_check_pace;
        }
        state.cannot_start = !adoption_lacks_.empty();
        if (!state.cannot_start) return;
        Finding const& lack = adoption_lacks_.front();
        state.message = "a server that clusterd did not start is running, and cannot be adopted yet: " + lack.message +
                        (lack.next.empty() ? "" : "; " + lack.next);
    }

    void explain_stop(CopyState& state) {
        // A reload silences systemd for seconds. Once it has missed a long wait, another could overrun the call's deadline.
        std::string const rival = find_rival(boot_now() + (systemd_is_silent_ ? copy_look_timeout / 2 : time_for_patient_look()));
        state.foreign_server = !rival.empty();
        state.has_data = state.has_data || state.foreign_server;
        if (!start_failure_.empty())
            state.message = start_failure_;
        else if (state.foreign_server)
            state.message = rival + ", and its writes are not replicated";
    }

    void forget_refused_start(CopyState& state) {
        if (state.message == start_failure_) state.message.clear();
        start_failure_.clear();
        state.cannot_start = cannot_start_ = false;
    }

    DriverOutcome kill_server() {
        engine_->abandon();
        DriverOutcome const killed = end_processes(context_.guard, name_, [](std::string const& what) { return what; });
        if (killed.state != ResourceState::offline) return killed;
        if (auto const ended = process_.kill(); !ended) return {ResourceState::failed, ended.error(), true};
        DriverOutcome disarmed = disarm();
        (void)read_state(true);
        return disarmed;
    }

    DriverOutcome disarm() {
        if (auto const done = process_.set_armed(false); !done) return {ResourceState::failed, done.error()};
        armed_ = false;
        return {ResourceState::offline, {}};
    }

    // A busy server would miss every short look, so the next ones get more time. The core's calls wait meanwhile.
    Duration time_for_look() {
        if (!silence_.lasts() || view().properties.contains(storage_stalled_key)) return copy_look_timeout;
        return time_for_patient_look();
    }

    Duration time_for_patient_look() const {
        return std::max(copy_look_timeout, std::min({hang_timeout_, longest_look_timeout, resource_.online_timeout / 2,
                                                     resource_.offline_timeout / 2}));
    }

    // Reads the state, and ends a server that hangs or that somebody else has promoted.
    Result<Done> look(bool always_report, Duration timeout = copy_look_timeout) {
        Result<Done> looked = read_state(always_report, timeout);
        Instant const now = boot_now();
        if (looked) silence_.end();
        bool const is_shut_out = !looked && serving_ && engine_->refuses_login();
        // The lock's holder may itself wait for a lost replica, and then only a restart ends both waits.
        bool const is_locked = !looked && release_failure_.empty() && engine_->waits_for_lock();
        bool const is_explained = !looked && (is_shut_out || is_locked || view().properties.contains(storage_stalled_key));
        if (!looked && silence_.is_hang(now, server_, state_.port, is_explained)) {
            std::string const cause = "the server did not answer for " +
                                      format_duration(silence_.length(now) / hang_timeout_ * hang_timeout_) +
                                      " and was killed: " + looked.error();
            if (!serving_) start_failure_ = cause;
            kill_for(cause);
            return state_.role == CopyRole::stopped ? Result<Done>(Done{}) : looked;
        }
        if (is_shut_out)
            warn_of_silence("The server serves, but clusterd cannot control it: " + looked.error() + ". Undo that change.");
        else if (is_locked)
            warn_of_silence("The server is working, but clusterd and new connections wait for a lock on a system catalog.",
                            {{copy_refuses_key, "sessions"}, {lock_wait_key, "they wait for a lock on a system catalog"}});
        else if (!looked && silence_.length(now) >= hang_timeout_ && !view().properties.contains(storage_stalled_key))
            warn_of_silence("The server is working, but is too busy to answer clusterd. Look for a long query or script.");
        if (looked && state_.role == CopyRole::primary && !armed_) {
            engine_->distrust_copy();
            std::string const cause = "the replica was made writable by something other than clusterd, and was killed";
            if (!serving_) context_.report_stray(cause);
            kill_for(cause);
            engine_->distrust_copy();
            return read_state(true);
        }
        return looked;
    }

    // The sample keeps its time, because it says nothing about later writes.
    void warn_of_silence(std::string const& warning, CopyProperties const& facts = {}) {
        CopyState const before = state_;
        state_.attributes.erase(lock_wait_key);
        for (auto const& [key, value] : facts) state_.attributes[key] = value;
        state_.warning = warning;
        // Without samples, the gate stays closed until the replica is marked as outdated.
        if (mode_ == ReplicationMode::async && !resource_.traits.acknowledges_early) state_.acknowledged.reset();
        if (!response_.empty()) state_.attributes[server_response_key] = response_;
        if (state_ != before && state_.role != CopyRole::unknown) context_.copy_observed(sampled_, state_);
    }

    void kill_for(std::string const& cause) {
        silence_.end();
        kill_server();
        if (std::exchange(serving_, false)) context_.changed({ResourceState::failed, cause});
    }

    Result<Done> read_state(bool always_report, Duration timeout = copy_look_timeout) {
        Instant const sampled = boot_now();
        proof_.before_look();
        Result<CopyState> found = engine_->look(sampled + timeout);
        int const looked_at = server_;
        if (auto const process = process_.status()) server_ = process->pid;
        if (!found) return found.failure();
        // A dying primary loses its replica first. A mark for that would leave no copy to promote.
        bool const has_lost_replica = found->role == CopyRole::primary && state_.acknowledged && !found->acknowledged;
        if (has_lost_replica && looked_at != 0 && server_is_exiting(looked_at)) return Error{"the server is exiting"};
        sampled_ = sampled;
        flush_.complete(process_, *found);
        check_history(sampled, *found);
        proof_.complete(sampled, view(), engine_->progress(), *found);
        pace_.looked(sampled, *found, engine_->progress());
        if (found->role == CopyRole::stopped && state_.role == CopyRole::starting) cannot_start_ = true;
        if (found->role == CopyRole::stopped) explain_stop(*found);
        found->cannot_start = cannot_start_ && found->role == CopyRole::stopped;
        if (found->warning.empty()) found->warning = blocking_failure_;
        if (found->foreign_server && !orders().adopted) check_adoption(*found);
        found->final_position = final_position_;
        if (found->role != CopyRole::primary) release_failure_.clear();
        found->commits_blocked = !release_failure_.empty() && !found->acknowledged && engine_->progress().commits_wait;
        if (found->commits_blocked) found->message = release_failure_;
        replacement_.complete(orders().replace, *found);
        if (trouble_.complete(sampled, *found) && !found->foreign_server) forget_refused_start(*found);
        damage_.complete(sampled, *engine_, view(), *found);
        advance_comparison(*found);
        add_upkeep(*found);
        bool const delays_promotion = found->attributes.contains(copy_applying_key) && view().owner;
        bool const delays_move = view().properties.contains(proof_wanted_key);
        if (always_report || comparison_ || delays_promotion || delays_move) quick_until_ = sampled + std::chrono::seconds(1);
        bool const news = std::exchange(state_, *found) != *found;
        // The core measures the replica's lag by the primary's samples, so it gets all of them.
        bool const primary = state_.role == CopyRole::primary;
        if (primary ? armed_ : news || always_report) context_.copy_observed(sampled, state_);
        return Done{};
    }

    // Returns the time until the next look.
    Duration watch_once(bool was_woken) {
        std::lock_guard const lock(engine_mutex_);
        if (!adopted_) return usual_look_pace;
        if (was_woken || boot_now() < quick_until_ || silence_.lasts()) pace_.disturb(boot_now());
        if (!pace_.is_due(boot_now(), view())) return usual_look_pace;
        if (!silence_.lasts() || engine_->refuses_login()) do_upkeep();
        bool const answered = static_cast<bool>(look(false, time_for_look()));
        if (answered && serving_ && state_.role != CopyRole::primary) {
            serving_ = false;
            std::string const what =
                state_.role == CopyRole::stopped ? "the server has stopped" : "the server is no longer the primary";
            context_.changed({ResourceState::failed, state_.message.empty() ? what : what + ": " + state_.message});
        }
        if (state_.role == CopyRole::replica && !armed_ && !dispute_.empty()) {
            (void)preserve_copy(boot_now() + hang_timeout_);
            (void)look(true);
        }
        guard_against_foreign_starts();
        if (orders().adopted) units_.show(state_.role == CopyRole::primary || state_.role == CopyRole::replica);
        if (state_.role == CopyRole::stopped) return orders().adopted ? foreign_look_pace : stopped_look_pace;
        return boot_now() < quick_until_ ? quick_look_pace : usual_look_pace;
    }

    void watch() {
        for (bool was_woken = true; !ending_;) {
            Duration const pause = watch_once(was_woken);
            was_woken = alarm_.sleep(pause, server_);
        }
    }

    ResourceSpec const resource_;
    std::string const name_;
    ReplicationMode const mode_;
    Duration const hang_timeout_;
    DriverContext const context_;

    std::mutex engine_mutex_;  // It guards the engine and the members up to the next blank line.
    std::unique_ptr<Engine> const engine_;
    ServerUnits units_;
    bool awaited_adoption_ = false;
    bool systemd_is_silent_ = false;
    std::vector<Finding> adoption_lacks_;
    Instant next_adoption_check_ = long_ago;
    std::string blocking_failure_;
    Instant next_blocking_ = long_ago;
    CopyState state_;
    std::optional<LogPosition> final_position_;
    bool adopted_ = false;
    bool armed_ = false;
    bool serving_ = false;  // The core was told that the resource is online.
    bool cannot_start_ = false;
    std::string start_failure_;
    std::string release_failure_;  // Why the commits could not be told to stop waiting for the replica.
    Replacement replacement_;
    TroubleWatch trouble_{[this] { return first_lack_of_server(resource_); }};
    std::optional<ComparisonRun> comparison_;
    SettingsExchange settings_;
    Instant last_offer_ = long_ago;
    std::string offered_orders_;
    std::string unit_warning_, overruled_change_, differing_copy_;
    std::string response_;  // To the worker's current request.
    bool program_replaced_ = false;
    Instant next_program_check_ = long_ago;
    ServerProcess process_{resource_, context_};
    ServerSilence silence_{resource_, hang_timeout_};
    Instant sampled_ = long_ago;  // The time of state_.
    Instant quick_until_ = long_ago;
    LookPace pace_{mode_ == ReplicationMode::async || resource_.traits.acknowledges_early ? replication_spec(resource_).max_loss
                                                                                          : Duration{0}};
    ForeignFlush flush_;
    CopyDamageWatch damage_;
    CopyStamps stamps_{replication_settings(resource_).node, note_on_copy(name_, "stamps")};
    std::string dispute_;       // Why the copy has to become foreign.
    std::string last_dispute_;  // Why it is foreign.
    bool is_untouched_ = false;
    WriteProof proof_{[this] { return begin_test_write(); }};

    WatcherAlarm alarm_;
    std::atomic<int> server_ = 0;  // Its process at the last look.
    std::atomic<bool> ending_ = false;
    GuardEvents::SubscriptionPtr const exits_;
    std::thread watcher_;
};

}  // namespace

DriverPtr make_replicated_driver(ResourceSpec const& resource, DriverContext context, std::unique_ptr<Engine> engine) {
    return std::make_unique<ReplicatedDriver>(resource, std::move(context), std::move(engine));
}

}  // namespace clusterd
