// The steps of `clusterctl setup --from` and `--undo`.
//
// Two rules keep the managers apart, whenever the command or a node dies:
//  1. clusterd gets a group only after the old manager has stopped on both nodes, and a drop-in on disk blocks its start.
//  2. The drop-ins are removed only after clusterd has stopped on both nodes, and has lost its state and configuration.
#pragma once

#include "clusterd/features/setup/model/cutover/record.hpp"
#include "clusterd/features/setup/model/cutover/stages.hpp"
#include "clusterd/features/setup/model/new_pair.hpp"
#include "config/import/import.hpp"

namespace clusterd::procedures {

// The functions are listed in the order of their use.
class OldManager {
public:
    virtual ~OldManager() = default;

    virtual std::string name() const = 0;
    // In the order of their start. The last one is the manager itself.
    virtual std::vector<std::string> units() const = 0;
    virtual importing::Imported translate(importing::ImportOptions const& options) = 0;
    // Sets the record's `resources` and `stops_itself`. Refuses a pair that is not in a steady state.
    virtual void locate_resources() = 0;

    // Prepares the end of the manager's daemons.
    virtual void suspend() = 0;
    virtual void stop_daemons() = 0;
    // Stops what clusterd cannot take over while it runs.
    virtual void release(GroupNames const& groups) = 0;

    // Is called while clusterd still runs the groups.
    virtual void prepare_return() = 0;
    // Serves the clients until resume(), as far as possible. Neither manager may have these groups.
    virtual void bridge(GroupNames const& groups) = 0;
    // Starts the manager, and waits until it runs the resources. It may already be running.
    virtual void resume() = 0;
};

struct Cutover {
    MachinePair& pair;
    NewPair& order;
    Duration timeout;
    CutoverRecord record = {};  // Its nodes have the order of the pair's nodes.
    Spec spec = {};             // Of the record's configuration.
    std::unique_ptr<OldManager> old = {};
    importing::Imported imported = {};
    bool imported_vote = false;  // Pacemaker's fence devices are the third vote.

    bool tests_moves = true;
    std::function<void(std::string const& host)> reach_witness = {};

    Machine& node(std::string const& name) const { return pair.node(name); }
    void await(Duration limit, std::function<std::string()> const& obstacle) const { pair.await(limit, obstacle, exit_failed); }
};

// All functions throw Stop if they fail.

// from_keepalived.cpp and from_pacemaker.cpp
std::unique_ptr<OldManager> keepalived_manager(Cutover& cutover);
std::unique_ptr<OldManager> pacemaker_manager(Cutover& cutover);

// takeover.cpp
Procedure cutover_procedure(Cutover& cutover);

// way_back.cpp. The steps work from every state in which a cut-over or they themselves can end.
void require_way_back(Cutover const& cutover);
ProcedureSteps steps_back_to_old_manager(Cutover& cutover);
Procedure cutover_undo_procedure(Cutover& cutover);

// steps.cpp
// Makes the procedure of an unfinished journal again.
Procedure interrupted_cutover(Cutover& cutover, JournalHead const& head);
std::optional<CutoverRecord> record_on(Machine& machine);
// Sets the record, the spec and the old manager.
void use_record(Cutover& cutover, CutoverRecord record);
GroupOwners old_owners(Cutover const& cutover);
Spec checked_spec(std::string const& xml);
// With `over`, the change is refused unless that configuration is still active.
void apply_stage(Cutover const& cutover, std::string const& xml, std::string const& over = {});
// Moves the group, or takes it offline if `node` is empty.
void send_group(Cutover const& cutover, std::string const& group, std::string const& node);
void store_cutover_record(Cutover const& cutover);
std::string blocking_drop_in(std::string const& unit);

}  // namespace clusterd::procedures
