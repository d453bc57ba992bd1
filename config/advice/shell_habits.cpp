// Finds shell syntax in values that no shell reads. See value_advice.hpp.
#include "config/advice/value_advice.hpp"
#include "config/builder/problems.hpp"
#include "config/text/words.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

constexpr std::string_view variable_characters = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_";
constexpr char const* use_a_shell = ", because no shell runs the command; use sh -c '...' if you need a shell";

// The line with `_` in place of each character that a shell would take literally. Double quotes do not protect $ and `.
std::string unprotected_characters(std::string_view line) {
    std::string visible(line);
    char quote = 0;
    bool escaped = false;
    for (char& c : visible) {
        bool const literal = std::exchange(escaped, false);
        bool const expands = quote == '"' && (c == '$' || c == '`');
        if (!literal && c == '\\' && quote != '\'') {
            escaped = true;
        } else if (!literal && (c == '\'' || c == '"') && (quote == 0 || quote == c)) {
            quote = quote == 0 ? c : '\0';
        } else if (!literal && (quote == 0 || expands)) {
            continue;
        }
        c = '_';
    }
    return visible;
}

// "$PORT", "${PORT}" or "$(...)". Only names in capitals are repeated: after a $ in a password, anything else may follow.
std::optional<std::string> first_expansion(std::string_view line, std::string_view visible) {
    for (std::size_t at = visible.find_first_of("$`"); at != std::string_view::npos; at = visible.find_first_of("$`", at + 1)) {
        if (line[at] == '`') return "`...`";
        std::string_view rest = line.substr(at + 1);
        if (rest.starts_with('(')) return "$(...)";
        if (rest.starts_with('{')) rest.remove_prefix(1);
        std::string const name(rest.substr(0, rest.find_first_not_of(variable_characters)));
        if (name.empty() || std::isdigit(static_cast<unsigned char>(name[0])) != 0) continue;
        bool const capitals = std::none_of(name.begin(), name.end(), [](unsigned char c) { return std::islower(c) != 0; });
        return capitals && name.size() <= 40 ? "$" + name : "a $variable";
    }
    return std::nullopt;
}

// NAME if the text starts with NAME=, else empty.
std::string_view assigned_name(std::string_view text) {
    std::size_t const end = text.find_first_not_of(variable_characters);
    return end != std::string_view::npos && text[end] == '=' ? text.substr(0, end) : std::string_view();
}

// sh -c "...", bash -ec "...", su -c "...": that shell expands the variables.
bool passes_a_script_to_a_shell(std::vector<std::string> const& words) {
    bool shell = false;
    for (std::string const& word : words) {
        if (shell && word.starts_with('-') && word.ends_with('c')) return true;
        std::string const program = word.substr(word.rfind('/') + 1);
        for (std::string_view const name : {"sh", "bash", "dash", "ash", "ksh", "zsh", "su", "runuser", "flock"})
            shell = shell || program == name;
    }
    return false;
}

std::optional<std::string> habit_in_program(std::string const& program) {
    if (std::string_view const name = assigned_name(program); !name.empty())
        return "starts with " + std::string(name) + "=, which is taken as the program's name, because no shell runs the command; " +
               "use the attribute 'environment', or start the command with env";
    for (std::string_view const builtin :
         {"cd", "exec", "source", ".", "export", "ulimit", "umask", "eval", "if", "for", "while", "!"})
        if (program == builtin) return "starts with " + quoted(program) + ", which is not a program" + use_a_shell;
    if (program.size() > 1 && program[1] == '/' && std::string_view("-+@!").find(program[0]) != std::string_view::npos)
        return "starts with " + quoted(program.substr(0, 1)) + ", a prefix that only systemd understands; delete the prefix";
    return std::nullopt;
}

// A ; or & inside a word is common in URLs and connection strings, so those count only at the end of a word.
std::optional<std::string> habit_in_syntax(std::string const& visible) {
    std::string const line = " " + visible + " ";
    auto const has = [&line](std::string_view part) { return line.find(part) != std::string::npos; };
    for (std::string_view const sign : {"&&", "|", " >", "2>", "1>", "&>", ">/", " <", "; ", "& "}) {
        std::string shown(sign);
        std::erase(shown, ' ');
        if (has(sign)) return "contains " + quoted(shown) + ", which is passed to the program as text" + use_a_shell;
    }
    if (has(" ~/") || has("=~/") || has(" ~ "))
        return "contains ~, which is not expanded, because no shell runs the command; write the full path";
    if (has("/*") || has(" *.")) return std::string("contains the wildcard *, which is not expanded") + use_a_shell;
    if (has(" # "))
        return "contains #, which does not start a comment in a command: the text after # is passed to the program; use <!-- --> "
               "outside the tag";
    return std::nullopt;
}

// "1,B=2" or "1;B=2", but not "a=1,b=2" and not "rw,uid=5": those are lists that the program splits itself.
bool runs_into_next_variable(std::string const& name, std::string const& value) {
    std::size_t const separator = value.find_last_of(",;", value.find('='));
    if (separator == std::string::npos) return false;
    std::string_view const next = assigned_name(std::string_view(value).substr(separator + 1));
    auto const capital = [](std::string_view word) { return std::isupper(static_cast<unsigned char>(word[0])) != 0; };
    return !next.empty() && capital(next) == capital(name);
}

}  // namespace

std::optional<std::string> shell_habit_in_command(std::string const& command) {
    auto const words = split_words(command);
    if (!words || words->empty()) return std::nullopt;
    if (auto habit = habit_in_program(words->front())) return habit;
    std::string const visible = unprotected_characters(command);
    if (auto const expansion = first_expansion(command, visible); expansion && !passes_a_script_to_a_shell(*words))
        return "contains " + *expansion + ", which is not expanded" + use_a_shell;
    return habit_in_syntax(visible);
}

std::optional<std::string> shell_habit_in_environment(std::string const& environment) {
    auto const variables = parse_environment(environment);
    if (!variables) return std::nullopt;
    std::string const visible = unprotected_characters(environment);
    if (auto const expansion = first_expansion(environment, visible))
        return "contains " + *expansion + ", which is not expanded, because no shell reads the attribute; write the value itself";
    if (visible.find("=~/") != std::string::npos)
        return "contains ~, which is not expanded, because no shell reads the attribute; write the full path";
    if (visible.find_first_of(",;") == std::string::npos) return std::nullopt;
    for (auto const& [name, value] : *variables) {
        if (value.ends_with(',') || value.ends_with(';') || runs_into_next_variable(name, value))
            return "has a comma or semicolon that becomes part of the value of " + name +
                   ". Variables are separated by spaces; put the value in quotes if the comma or semicolon belongs to the value";
    }
    return std::nullopt;
}

}  // namespace clusterd
