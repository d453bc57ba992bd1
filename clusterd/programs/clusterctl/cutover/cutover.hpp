// `clusterctl setup --from` and `--undo`.
//
// Two rules keep the managers apart, whenever the command or a node dies:
//  1. clusterd gets a group only after the old manager has stopped on both nodes, and a drop-in on disk blocks its start.
//  2. The drop-ins are removed only after clusterd has stopped on both nodes, and has lost its state and configuration.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/programs/clusterctl/cutover/record.hpp"
#include "clusterd/programs/clusterctl/cutover/stages.hpp"
#include "clusterd/programs/clusterctl/setup/session.hpp"
#include "config/import/import.hpp"

namespace clusterd::tool::setup {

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
    Session& session;
    Options options;
    CutoverRecord record = {};  // Its nodes have the order of the session's nodes.
    Spec spec = {};             // Of the record's configuration.
    std::unique_ptr<OldManager> old = {};
    importing::Imported imported = {};
    bool imported_vote = false;  // Pacemaker's fence devices are the third vote.

    Machine& node(std::string const& name) const { return *session.nodes[session.nodes[0]->name == name ? 0 : 1]; }
};

// All functions throw Stop if they fail.

// command.cpp
std::optional<Error> check_cutover_answers(Answers const& answers);
int run_cutover(Options const& options, Session& session);

// from_keepalived.cpp and from_pacemaker.cpp
std::unique_ptr<OldManager> keepalived_manager(Cutover& cutover);
std::unique_ptr<OldManager> pacemaker_manager(Cutover& cutover);

// planning.cpp. Reads and tests both nodes, and prints the plan.
void plan_cutover(Cutover& cutover);
void compose_configuration(Cutover& cutover);
GroupOwners old_owners(Cutover const& cutover);

// takeover.cpp. roll_back() undoes the first function, and hand_back() undoes both.
void start_idle_pair(Cutover& cutover);
void take_over(Cutover& cutover);

// way_back.cpp. It works from every state in which a cut-over or an earlier call can end.
void hand_back(Cutover& cutover);

// steps.cpp
void announce_step(Cutover& cutover, std::string const& step, std::string const& progress);
// Waits until `obstacle` returns an empty text, and otherwise fails with that text.
void wait_out(Duration limit, std::function<std::string()> const& obstacle);
// Returns the message if `action` fails. An interruption and the loss of a node are passed on.
std::string failure_in(Cutover const& cutover, std::function<void()> const& action);
Spec checked_spec(std::string const& xml);
// Why the daemons do not form a pair, or an empty text.
std::string obstacle_to_pair(Cutover const& cutover);
// With `over`, the change is refused unless that configuration is still active.
void apply_stage(Cutover const& cutover, std::string const& xml, std::string const& over = {});
// Moves the group, or takes it offline if `node` is empty.
void send_group(Cutover const& cutover, std::string const& group, std::string const& node);
void store_cutover_record(Cutover const& cutover);
std::string blocking_drop_in(std::string const& unit);

}  // namespace clusterd::tool::setup
