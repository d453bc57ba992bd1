#pragma once

#include "clusterd/platform/machine/service/description.hpp"
#include "config/text/words.hpp"

namespace clusterd::machine {

// A unit's variables and all its ExecStart= commands as a shell script, which is only for reading: systemd omits their quotes.
inline std::string script_of_unit(ServiceDescription const& service) {
    std::string script = "cd /\n";
    for (auto const& [name, value] : service.variables) script += name + "=" + join_words({value}) + "\n";
    std::string const commands = service.property("ExecStart");
    for (std::size_t start = 0; (start = commands.find("{ path=", start)) != std::string::npos; ++start) {
        for (std::string const& word : expanded_command(commands.substr(start), service.variables)) script += word + " ";
        script += "\n";
    }
    return script;
}

}  // namespace clusterd::machine
