// The steps that turn two machines into a pair. Setup and the cut-over share them.
#pragma once

#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/operations/procedures/runner.hpp"
#include "clusterd/wire/actions/setup/daemon.hpp"
#include "clusterd/wire/actions/setup/stored_plan.hpp"

namespace clusterd::procedures {

// A file that both nodes get in /etc/clusterd.
struct PlannedFile {
    std::string name, content;
    bool secret = true;
};

// The steps refer to it, and fill in what they learn.
struct NewPair {
    StoredSetup stored = {};
    ThirdVote vote = ThirdVote::none;
    VotePlace place = {};
    std::string vote_description = {}, vote_uuid = {}, witness_address = {};
    bool overwrite = false;
    std::vector<PlannedFile> files = {};
    std::string key = {};
    std::array<std::string, 2> link = {};
    Duration permit{};
    // A running witness may have another port than the plan assumes, so this is called when `place` is final.
    std::function<std::string()> configuration = {};
    // Offers to open the witness's port, and returns whether it was opened.
    std::function<bool()> open_witness_port = [] { return false; };
    Texts warnings = {};  // What the status of the new pair warns about.
};

// The third vote, the key and the configuration.
ProcedureSteps founding_steps(NewPair& order);
// A machine that undoes its changes alone takes back those before this call only when its peer has stopped.
void guard_lone_undo(MachinePair& pair, NewPair const& order);
void start_daemons(MachinePair& pair);

// Why a node is not part of a working pair, or an empty text.
std::string obstacle_to_pair(MachinePair& pair, ThirdVote vote = ThirdVote::none);
void throw_if_resource_failed(MachinePair& pair, Status const& status);
void note_warnings(Status const& status, Texts& warnings);
std::string worst_finding(Status const& status);

// Undoes what an earlier attempt of the same two blank machines has left on a witness that was out of reach.
void clear_witness(MachinePair& pair, StoredSetup const& stored);
// `clusterctl witness connect`, which has only one node.
Procedure witness_procedure(NewPair& order);

}  // namespace clusterd::procedures
