// Compares the surveys of the two machines, and decides which differences affect a takeover. Pure.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::machine {

// `first` and `second` are in the order of the nodes.
Comparison compare_surveys(Survey const& first, Survey const& second, Spec const& spec, Decision const& decision);

inline bool has_content(FactKind kind) {
    return kind == FactKind::file || kind == FactKind::unit || kind == FactKind::program;
}

inline bool needs_attention(Difference const& difference) {
    return difference.affects_takeover && !difference.acknowledged;
}

}  // namespace clusterd::machine
