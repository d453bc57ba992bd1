// What the parts of a readiness inspection (readiness.hpp) have in common. Nothing here changes the machine.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/readiness.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd {

inline constexpr std::size_t largest_inspected_text = 1U << 20;  // of a file or a program's output; the rest is not read

// The path that execvp would use with the PATH of resources. Empty if there is no such executable file.
std::string find_program(std::string const& name);

// If the command is a known interpreter with the absolute path of a script, as in "/bin/sh /opt/up.sh", that path. Else empty.
std::string interpreted_script(std::vector<std::string> const& command);

struct InspectionOutput {
    int exit_code = -1;  // -1: it could not be run, was killed, or took too long
    std::string output;  // stdout and stderr
    std::string last_line() const;
};
// Runs a program that only reports something. It is not run by the guard, because it must not count as a process of the resource.
InspectionOutput run_for_inspection(std::vector<std::string> argv, std::vector<std::string> environment = {});

std::optional<std::string> read_inspected_file(std::string const& path);

// The environment variable if it is set, as it is in tests, or else the usual path.
std::string path_for_tests_or(char const* variable, char const* usual);

// Whether the path lies on one of the group's filesystems.
bool comes_with_group(std::string const& path, InspectionRequest const& request);

// Each adds the account's number to the settings, once, and returns whether the account exists. A user's primary group is added
// too.
bool add_user_setting(std::string const& name, Inspection& found);
bool add_group_setting(std::string const& name, Inspection& found);

}  // namespace clusterd
