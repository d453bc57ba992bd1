#include "clusterd/programs/clusterctl/cli/usage.hpp"

#include "clusterd/programs/clusterctl/cli/habits.hpp"
#include "config/advice/nearest.hpp"
#include "config/types.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <map>

namespace clusterd::tool {
namespace {

// The command line, sorted into its parts.
struct TypedLine {
    CommandOutline const* command = nullptr;
    std::string path = "clusterctl";              // "clusterctl quorum init"
    std::vector<CommandOutline::Option> options;  // those that are valid for `command`
    std::vector<std::string> words;               // everything except options and their values
    std::vector<std::string> arguments;           // the words after `path`
    std::string unknown_option, option_without_value;
};

CommandOutline const* subcommand_named(CommandOutline const& command, std::string_view name) {
    auto const found = std::ranges::find(command.commands, name, &CommandOutline::name);
    return found == command.commands.end() ? nullptr : &*found;
}

template <class Named>
std::vector<std::string_view> outline_names(std::vector<Named> const& all) {
    std::vector<std::string_view> names;
    for (Named const& each : all) names.push_back(each.name);
    return names;
}

// "--to=beta" and "-n20" include their values.
std::string option_name_in(std::string const& word) {
    bool const short_with_number = word.size() > 2 && std::isdigit(static_cast<unsigned char>(word[2])) != 0;
    return word.substr(0, short_with_number ? 2 : word.find('='));
}

TypedLine sort_typed_words(CommandOutline const& root, std::vector<std::string> const& words) {
    TypedLine line;
    line.command = &root;
    line.options = root.options;
    for (std::size_t i = 0; i < words.size(); ++i) {
        std::string const& word = words[i];
        if (word == "--") continue;
        if (word.size() > 1 && word.starts_with('-')) {
            std::string const name = option_name_in(word);
            auto const option = std::ranges::find(line.options, name, &CommandOutline::Option::name);
            if (option == line.options.end()) {
                if (line.unknown_option.empty()) line.unknown_option = name;
                if (line.arguments.empty()) break;  // the next word may be its value or a command
            } else if (option->takes_value && name == word && ++i == words.size()) {
                line.option_without_value = name;
            }
            continue;
        }
        line.words.push_back(word);
        if (CommandOutline const* const below = line.arguments.empty() ? subcommand_named(*line.command, word) : nullptr) {
            line.command = below;
            line.path += " " + word;
            line.options.insert(line.options.begin(), below->options.begin(), below->options.end());
        } else {
            line.arguments.push_back(word);
        }
    }
    return line;
}

// The full commands, such as "clusterctl quorum init", for which `wanted` is true.
template <class Wanted>
void collect_commands(CommandOutline const& parent, std::string const& path, Wanted const& wanted,
                      std::vector<std::string>& found) {
    for (CommandOutline const& command : parent.commands) {
        if (wanted(command)) found.push_back(path + " " + command.name);
        collect_commands(command, path + " " + command.name, wanted, found);
    }
}

std::string as_alternatives(std::vector<std::string> const& commands) {
    return fmt::format("'{}'", fmt::join(commands, "' or '"));
}

std::string help_hint(TypedLine const& line) {
    std::string const below = line.path.substr(std::string_view("clusterctl").size());
    return below.empty() ? "Run 'clusterctl help' for a list of commands."
                         : fmt::format("Run 'clusterctl help{}' for details.", below);
}

// Complete command lines that the unknown word may stand for, the best first.
std::vector<std::string> commands_meant(CommandOutline const& root, TypedLine const& line) {
    std::string const& word = line.arguments.front();
    std::vector<std::string> meant;
    auto const suggest = [&](std::string_view name) { meant.push_back(fmt::format("{} {}", line.path, name)); };
    auto const names = outline_names(line.command->commands);
    for (std::string_view const name : names)
        if (word.size() >= 2 && name.starts_with(word)) suggest(name);
    for (std::string_view const name : names)
        if (!name.starts_with(word) && edit_distance(word, name) <= (word.size() < 3 ? 0 : 1)) suggest(name);
    if (meant.empty()) collect_commands(root, "clusterctl", [&](auto const& command) { return command.name == word; }, meant);
    if (meant.empty() && line.path == "clusterctl show" && (find_type(word) != nullptr || find_agent(word) != nullptr))
        suggest("type " + word);
    if (std::string_view const near = nearest(word, names); meant.empty() && !near.empty() && word.size() > 3) suggest(near);
    return meant;
}

std::string unknown_command_message(CommandOutline const& root, TypedLine const& line) {
    std::string const problem = line.command == &root
                                    ? fmt::format("unknown command '{}'", line.arguments.front())
                                    : fmt::format("'{}' has no subcommand '{}'", line.path, line.arguments.front());
    if (std::string const advice = advice_for_habit(line.words); !advice.empty()) return problem + ". " + advice;
    if (line.command != &root && line.arguments.size() == 2 && subcommand_named(*line.command, line.arguments[1]) != nullptr)
        return fmt::format("{}; did you mean '{} {} {}'?", problem, line.path, line.arguments[1], line.arguments[0]);
    std::vector<std::string> meant = commands_meant(root, line);
    for (std::string& command : meant)
        for (std::size_t i = 1; i < line.arguments.size(); ++i) command += " " + line.arguments[i];
    if (!meant.empty()) return fmt::format("{}; did you mean {}?", problem, as_alternatives(meant));
    if (line.command == &root) return problem + ". " + help_hint(line);
    return fmt::format("{}. Its subcommands are: {}.{}", problem, fmt::join(outline_names(line.command->commands), ", "),
                       line.path == "clusterctl show" ? " For a group, resource or node, use 'clusterctl status NAME'." : "");
}

// For a command without --yes.
std::string how_to_confirm(TypedLine const& line) {
    // These can lose data, so no option replaces the typed name. Each has its argument, and what must be typed.
    static std::map<std::string, std::pair<char const*, char const*>> const confirmations{
        {"clusterctl copy use", {" RESOURCE", "RESOURCE"}},     {"clusterctl copy rebuild", {" RESOURCE", "RESOURCE"}},
        {"clusterctl copy discard", {" RESOURCE", "RESOURCE"}}, {"clusterctl copy accept-loss", {" RESOURCE", "RESOURCE"}},
        {"clusterctl mirror accept-loss", {" NAME", "NAME"}},   {"clusterctl fence confirm", {" NODE", "NODE"}},
        {"clusterctl quorum force", {"", "THIS-NODE"}},         {"clusterctl online", {" --alone", "OTHER-NODE"}}};
    auto const found = confirmations.find(line.path);
    if (found == confirmations.end()) return {};
    return fmt::format("To confirm, omit the option, and type the name that the command asks for. In a script: echo {} | {}{}",
                       found->second.second, line.path, found->second.first);
}

std::string unknown_option_message(CommandOutline const& root, TypedLine const& line) {
    std::string const& typed = line.unknown_option;
    std::string const problem = fmt::format("'{}' has no option {}", line.path, typed);
    auto const names = outline_names(line.options);
    if (std::string const advice = advice_for_option(typed, names); !advice.empty()) return problem + ". " + advice;
    bool const says_yes = typed == "--yes" || typed == "-y" || typed == "--assume-yes";
    if (std::string const how = how_to_confirm(line);
        !how.empty() && (says_yes || typed == "--force" || typed == "-f" || typed == "--confirm"))
        return problem + ". " + how;
    bool const is_complete = line.command->commands.empty() || !line.arguments.empty();
    if (says_yes && is_complete) return problem + ". Omit the option: in a script, this command asks for no confirmation.";
    std::string const dashed = typed.starts_with("--") ? typed : "-" + typed;
    std::string_view near = typed.size() > 3 ? nearest(dashed, names) : "";
    if (edit_distance(dashed, near) > (dashed.size() > 7 ? 2 : 1)) near = {};
    for (std::string_view const name : names)
        if (near.empty() && typed.size() > 3 && name.starts_with(dashed)) near = name;
    if (!near.empty()) return fmt::format("{}; did you mean {}?", problem, near);
    std::vector<std::string> owners;
    auto const has_it = [&](CommandOutline const& command) {
        return std::ranges::count(outline_names(command.options), typed) > 0;
    };
    collect_commands(root, "clusterctl", has_it, owners);
    constexpr std::size_t most_named_commands = 4;
    if (owners.size() > most_named_commands)
        return problem + ". " + (is_complete ? help_hint(line) : "Put the option after the whole command.");
    if (!owners.empty()) return fmt::format("{}. That option belongs after {}.", problem, as_alternatives(owners));
    return problem + ". " + help_hint(line);
}

// Empty if the number of arguments is right.
std::string argument_count_problem(TypedLine const& line) {
    auto const& positionals = line.command->positionals;
    std::size_t const given = line.arguments.size();
    if (given < positionals.size() && positionals[given].required) return fmt::format("{} is missing", positionals[given].name);
    if (given > positionals.size() && (positionals.empty() || !positionals.back().repeats))
        return fmt::format("unexpected argument '{}'", line.arguments[positionals.size()]);
    return {};
}

std::string synopsis(TypedLine const& line) {
    std::string text = line.path;
    for (auto const& positional : line.command->positionals)
        text += positional.required ? " " + positional.name : " [" + positional.name + "]";
    return text;
}

}  // namespace

std::string explain_usage_error(CommandOutline const& root, std::vector<std::string> const& words,
                                std::string const& parser_message) {
    TypedLine const line = sort_typed_words(root, words);
    bool const needs_subcommand = !line.command->commands.empty() && line.command->positionals.empty();
    if (needs_subcommand && !line.arguments.empty()) return unknown_command_message(root, line);
    if (!line.unknown_option.empty()) return unknown_option_message(root, line);
    if (!line.option_without_value.empty()) return fmt::format("{} needs a value. {}", line.option_without_value, help_hint(line));
    if (line.command == &root) return "a command is required. " + help_hint(line);
    if (needs_subcommand)
        return fmt::format("'{}' needs a subcommand: {}. {}", line.path, fmt::join(outline_names(line.command->commands), ", "),
                           help_hint(line));
    std::string const problem = argument_count_problem(line);
    if (problem.empty()) return fmt::format("{}. {}", parser_message, help_hint(line));
    std::string const advice = advice_for_habit(line.words);
    return fmt::format("{}. Usage: {}\n{}", problem, synopsis(line), advice.empty() ? help_hint(line) : advice);
}

}  // namespace clusterd::tool
