// The replicated resources of a node: one CopyControl for each, and their connection to the reconciler.
#pragma once

#include "clusterd/core/copies/copy_control.hpp"
#include "clusterd/core/copies/storage_health.hpp"
#include "clusterd/core/reconciler/reconciler.hpp"

namespace clusterd {

class Copies {
public:
    // What a round of a step knows beside the rights.
    struct Round {
        Decision const* decision = nullptr;
        std::set<std::string> const& making_way;
        bool leaving = false;
        bool (*is_planned_move)(std::string const& cause) = nullptr;
    };

    Copies(NodeIndex self, Incarnation incarnation, Reconciler& reconciler)
        : self_(self), incarnation_(incarnation), reconciler_(reconciler) {}

    // Call this after Reconciler::configure().
    void configure(std::shared_ptr<Spec const> spec, Now now);
    // Call this before Reconciler::reconcile(). It returns true if a report or a hold has changed.
    bool advance(Now now, Rights const& rights, Round const& round, Effects& out);
    void on_observed(Now now, event::CopyObserved const& observed, Effects& out);
    void on_call_ended(Now now, event::CopyCallEnded const& ended, Effects& out);
    void restart_replica(std::string const& resource);
    void forget_states();
    StorageHealth& storage() { return storage_; }
    [[nodiscard]] StorageHealth const& storage() const { return storage_; }

    [[nodiscard]] bool empty() const { return controls_.empty(); }
    [[nodiscard]] StandbyPace pace_of_replica(std::string const& resource) const;
    [[nodiscard]] bool any_server_may_run() const;
    [[nodiscard]] bool quiet(std::set<std::string> const& resources) const;
    [[nodiscard]] Instant next_wakeup(Now now) const;

private:
    CopySituation situation_of(CopyControl const& control, Now now, Rights const& rights, Round const& round) const;
    void report_problem(Now now, CopyControl const& control, CopyControl::Problem const& problem, Effects& out);

    NodeIndex self_;
    Incarnation incarnation_;
    Reconciler& reconciler_;
    StorageHealth storage_{self_, reconciler_};
    std::shared_ptr<Spec const> spec_;  // The controls point into it.
    std::map<std::string, CopyControl> controls_;
    std::map<std::string, Reason> last_problems_;         // A problem that repeats is recorded once.
    std::uint64_t next_action_ = std::uint64_t{1} << 48;  // The reconciler's action numbers stay below this.
};

}  // namespace clusterd
