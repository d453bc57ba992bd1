// The audit of Redis. It reads mostly the configuration files, because they decide what the next start does.
#include "clusterd/features/databases/machine/audit/report.hpp"
#include "clusterd/features/databases/machine/servers.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/resource_types/reach.hpp"

#include <strings.h>
#include <algorithm>
#include <filesystem>
#include <set>
#include <stdexcept>

namespace clusterd::machine {
namespace {

constexpr AuditRule renamed_commands{
    "renamed-commands", AuditWeight::obstacle, "clusterd and the replica need these commands, which 'rename-command' hides",
    "Remove those lines from the configuration. To keep clients from using a command, deny it to their user instead, as with "
    "the line 'user default on >PASSWORD ~* &* +@all -config'. clusterd has an account of its own."};
constexpr AuditRule unsaved_modules{
    "unsaved-modules", AuditWeight::obstacle,
    "These modules are loaded, but are not in the configuration, so the next start and the replica cannot read their keys",
    "Add a 'loadmodule' line for each."};

void audit_redis_commands(RedisConfiguration const& own, AuditReport& report) {
    // MULTI, EXEC, SELECT, PING, DEL and UNLINK are part of the stream that a replica receives.
    static std::set<std::string> const needed{"ACL",   "AUTH", "BGREWRITEAOF", "BGSAVE",    "CLIENT", "CONFIG",
                                              "INFO",  "PING", "PSYNC",        "REPLCONF",  "ROLE",   "SHUTDOWN",
                                              "MULTI", "EXEC", "DEL",          "REPLICAOF", "SELECT", "UNLINK"};
    auto const capitals = [](std::string word) {
        std::ranges::transform(word, word.begin(), [](unsigned char each) { return static_cast<char>(std::toupper(each)); });
        return word;
    };
    for (auto const& words : own.lines)
        if (words.size() > 1 && capitals(words[0]) == "RENAME-COMMAND" && needed.contains(capitals(words[1])))
            report.add(renamed_commands, capitals(words[1]), own.path);
}

void audit_redis_modules(AuditedServer const& audited, RedisConfiguration const& own, AuditReport& report) {
    std::set<std::filesystem::path> configured;
    std::error_code error;
    auto const place_of = [&](std::string const& path) { return std::filesystem::path(audited.server.data) / path; };
    for (auto const& words : own.lines) {
        if (words.size() < 2 || words[0] != "loadmodule") continue;
        configured.insert(std::filesystem::weakly_canonical(place_of(words[1]), error));
        report.need({NeedKind::library, place_of(words[1]), "module", true});
    }
    if (!audited.server.running) return;
    auto const lines =
        words_between(ask_redis_server(audited.server, own, "MODULE LIST", audited.is_managed, audited.password_file), "\n");
    // A built-in module has an empty path, so the name of the next field follows.
    for (std::size_t line = 1; line < lines.size(); ++line)
        if (lines[line - 1] == "path" && lines[line] != "args" &&
            !configured.contains(std::filesystem::weakly_canonical(place_of(lines[line]), error)))
            report.add(unsaved_modules, lines[line]);
}

// Returns why a client needs no password, or an empty string. With a rule for the user `default`, or an ACL file, Redis ignores
// 'requirepass'.
std::string lack_of_redis_password(AuditedServer const& audited, RedisConfiguration const& own) {
    std::string const acl_file = own.value("aclfile");
    auto const users = acl_file.empty() ? own : read_redis_configuration(std::filesystem::path(audited.server.data) / acl_file);
    if (!users) return "the ACL file cannot be read";
    bool has_default = false;
    for (auto const& words : users->lines) {
        if (words[0] != "user") continue;
        has_default = has_default || words[1] == "default";
        auto const has = [&words](char const* rule) {
            return std::ranges::any_of(words, [rule](std::string const& word) { return ::strcasecmp(word.c_str(), rule) == 0; });
        };
        if (has("on") && has("nopass")) return "the user " + words[1] + " has the rule nopass";
    }
    if (has_default) return {};
    if (!acl_file.empty()) return "the ACL file lacks the user default";
    return own.value("requirepass").empty() ? missing_requirepass : "";
}

// In protected mode, a server without a password serves only local clients, wherever it listens.
void audit_redis_reach(AuditedServer const& audited, RedisConfiguration const& own, AuditReport& report) {
    std::vector<std::string> places{"*"};
    for (auto const& words : own.lines)
        if (words.size() > 1 && ::strcasecmp(words[0].c_str(), "bind") == 0) places.assign(words.begin() + 1, words.end());
    for (std::string& place : places)
        if (place.starts_with('-')) place.erase(0, 1);
    std::string const lack = lack_of_redis_password(audited, own);
    if (!lack.empty() && (own.value("protected-mode").empty() || own.is_on("protected-mode"))) places.clear();
    report.listens_on(places);
    if (!lack.empty())
        report.admits_without_password(lack, lack == missing_requirepass ? "Set requirepass in the server's configuration."
                                                                         : "Give each user a password, or turn it off.");
}

// The values are those of resources/replication/redis/settings.cpp and own_log.cpp.
void preview_redis_changes(RedisConfiguration const& own, AuditReport& report) {
    if (!own.is_on("appendonly") && !own.value("save", "default").empty())
        for (char const* const setting : {"appendonly=yes", "appenddirname=clusterd-log"}) report.add(changed_settings, setting);
    if (own.value("shutdown-on-sigterm").empty()) report.add(changed_settings, "shutdown-on-sigterm");
    for (char const* const setting : {"bind*", "protected-mode=no", "supervised=no", "master*", "repl*"})
        report.add(changed_settings, setting);
}

}  // namespace

void audit_redis(AuditedServer const& audited, AuditReport& report) {
    auto const own = audited.server.config.empty() ? RedisConfiguration{} : read_redis_configuration(audited.server.config);
    if (!own) throw std::runtime_error(own.error());
    audit_redis_reach(audited, *own, report);
    audit_redis_commands(*own, report);
    if (!audited.is_managed) preview_redis_changes(*own, report);
    for (std::string const& file : own->files)
        if (file != own->path) report.need({NeedKind::file, file, "include", true});
    for (auto const& [name, path] : own->values) {
        bool const is_file = name == "aclfile" || (name.starts_with("tls-") && name.ends_with("-file"));
        if (is_file && path.starts_with('/')) report.need({NeedKind::file, path, name, true});
        if (name == "tls-ca-cert-dir") report.need({NeedKind::directory, path, name, true});
        if (name == "locale-collate" && !path.empty()) report.need({NeedKind::locale, path, name, true});
    }
    audit_redis_modules(audited, *own, report);
}

}  // namespace clusterd::machine
