// The state of one run of `clusterctl setup`, and its phases.
#pragma once

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/features/setup/command/plan.hpp"
#include "clusterd/features/setup/command/remote/helper_machine.hpp"
#include "clusterd/features/setup/command/survey_actions.hpp"
#include "clusterd/features/setup/model/cutover/record.hpp"
#include "clusterd/features/setup/model/replacement_steps.hpp"
#include "clusterd/features/setup/model/setup_steps.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool::setup {

struct Session final : TerminalPair {
    Session(Options const& given, std::string verb, Answers chosen);
    void reconnect() override;

    Answers answers;
    ConnectOptions connect_options;

    PairFacts facts = {};
    Delays delays = {};
    Plan plan = {};
    editing::Addition database = {};            // See database.hpp.
    bool database_is_closed = false;            // It has no password, so it is not published at the address.
    Texts state_left_behind = {};               // Of the services. It forbids the test.
    std::array<std::string, 2> operators = {};  // See caller_access.hpp. Each node has a user's name, or an empty text.
    std::string command;
    std::optional<bool> allows_rules;       // The answer about firewalls.
    std::int64_t application_move_ms = -1;  // See application.hpp.
    bool peer_is_first = false;
    bool replaces_node = false;     // One machine runs a cluster, and the other is to replace its peer (replacement.hpp).
    std::string completed, undone;  // The kind of an earlier procedure that this run has settled.
    CutoverRecord settled_cutover;

    // The steps refer to these.
    NewPair order;
    FirstGroup group;
    NodeReplacement replacement;
};

// All phases throw Stop if they fail.

// session.cpp
void connect_to_peer(Session& session);
void connect_to_witness(Session& session, std::string const& host, std::string const& cluster);
// Completes or undoes the procedure whose journal a connected node has.
void settle_earlier_command(Session& session);

// questions.cpp. Each function asks only for the answers that are missing, and does nothing without a terminal.
void ask_for_peer(Session& session);
void ask_for_service(Session& session);
void ask_for_vote(Session& session);

// survey.cpp. These phases change nothing, unless the user lets them open ports.

void require_unused_peer(Session& session);
void inspect_nodes(Session& session, std::vector<std::string> const& units);
// Tests the machines, the network and the third vote, and completes the plan.
void survey(Session& session);
// The same without a service.
void survey_pair(Session& session);

// survey_address.cpp. Each node has the virtual address for a moment. With --no-test, a fault is only a warning.
void survey_address(Session& session);

// survey_vote.cpp. Sets the plan's vote, and tests the vote from both nodes.
void survey_vote(Session& session);

// existing_cluster.cpp. If this machine already belongs to the pair that the answers describe, returns the cluster's name. Throws
// Stop if the machine belongs to another cluster. Sets `replaces_node` if the peer is blank.
std::optional<std::string> find_existing_cluster(Session& session);
// Connects to the peer. If the peer runs a cluster, makes the peer the first node and sets `replaces_node`.
void find_surviving_peer(Session& session);
// The first day's command does so when it is typed on the second machine.
bool peer_names_this_machine(Session const& session);

// orders.cpp
void order_pair(Session& session);
void order_first_group(Session& session);
// The address, with the user of --peer.
std::string host_like_the_peer(Answers const& answers, std::string const& address);

}  // namespace clusterd::tool::setup
