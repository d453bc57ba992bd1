// Could this node take over now, and could the other one? Each looks at itself every 45 s and when asked, and tells the other. What
// lacks is shown in the status of both, before a failover needs it; `clusterctl check-standby` shows all of it.
//
// The worker makes one and passes on what hosts and peer say. Decides nothing that the core knows of.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/adapters/hosts/hosts.hpp"
#include "clusterd/duties/duty.hpp"
#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/loop/loop.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/worker/standby/machine_changes.hpp"
#include "clusterd/wire/readiness.hpp"

#include <functional>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class Standby final : public Inspections {
public:
    struct Callbacks {
        std::function<ConfigPtr()> config;         // that counts
        std::function<DecisionPtr()> decision;     // who has what; null: nothing is decided yet
        std::function<std::vector<Finding>()> node;   // what the node itself lacks
        std::function<void(std::string)> tell;     // a line for the peer; lost where it can't be reached
        std::function<void(Readiness const&, Readiness const* own)> reported;  // by either node
        std::function<void(std::function<void()> done)> test_vote;  // Makes a test write to the third vote.
        std::function<bool(GroupSpec const&)> still_serves;         // Its warm servers run here, which proves that they can.
    };
    // The loop, the hosts and all that the callbacks use outlive it.
    // A takeover has to write to `directories`.
    Standby(Loop& loop, Scheduler& scheduler, Hosts& hosts, NodeIndex self, Callbacks callbacks, std::vector<std::string> directories);

    MachineChanges& changes() override { return changes_; }
    void look() override { task_.run_within(Duration{0}); }  // also every 45 s, and after a change
    void peer_up() { tell_own(); }      // it may have missed what was told
    void take_peer_report(std::string_view json);
    void test_vote_and_look();
    void look_on_both() override;         // an operator asks
    Readinesses inspected() const;      // with what follows from comparing the nodes
    Readinesses both() const override;  // with what follows from comparing the nodes, and from the decision
    std::vector<Finding> warnings(Readinesses const& inspected, bool peer_up) const;  // what a takeover would meet, a line each; of a peer that isn't up nothing: that says more

private:
    void begin();
    void look_at_groups_from(std::size_t place, ConfigPtr const& config);
    bool is_looking() const { return next_turn_ || !awaited_.empty(); }
    void look_at_group(GroupSpec const& group, bool owned);
    void look_at_directories();
    void take_inspection(std::string const& resource, Inspection found);
    void review_slow_look(ConfigPtr const& config);
    void finish();
    void tell_own();
    void look_soon_if_lacking();

    Loop& loop_;
    Hosts& hosts_;
    NodeIndex self_;
    Callbacks callbacks_;
    std::vector<std::string> directories_;
    Readinesses both_;              // as the nodes have reported it
    Readiness next_;                // being put together
    std::set<std::string> awaited_;  // resources; the empty name stands for the directories
    std::set<std::string> hung_;     // The previous look gave up on these.
    std::set<std::string> owned_;    // of these only the settings are wanted
    std::unique_ptr<IoThread> thread_;  // exists while the directories are checked
    std::uint64_t rounds_ = 0;
    Instant began_ = long_ago, answered_ = long_ago, next_quick_look_ = forever;
    std::int64_t clock_apart_ms_ = 0;
    bool clock_seems_behind_ = false;
    Loop::HandlePtr patience_;
    Loop::HandlePtr next_turn_;  // exists while there are groups that the hosts have not been asked about
    MachineChanges changes_;
    MachineChanges::Subscription subscription_;
    ScheduledTask task_;
};

}  // namespace clusterd
