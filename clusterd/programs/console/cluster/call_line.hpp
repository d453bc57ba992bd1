// One call over a stream socket, between the process that faces the network and a privileged one.
//
// Each message is its length in four bytes, and then its bytes (call_encoding.hpp). While a procedure runs, the privileged side
// sends its output and its questions as interim answers, and the other side replies to each question.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/programs/console/cluster/call_encoding.hpp"

#include <functional>

namespace clusterd::console {

// Sending and receiving on the result fail after 30 s. The error is the system's text.
Result<UniqueFd> connect_line(std::string const& path);

// There is no value if the line broke. It waits without a limit.
std::optional<Answer> call_over(int line, SignedCall const& message);

// Reads one call, and sends its answer. A procedure continues if the line breaks, but its next question cancels it.
void serve_call(int line, std::function<Answer(SignedCall const&)> const& perform);

}  // namespace clusterd::console
