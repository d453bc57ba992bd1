// A decision as bytes: on the sync channel, in the state store and in the areas of the quorum disk. The configuration stands in it
// only as its hash (hash_config); whoever decodes finds the configuration under that name.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>

namespace clusterd {

// The same decision always gives the same bytes. `config` null is encoded as a hash of zeros.
std::string encode_decision(Decision const& decision);

struct DecodedDecision {
    Decision decision;  // its `config` is null: the caller finds it
    Hash config{};      // all zero: the decision has none
};
// Refuses unknown versions, trailing bytes and anything above the limits of bytes.hpp; never crashes.
Result<DecodedDecision> decode_decision(std::string_view bytes);

// The same, but of its groups only those that differ from the decision `before`, and the names of those that it hasn't any more.
std::string encode_decision_change(Decision const& before, Decision const& decision);
Result<DecodedDecision> decode_decision_change(std::string_view bytes, Decision const& before);  // refuses also what follows another one

}  // namespace clusterd
