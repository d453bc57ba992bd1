// The bytes of a Transition, which is the last part of a decision of version 6.
//
// It has at most max_other_links links, and each address has at most max_link_address bytes.
#pragma once

#include "clusterd/core/model/transition.hpp"
#include "clusterd/wire/bytes.hpp"

namespace clusterd::wire {

inline constexpr std::size_t max_other_links = 64;
inline constexpr std::size_t max_link_address = 64;

void write_transition(Writer& out, Transition const& transition);
Transition read_transition(Reader& in);

}  // namespace clusterd::wire
