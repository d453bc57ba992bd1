// A forecast in words: which groups it touches and for how long, then what is done in which order. Pure. For plan_verb.cpp.
#pragma once

#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/wire/plan.hpp"

#include <set>
#include <string>

namespace clusterd::tool {

// `question`: "alpha failed", for the line above it. The groups in `doubted` may fail to start.
std::string plan_text(PlanAnswer const& answer, std::string const& question, Paint const& paint, std::set<std::string> const& doubted = {});

}  // namespace clusterd::tool
