// See unit_file.hpp.
#include "config/export/unit_file.hpp"

#include "config/attributes.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

namespace clusterd::exporting {
namespace {

// systemd expands % in every setting. It expands $ only in a command's arguments.
std::string quoted_for_systemd(std::string const& word, bool is_argument) {
    std::string text = "\"";
    for (char const c : word) {
        if (c == '%' || (c == '$' && is_argument)) text += c;
        if (c == '"' || c == '\\') text += '\\';
        text += static_cast<unsigned char>(c) < ' ' ? fmt::format("\\x{:02x}", static_cast<int>(c)) : std::string(1, c);
    }
    return text + "\"";
}

std::string command_setting(char const* setting, std::string const& command) {
    auto const words = split_words(command);
    if (!words || words->empty()) return {};
    std::string line;
    for (std::string const& word : *words) line += (line.empty() ? "" : " ") + quoted_for_systemd(word, !line.empty());
    return fmt::format("{}={}\n", setting, line);
}

// These settings take no quotes. The space keeps a final backslash from continuing the line.
std::string plain_setting(char const* setting, std::string const& value) {
    if (value.empty()) return {};
    std::string text;
    for (char const c : value) text += c == '%' ? "%%" : std::string(1, static_cast<unsigned char>(c) < ' ' ? '?' : c);
    return fmt::format("{}={}{}\n", setting, text, text.ends_with('\\') ? " " : "");
}

}  // namespace

std::string unit_file_for(ResourceSpec const& resource) {
    Attributes const given(resource.attributes);
    std::string text = fmt::format(
        "# Pacemaker starts and stops this unit. Do not enable it.\n[Unit]\nDescription=Cluster resource {}\n\n[Service]\n",
        resource.name);
    if (given.text("command").empty()) {
        text += "Type=oneshot\nRemainAfterExit=yes\n";
        text += command_setting("ExecStart", given.text("start")) + command_setting("ExecStop", given.text("stop"));
    } else {
        text += "Type=exec\nKillMode=mixed\n";
        text += command_setting("ExecStart", given.text("command")) + command_setting("ExecStop", given.text("stop-command"));
        text += plain_setting("KillSignal", "SIG" + given.text("stop-signal", "TERM"));
        text += fmt::format("TimeoutStopSec={}ms\n", to_ms(given.duration("stop-timeout", std::chrono::seconds(10))));
    }
    if (auto const environment = parse_environment(given.text("environment")))
        for (auto const& [name, value] : *environment)
            text += "Environment=" + quoted_for_systemd(name + "=" + value, false) + "\n";
    return text + plain_setting("EnvironmentFile", given.text("environment-file")) + plain_setting("User", given.text("user")) +
           plain_setting("WorkingDirectory", given.text("working-directory"));
}

}  // namespace clusterd::exporting
