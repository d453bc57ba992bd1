// The changes of an operation's record that need no knowledge of a step. Each of them raises the revision.
#pragma once

#include "clusterd/features/update/model/view.hpp"
#include "clusterd/wire/operation.hpp"

namespace clusterd::ops {

std::string title_of(Operation const& operation);  // Such as "restart of web".
std::string as_sentence(std::string clause);       // Ends it with one full stop.

void add_progress(Operation& operation, Now now, std::string const& text);
void enter_step(Operation& operation, std::uint32_t step, Now now);
// Makes this node the holder, whatever the peer has written meanwhile.
void take_over(Operation& operation, View const& view);
// Continues a stopped update, at a step from which everything may safely be repeated.
void resume_update(Operation& update, View const& view);
void request_abort(Operation& operation, View const& view);

// Which of two records of the same operation counts. Both nodes come to the same result.
bool supersedes(Operation const& one, Operation const& another);

bool may_belong_to(Operation const& operation, FailoverRecord const& record);
// The moves in the history since the operation began, at most 100.
std::vector<Move> moves_during(Operation const& operation, View const& view);
// Connections may be reset long after their move was measured.
void count_resets(Operation& operation, View const& view);

}  // namespace clusterd::ops
