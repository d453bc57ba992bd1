// The states of a unit's driver (docs/internals/units.md). The cluster's orders and systemd's facts go in, and the next state
// and its effects come out. Nothing here calls systemd, or reads a file or a clock.
#pragma once

#include "clusterd/core/model/hold.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd {

// What the configuration says about the unit. It is aligned so that an atomic one needs no library.
struct alignas(4) UnitPolicy {
    bool holds = false;          // It has manual-stop="hold".
    bool obeys = false;          // It has UnitRules, so its own timeouts apply.
    bool keeps_restart = false;  // So does its Restart=.
    bool is_checked = false;     // It has a health check.
    bool operator==(UnitPolicy const&) const = default;
};

// From `running` on, the cluster counts the resource as online.
enum class UnitPhase : std::uint8_t {
    unwatched,   // The cluster is acting on the unit, or is about to. Nothing that systemd says is reported.
    offline,     // It must not run here. A start is a stray one, except during maintenance.
    running,     // Its end is a failure, unless one of the following phases explains it.
    restarting,  // systemd or an administrator is starting it again.
    held,        // An administrator has stopped it, and only an administrator starts it.
    disabled,    // As `held`, and it was also disabled or masked.
    broken,      // An ordered restart has failed after a change. The driver tries again now and then.
    broken_after_upgrade,
};

// What the cluster's next stop is for. It outlasts probes, and stops that fail.
enum class NextStop : std::uint8_t {
    planned,
    after_failure,  // The unit is down already, and an administrator may stop it before the next attempt.
    of_stray,       // It gets little time, because a takeover may be waiting.
};

// The facts that cost a call, so they are asked for only when they matter. Each is about the UnitState that is being judged.
class UnitEvidence {
public:
    enum class StopJob : std::uint8_t {
        none,
        by_hand,
        passed_on,  // It comes from the cluster's own stop of another unit, from that unit's failure, or from a shutdown.
    };
    // An ordered restart has failed just after a change. `complaint` is empty otherwise.
    struct Breakage {
        std::string complaint = {};
        UnitPhase phase = UnitPhase::broken;
    };

    virtual ~UnitEvidence() = default;
    virtual StopJob stop_job() = 0;
    virtual bool machine_is_stopping() = 0;
    virtual bool was_disabled_by_hand() = 0;
    virtual bool has_exited_cleanly() = 0;
    // A sentence about the end of the last run.
    virtual std::string describe_end(bool is_clean) = 0;
    // These are the calls of FailedChange.
    virtual void see_run(bool is_held) = 0;
    virtual bool change_may_explain() = 0;
    virtual void explain_by_change(std::string const& how) = 0;
    virtual Breakage breakage() = 0;
};

// The resource is online.
struct UnitReport {
    Intervention intervention;
    std::string message;
    bool operator==(UnitReport const&) const = default;
};

struct WatchStep {
    enum class Verdict : std::uint8_t {
        ignored,       // The resource is not online.
        runs,          // So it does at least until systemd's job for it has ended.
        between_runs,  // systemd is about to start it again, and must not take for ever.
        restarting,    // Likewise, and that counts as an outage. The old run may still be stopping.
        held,
        awaits_fix,  // It is broken.
        has_ended,   // Nothing explains that, so it is a failure.
    };
    Verdict verdict = Verdict::ignored;
    std::optional<bool> marks_hold = {};  // The start condition has to record that a hold has begun or ended.
    std::vector<UnitReport> reports = {};
};

class UnitWatch {
public:
    UnitPhase phase() const { return phase_; }
    NextStop next_stop() const { return next_stop_; }
    bool is_online() const { return phase_ >= UnitPhase::running; }
    // It changes with each watch. What was seen under an earlier number says nothing about the unit now.
    unsigned number() const { return number_; }
    std::string const& warnings() const { return warnings_; }
    Intervention intervention() const;

    // ---- The cluster's orders, and their results
    void probe_begins();
    void start_begins();
    void stop_begins();
    void found_running(UnitState const& state, std::string warnings);
    void found_held(UnitPhase hold);
    void found_between_runs(UnitState const& state, UnitPolicy policy, UnitEvidence::Breakage const& breakage);
    void found_offline();
    void start_has_failed();
    void stop_has_ended() { next_stop_ = NextStop::planned; }

    // ---- systemd's facts
    WatchStep follow(UnitState const& state, UnitPolicy policy, UnitEvidence& evidence);
    // During maintenance the next start is reported at once. Otherwise the cluster would restart the unit if the maintenance ended
    // before its next probe.
    void has_failed(bool in_maintenance);
    void has_strayed();
    // True if they are news.
    bool take_warnings(std::string const& warnings);

private:
    void enter(UnitPhase phase);
    bool has_hold(UnitState const& state, UnitPolicy policy, UnitEvidence& evidence);
    std::optional<UnitReport> examine_end(UnitState const& state, UnitPolicy policy, bool is_held, UnitEvidence& evidence);
    bool is_on_its_way(UnitState const& state, UnitPolicy policy) const;

    UnitPhase phase_ = UnitPhase::unwatched;  // As the cluster was last told.
    NextStop next_stop_ = NextStop::planned;
    unsigned number_ = 0;
    // The rest is about the present watch.
    std::string warnings_;
    std::uint64_t started_ = 0, order_of_run_ = 0;  // UnitState::started and ordered of the last run that was seen.
    std::uint32_t own_restarts_ = 0;
    bool got_passed_on_stop_ = false;  // Its end is then neither a hold nor the result of a change.
};

// Of a unit that has a hold.
UnitPhase phase_of_hold(UnitPolicy policy, UnitEvidence& evidence);

}  // namespace clusterd
