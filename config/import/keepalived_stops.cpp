// See keepalived_stops.hpp.
#include "config/import/keepalived_stops.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/import/statement.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <algorithm>
#include <span>

namespace clusterd::importing {
namespace {

using ShellWords = std::vector<std::string>;

constexpr std::string_view keepalived_names = "keepalived keepalived.service keepalived.pid keepalived@*";

std::string last_component(std::string const& path) {
    return path.substr(path.rfind('/') + 1);
}

bool has_word(std::string_view command, std::string_view list) {
    ShellWords const words = split_at(command, " \t\r\"'`()<|=");
    return std::any_of(words.begin(), words.end(), [&](std::string const& word) { return is_one_of(last_component(word), list); });
}

bool is_stop_or_kill(std::string_view command) {
    if (!has_word(command, keepalived_names)) return false;
    if (has_word(command, "stop restart") || (has_word(command, "disable mask") && has_word(command, "--now"))) return true;
    return has_word(command, "kill killall pkill") &&
           !has_word(command, "-0 0 -s0 -1 -HUP -SIGHUP HUP SIGHUP -USR* -SIGUSR* USR* SIGUSR*");
}

// Splits a line at ; && and || outside quotes, and removes its comment. A pipeline stays together.
std::vector<std::string> pipelines_in(std::string_view line) {
    std::vector<std::string> pipelines(1);
    char quote = 0;
    for (std::size_t at = 0; at < line.size(); ++at) {
        char const character = line[at];
        if (quote == 0 && character == '#' && (at == 0 || white_space.find(line[at - 1]) != std::string_view::npos)) break;
        bool const is_double = line.substr(at, 2) == "&&" || line.substr(at, 2) == "||";
        if (quote == 0 && (character == ';' || is_double)) {
            at += is_double ? 1 : 0;
            pipelines.emplace_back();
            continue;
        }
        if (character == quote)
            quote = 0;
        else if (quote == 0 && (character == '"' || character == '\''))
            quote = character;
        pipelines.back() += character;
    }
    return pipelines;
}

// The words of a command, without the shell's keywords before them and the redirections after them.
ShellWords command_words(std::string const& pipeline) {
    ShellWords words = split_at(pipeline, " \t\"'`()");
    auto const is_keyword = [](std::string const& word) { return is_one_of(word, "if then elif else do { !"); };
    words.erase(words.begin(), std::find_if_not(words.begin(), words.end(), is_keyword));
    auto const is_redirection = [](std::string const& word) { return is_one_of(word, ">* 1>* 2>* &*"); };
    words.erase(std::find_if(words.begin(), words.end(), is_redirection), words.end());
    return words;
}

bool is_system_program(std::string const& word, std::string_view names) {
    std::string const directory = word.substr(0, word.rfind('/') + 1);
    return is_one_of(last_component(word), names) &&
           (directory.empty() || is_one_of(directory, "/bin/ /sbin/ /usr/bin/ /usr/sbin/"));
}

// Whether the command stops keepalived, and does nothing else.
bool is_plain_stop(std::span<std::string const> words) {
    if (!words.empty() && is_system_program(words[0], "sudo")) words = words.subspan(1);
    if (words.size() == 2 && is_one_of(words[0], "/etc/init.d/keepalived /etc/rc.d/init.d/keepalived")) return words[1] == "stop";
    if (words.size() == 3 && is_system_program(words[0], "service")) return words[1] == "keepalived" && words[2] == "stop";
    if (words.size() == 3 && is_system_program(words[0], "systemctl"))
        return words[1] == "stop" && is_one_of(words[2], "keepalived keepalived.service");
    if (words.size() < 2 || words.size() > 4 || !is_system_program(words[0], "killall pkill")) return false;
    auto const is_option = [](std::string const& word) { return is_one_of(word, "-9 -15 -KILL -TERM -SIGKILL -SIGTERM -f -q -x"); };
    return words.back() == "keepalived" && std::all_of(words.begin() + 1, words.end() - 1, is_option);
}

void record_pipeline(std::string const& pipeline, int line, KeepalivedUse& use) {
    if (!has_word(pipeline, keepalived_names)) return;
    auto const remember = [line](int& first) { first = first == 0 ? line : first; };
    ShellWords const words = command_words(pipeline);
    // A quoted command with spaces is an argument of another program, or a part of a text.
    if (is_plain_stop(words) && pipeline.find_first_of("\"'") >= pipeline.find("keepalived") - 1) {
        use.stops[words[0]].insert(fmt::format("{}", fmt::join(words.begin() + 1, words.end(), " ")));
        return remember(use.first_stop_line);
    }
    bool const only_prints = !words.empty() && is_system_program(words[0], "echo printf logger") &&
                             !has_word(pipeline, "systemctl service kill killall pkill sh bash at");
    if (only_prints) return;
    remember(is_stop_or_kill(pipeline) || has_word(pipeline, "start") ? use.untranslatable_line : use.unclear_line);
}

// The shell and its options. A file without #! is run by sh.
ShellWords shell_of(std::string_view script) {
    if (!script.starts_with("#!")) return {"sh"};
    ShellWords words = split_at(script.substr(2, script.find('\n') - 2), " \t");
    if (!words.empty() && last_component(words[0]) == "env") words.erase(words.begin());
    if (words.empty() || !is_system_program(words[0], "sh dash bash")) return {};
    auto const is_option = [](std::string const& word) {
        return word.size() > 1 && word[0] == '-' && word.find_first_not_of("euvx", 1) == std::string::npos;
    };
    return std::all_of(words.begin() + 1, words.end(), is_option) ? words : ShellWords();
}

}  // namespace

bool stops_keepalived(std::string const& line) {
    ShellWords const commands = split_at(line, ";|&\n");
    return std::any_of(commands.begin(), commands.end(), is_stop_or_kill);
}

bool tests_keepalived(std::string const& line) {
    return std::ranges::any_of(split_at(line, ";&\n"), [](std::string const& command) {
        return has_word(command, keepalived_names) && has_word(command, "kill killall pkill pidof pgrep ps is-active status");
    });
}

KeepalivedUse find_keepalived_use(std::string_view script) {
    KeepalivedUse use;
    int number = 0;
    while (!script.empty()) {
        std::string_view const line = pop_line(script);
        ++number;
        if (line.find("keepalived") == std::string_view::npos) continue;
        for (std::string const& pipeline : pipelines_in(line)) record_pipeline(pipeline, number, use);
    }
    return use;
}

std::optional<std::size_t> script_file_index(std::vector<std::string> const& command) {
    std::size_t const index = !command.empty() && is_system_program(command[0], "sh dash bash") ? 1 : 0;
    if (index >= command.size() || !command[index].starts_with('/')) return std::nullopt;
    return index;
}

std::vector<std::string> with_stops_replaced(std::vector<std::string> const& command, std::string_view script,
                                             KeepalivedUse const& use) {
    auto const file = command.begin() + static_cast<std::ptrdiff_t>(script_file_index(command).value_or(0));
    ShellWords result = file == command.begin() ? shell_of(script) : ShellWords{command[0]};
    if (result.empty()) return {};
    // A stopped keepalived runs no script, so the script's other actions are not repeated either.
    std::string text = fmt::format("test ! -e {} || exit 1; ", stopped_marker);
    for (auto const& [program, arguments] : use.stops) {
        // Only Bash allows a slash in the name of a function.
        if (program.find('/') != std::string::npos) result[0] = "bash";
        text += fmt::format(R"({0}() {{ case "$*" in "{1}") touch {2}; exit 1;; esac; command {0} "$@"; }}; )", program,
                            fmt::join(arguments, "\"|\""), stopped_marker);
    }
    result.insert(result.end(), {"-c", text + R"(. "$0")"});
    result.insert(result.end(), file, command.end());
    return result;
}

std::vector<std::string> marker_command() {
    return {"sh", "-c",
            fmt::format(
                "test ! -e {0} || {{ echo A check script took this node out of service. After the repair, remove {0}; exit 1; }}",
                stopped_marker)};
}

}  // namespace clusterd::importing
