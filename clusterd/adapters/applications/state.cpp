#include "clusterd/adapters/applications/state.hpp"

#include "clusterd/adapters/applications/observation.hpp"

namespace clusterd::applications {

std::vector<LeftBehind> state_left_behind(Texts const& units, Spec const& spec, std::string const& group) {
    Texts wrappers;
    Facts const facts = observe(running_units(units, wrappers), {}, spec);
    std::vector<LeftBehind> state;
    for (std::string const& path : make_plan(facts, {}, spec, group).data)
        if (facts.paths.at(path).clue == Clue::written) state.push_back({path, "the application writes there"});
    return state;
}

}  // namespace clusterd::applications
