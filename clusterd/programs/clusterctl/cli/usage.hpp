// Explains a command line that the parser rejected: which word is wrong, and what was probably meant.
#pragma once

#include <string>
#include <vector>

namespace clusterd::tool {

// A command as the parser knows it, in plain values.
struct CommandOutline {
    struct Option {
        std::string name;  // "--to" or "-n"
        bool takes_value = false;
    };
    struct Positional {
        std::string name;  // "GROUP"
        bool required = false, repeats = false;
    };
    std::string name;
    std::vector<Option> options;
    std::vector<Positional> positionals;
    std::vector<CommandOutline> commands;
};

// `words` are the arguments as typed. `parser_message` is used if no better explanation is found.
std::string explain_usage_error(CommandOutline const& root, std::vector<std::string> const& words,
                                std::string const& parser_message);

}  // namespace clusterd::tool
