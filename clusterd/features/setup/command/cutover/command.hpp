// The dialog of `clusterctl setup --from` and `--undo`. Failures are thrown as Stop.
#pragma once

#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/features/setup/model/cutover/cutover.hpp"

namespace clusterd::tool::setup {

struct CutoverSession : Cutover {
    Session& session;
    std::string steps = "[]";  // For --json.
};

std::optional<Error> check_cutover_answers(Answers const& answers);
int run_cutover(Session& session);

// planning.cpp. Reads and tests both nodes, and prints the plan.
void plan_cutover(CutoverSession& cutover);

}  // namespace clusterd::tool::setup
