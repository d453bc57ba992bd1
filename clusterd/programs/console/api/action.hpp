// An action that the page asks for, read from the body of a request.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/programs/console/access/identity.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd::console {

struct Action {
    std::string name;
    std::string target = {};
    std::string to = {};
    std::string reason = {};
    std::string xml = {};
    std::string typed = {};    // The confirmation that a command asks for.
    std::string subject = {};  // What a procedure is applied to.
    std::string options = {};  // The procedure's options, each with a line end.
    bool drain = false;
    bool failback = false;
    bool on = false;
    std::int64_t for_ms = 0;
    std::int64_t revision = 0;
    std::int64_t confirm_ms = 60'000;

    bool changes_configuration() const { return name == "apply" || name == "confirm" || name == "rollback"; }
    std::string procedure_lines() const { return subject + "\n" + options; }
    Role role() const;
};

// Names and the reason may have 256 bytes, and the XML 4 MiB.
Result<Action> parse_action(std::string_view body);

// The body for POST /v1/commands or /v1/plan. The action's name must be a verb of the API.
std::string command_body(Action const& action, std::string const& user);

}  // namespace clusterd::console
