#include "resources/replication/redis/setting_lines.hpp"

#include "clusterd/platform/databases/redis_configuration.hpp"
#include "resources/replication/redis/settings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <cctype>
#include <sstream>

namespace clusterd::redis {
namespace {

constexpr std::string_view saved_setting_note = "# Saved by CONFIG REWRITE, and copied to the replica: ";
constexpr std::string_view owned_settings =
    " include daemonize supervised pidfile dir port bind protected-mode bind-source-addr replica-announce-ip"
    " replica-announce-port replica-read-only replica-ignore-maxmemory replica-lazy-flush repl-diskless-sync-delay"
    " repl-diskless-load repl-backlog-ttl repl-rdb-channel dual-channel-replication-enabled masteruser masterauth primaryuser"
    " primaryauth replicaof tls-replication cluster-enabled cluster-config-file cluster-port cluster-announce-ip"
    " cluster-replica-no-failover cluster-allow-replica-migration cluster-require-full-coverage ";

std::string readable_argument(std::string const& word) {
    auto const is_plain = [](char c) { return c > ' ' && c <= '~' && c != '"' && c != '\'' && c != '\\'; };
    return !word.empty() && std::ranges::all_of(word, is_plain) ? word : config_argument(word);
}

// Some settings also have an older name.
std::string name_of_setting(Words const& words) {
    if (words.size() < 2) return {};
    std::string name = words[0];
    for (char& c : name) c = static_cast<char>(std::tolower(static_cast<unsigned char>(c)));
    if (name == "user") return "user " + readable_argument(words[1]);
    for (auto const& [old, modern] : {std::pair<std::string_view, char const*>{"slave", "replica"},
                                      {"ziplist", "listpack"},
                                      {"lua-time-limit", "busy-reply-threshold"}})
        if (std::size_t const found = name.find(old); found != std::string::npos) name.replace(found, old.size(), modern);
    return readable_argument(name);
}

}  // namespace

bool is_owned_setting(std::string const& name) {
    return name == std::string("user ") + own_account || owned_settings.find(" " + name + " ") != std::string_view::npos;
}

void add_setting(SettingValues& values, Words const& words) {
    std::string const name = name_of_setting(words);
    if (name.empty() || is_owned_setting(name)) return;
    std::string& value = values[name];
    bool const extends = name == "save" || name == "client-output-buffer-limit" || name == "rename-command" || name == "loadmodule";
    if (!extends || words[1].empty() || value == "\"\"") value.clear();
    for (std::size_t index = is_user_setting(name) ? 2 : 1; index < words.size(); ++index)
        value += (value.empty() ? "" : " ") + readable_argument(words[index]);
}

void add_acl_lines(SettingValues& values, std::string const& text) {
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        std::istringstream stream(line);
        Words words;
        for (std::string word; stream >> word;) words.push_back(word);
        if (!words.empty() && words[0] == "user") add_setting(values, words);
    }
}

Words command_for_setting(std::string const& name, std::string const& value) {
    Words const words = redis_configuration_words(name + " " + value);
    if (words.size() < 2) return {"CONFIG", "SET", name, ""};
    if (!is_user_setting(name)) return {"CONFIG", "SET", name, fmt::format("{}", fmt::join(words.begin() + 1, words.end(), " "))};
    if (value.empty()) return {"ACL", "DELUSER", words[1]};
    Words command{"ACL", "SETUSER", words[1], "reset"};
    for (std::size_t index = 2; index < words.size(); ++index) command.push_back(words[index]);
    return command;
}

std::set<std::string> saved_setting_names(std::string const& text) {
    std::set<std::string> names;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);)
        if (line.starts_with(saved_setting_note)) names.insert(line.substr(saved_setting_note.size()));
    return names;
}

std::string without_settings(std::string const& text, SettingValues const& values) {
    std::string kept;
    std::istringstream lines(text);
    for (std::string line; std::getline(lines, line);) {
        bool const is_note = line.starts_with(saved_setting_note);
        std::string const name =
            is_note ? line.substr(saved_setting_note.size()) : name_of_setting(redis_configuration_words(line));
        if (name.empty() || !values.contains(name)) kept += line + "\n";
    }
    return kept;
}

std::string with_saved_settings(std::string const& text, SettingValues const& values) {
    std::string result = without_settings(text, values);
    for (auto const& [name, value] : values) {
        result += fmt::format("{}{}\n", saved_setting_note, name);
        if (value.empty()) continue;
        if (name == "save" && value != "\"\"") result += "save \"\"\n";  // The lines of included files would be added otherwise.
        result += fmt::format("{} {}\n", name, value);
    }
    return result;
}

}  // namespace clusterd::redis
