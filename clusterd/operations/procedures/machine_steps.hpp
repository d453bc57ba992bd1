// Short forms of the actions on files and programs.
#pragma once

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "clusterd/core/model/text.hpp"
#include "clusterd/operations/procedures/pair.hpp"
#include "clusterd/wire/actions/setup/machine.hpp"

namespace clusterd::procedures {

// Both return the program's output. The second returns nothing if the program fails.
inline std::string run_on(Machine& machine, Texts const& command) {
    ProgramOutcome const outcome = machine.perform(RunProgram{command});
    if (outcome.code == 0) return outcome.output;
    throw Stop{exit_failed, fmt::format("on {}, '{}' failed: {}", machine.name, fmt::join(command, " "), outcome.failure)};
}

inline std::optional<std::string> try_on(Machine& machine, Texts const& command) {
    ProgramOutcome const outcome = machine.perform(RunProgram{command});
    return outcome.code == 0 ? std::optional(outcome.output) : std::nullopt;
}

inline std::string unit_property_on(Machine& machine, std::string const& unit, std::string const& property) {
    return std::string(trim(run_on(machine, {"systemctl", "show", "--value", "--property=" + property, "--", unit})));
}

inline Texts files_on(Machine& machine, std::string const& pattern) {
    return machine.perform(MatchFiles{pattern});
}

inline std::string read_on(Machine& machine, std::string const& path) {
    return machine.perform(ReadFile{path}).bytes;
}

inline void write_on(Machine& machine, std::string const& path, std::string const& bytes, bool secret) {
    machine.perform(OverwriteFile{path, {bytes, secret}});
}

inline void remove_on(Machine& machine, Texts const& paths) {
    machine.perform(RemoveFiles{paths});
}

}  // namespace clusterd::procedures
