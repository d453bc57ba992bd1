// The state of one run of `clusterctl setup`, and its phases.
#pragma once

#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/setup/machine.hpp"
#include "clusterd/programs/clusterctl/setup/plan.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool::setup {

struct Session {
    Answers answers;
    Dialog dialog;
    ConnectOptions connect_options;

    std::array<std::unique_ptr<Machine>, 2> nodes = {};
    std::unique_ptr<Machine> witness = {};
    std::string witness_address = {};

    PairFacts facts = {};
    Delays delays = {};
    Plan plan = {};
    editing::Addition database = {};  // See database.hpp.
    bool opened_ports = false;        // See port_offer.hpp.

    std::string command = "setup";
    bool replaces_node = false;  // One machine runs a cluster, and the other is to replace its peer (replacement.hpp).
    std::string step = {};       // The step in progress, such as "test the links". An error message names it.
    std::optional<DrillOutput> test = {};
    Warnings final_warnings = {};  // What the status of the new pair warns about.
};

// All phases throw Stop if they fail.

// procedure.cpp. If the phase fails, the error names the step and ends with the result of `clean_up`.
void run_phase(Session const& session, std::function<void()> const& phase, std::function<std::string()> const& clean_up);

// questions.cpp. Each function asks only for the answers that are missing, and does nothing without a terminal.
void ask_for_peer(Session& session);
void ask_for_service(Session& session);
void ask_for_vote(Session& session);

// survey.cpp. These phases change nothing, unless the user lets them open ports.
void connect_to_peer(Session& session);
void require_unused_peer(Session& session);
void inspect_nodes(Session& session, std::vector<std::string> const& units);
// Tests the machines, the network and the third vote, and completes the plan.
void survey(Session& session);
// The same without a service.
void survey_pair(Session& session);

// survey_vote.cpp. Sets the plan's vote, and tests the vote from both nodes.
void survey_vote(Session& session);

// existing_cluster.cpp. If this machine already belongs to the pair that the answers describe, returns the cluster's name. Throws
// Stop if the machine belongs to another cluster. Sets `replaces_node` if the peer is blank.
std::optional<std::string> find_existing_cluster(Session& session);
// Connects to the peer. If the peer runs a cluster, makes the peer the first node and sets `replaces_node`.
void find_surviving_peer(Session& session);

// installation.cpp. Makes the changes, and tests the pair.
void install(Session& session);
// A cut-over uses these parts of install().
void install_vote(Session& session);
bool vote_works(Status const& status, ThirdVote vote);
void throw_if_resource_failed(Session& session, Status const& status);
void note_final_warnings(Session& session, Status const& status);
// Undoes the changes on all machines, and returns sentences about the state in which the machines are left.
std::string roll_back(Session& session);

}  // namespace clusterd::tool::setup
