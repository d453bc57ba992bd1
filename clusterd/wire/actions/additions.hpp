// The actions of `add service`, and what the journals store about an addition.
#pragma once

#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/adopted_server.hpp"

namespace clusterd::procedures {

struct InspectService {
    static constexpr char const* name = "inspect_service";
    using Reply = UnitReply;
    std::string unit;
};

// Disables the unit of a configured service. If the configuration is rolled back, the daemon has the inverse.
struct RetireService {
    static constexpr char const* name = "retire_service";
    using Reply = NoReply;
    std::string unit;
};

struct FirstPush {
    std::string set, path;
    bool is_allowed = true;  // It replaces no file, or the operator has agreed.
};

struct ResourceAddition {
    std::string command = {};
    std::string resource = {}, group = {};
    std::string unit = {};
    Texts retiring = {};  // The nodes that disable the unit.
    std::string source = {}, target = {};
    std::vector<FirstPush> pushes = {};
};

}  // namespace clusterd::procedures
