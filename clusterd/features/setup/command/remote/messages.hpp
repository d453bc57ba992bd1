// The requests that `clusterctl setup` sends to its helper on each machine, and the replies. Each is one line of JSON. Pure.
//
// Setup refuses a helper of another version after the first request, so only the request `identify` and its reply
// must keep their form between versions.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/features/setup/command/facts.hpp"
#include "clusterd/wire/actions/setup/helper.hpp"

#include <optional>
#include <string_view>

namespace clusterd::tool::setup {

inline constexpr std::size_t longest_setup_line = longest_action_line;

// The helper's first line. Everything before it, such as the output of a login script, is ignored.
inline constexpr std::string_view helper_greeting = "clusterd setup helper 1";

std::string request_line(HelperRequest const& request);
std::string response_line(HelperResponse const& response);
Result<HelperRequest> parse_request_line(std::string_view line);
Result<HelperResponse> parse_response_line(std::string_view line);

// The output of `clusterctl --json witness init` or `witness add`.
struct WitnessOutput {
    std::vector<std::string> urls;
    std::string header, ca_certificate;
};
Result<WitnessOutput> parse_witness_output(std::string_view json);

// The first move in the output of `clusterctl --json drill`.

Result<DrillOutput> parse_drill_output(std::string_view json);

}  // namespace clusterd::tool::setup
