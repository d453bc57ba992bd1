// Finds the commands in a shell script or in the transcript of a terminal, without running anything.
#pragma once

#include "config/import/draft.hpp"

namespace clusterd::importing {

// This byte stands before a variable or a substitution whose value is not known. The input cannot contain the byte.
inline constexpr char unknown_value_mark = '\0';

struct ShellCommand {
    Place place;
    std::vector<std::string> words;
    bool conditional = false;      // Only running the script would tell whether the command runs with these words.
    bool may_follow_exit = false;  // An earlier `exit` has ended either the script, or only a shell inside it.
};

// The words still have their quotes and variables. Comments, prompts and redirections are removed (shell_lines.cpp).
std::vector<ShellCommand> split_shell_commands(InputFile const& file, Draft& draft);

// Also expands variables, functions and `for` loops, and removes wrappers such as sudo and ssh (shell_script.cpp).
std::vector<ShellCommand> read_shell_script(InputFile const& file, Draft& draft);

}  // namespace clusterd::importing
