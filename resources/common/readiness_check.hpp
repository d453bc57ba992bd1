// What the readiness check of a resource type works with. config/registry.inc names one such function for each type.
//
// A readiness check runs on the standby node, reports what would make a start fail there, and changes nothing. readiness.cpp
// checks commands, interfaces, secret files, users and ports for every type, so a type's own function covers only the rest.
// If the descriptor has `has_settings`, the function also runs on the owner (`request.runs_here`). There it must only collect
// settings, and must not disturb the running resource.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/readiness.hpp"

#include <chrono>
#include <string>

namespace clusterd {

struct DriverContext;

// How long a readiness check waits for systemd or a driver.
inline constexpr auto readiness_query_timeout = std::chrono::seconds(5);

struct ReadinessCheck {
    ResourceSpec const& resource;
    InspectionRequest const& request;
    DriverContext const* context;  // Null if no driver may be created.
    Inspection& found;

    // Empty if the resource does not have the attribute.
    std::string attribute(std::string const& name) const;
    // Reports that a start would fail, which cancels a planned move. `next_step` may be empty.
    void fail(std::string problem, std::string next_step);
    // Reports a problem with which a start may still succeed.
    void doubt(std::string problem, std::string next_step);
    void require_program(std::string const& program, std::string const& package);
    // `role` starts the message, as in "the working directory".
    void require_directory(std::string const& path, std::string const& role);
    // Reports Driver::obstacle() of a second driver, unless something has failed already. Use it only if a driver that has done
    // nothing leaves nothing behind.
    void require_no_obstacle();
};

// Calls the function that the registry names for the resource's type (resources/registry.cpp).
void check_readiness_of_type(ReadinessCheck& check);

}  // namespace clusterd
