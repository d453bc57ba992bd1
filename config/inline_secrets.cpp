// Finds passwords and tokens in commands, URLs and parameters. See value_advice.hpp. The secret itself is never returned.
#include "config/characters.hpp"
#include "config/problems.hpp"
#include "config/secrets.hpp"
#include "config/value_advice.hpp"
#include "config/values.hpp"
#include "config/words.hpp"

#include <algorithm>

namespace clusterd {
namespace {

using FoundSecret = std::optional<std::string>;  // what was found, such as "a password in a URL"

// Stricter than names_a_secret(), because programs have many options such as --key FILE, --auth METHOD and --token-ttl.
bool takes_a_secret(std::string_view option) {
    std::string name = "-" + ascii_lower(option);
    std::replace(name.begin(), name.end(), '_', '-');
    std::replace(name.begin(), name.end(), '.', '-');
    for (std::string_view const flag : {"-no-", "-ask-", "-skip-", "-prompt-"})
        if (name.find(flag) != std::string::npos) return false;
    constexpr std::string_view endings[] = {"password",    "passwd",    "passphrase", "secret",        "token",    "-pass",
                                            "requirepass", "storepass", "masterauth", "api-key",       "apikey",   "secret-key",
                                            "access-key",  "-authpair", "redis-auth", "rediscli-auth", "mysql-pwd"};
    return std::any_of(std::begin(endings), std::end(endings), [&name](std::string_view end) { return name.ends_with(end); });
}

// Not another option, a file or a variable.
bool may_be_a_literal_secret(std::string_view value) {
    return !value.empty() && std::string_view("-/$").find(value[0]) == std::string_view::npos && !value.starts_with("file:");
}

FoundSecret password_in_url(std::string_view text) {
    for (std::size_t at = text.find("://"); at != std::string_view::npos; at = text.find("://", at + 1)) {
        std::string_view authority = text.substr(at + 3);
        authority = authority.substr(0, authority.find_first_of("/ "));
        std::size_t const login_end = authority.rfind('@'), colon = authority.find(':');
        if (login_end == std::string_view::npos || colon > login_end) continue;
        if (may_be_a_literal_secret(authority.substr(colon + 1, login_end - colon - 1))) return "a password in a URL";
    }
    return std::nullopt;
}

// --password=x, PGPASSWORD=x, "host=a password=x", ?token=x, -Ddb.password=x
FoundSecret secret_assignment(std::string_view text) {
    for (std::size_t at = text.find('='); at != std::string_view::npos; at = text.find('=', at + 1)) {
        std::string_view name = text.substr(0, at);
        name.remove_prefix(name.find_last_of(" '\"?&;,:=/") + 1);
        std::string_view value = text.substr(at + 1);
        value.remove_prefix(std::min(value.find_first_not_of("'\""), value.size()));
        if (!may_be_a_literal_secret(value.substr(0, value.find_first_of(" &;")))) continue;
        bool const in_query = name.size() < at && std::string_view("?&").find(text[at - name.size() - 1]) != std::string_view::npos;
        bool const broad = in_query || name.starts_with("--");
        if (takes_a_secret(name) || (broad && names_a_secret(name.substr(std::min(name.find_first_not_of('-'), name.size())))) ||
            (in_query && name == "sig"))
            return "a secret after " + quoted(name);
    }
    return std::nullopt;
}

// Short options mean something else in every program.
FoundSecret short_password_option(std::string const& program, std::string const& word, std::string const& next) {
    constexpr std::pair<std::string_view, std::string_view> options[] = {
        {"redis-cli", "-a"},  {"valkey-cli", "-a"}, {"sshpass", "-p"},       {"ipmitool", "-P"},     {"ldapsearch", "-w"},
        {"ldapwhoami", "-w"}, {"mongo", "-p"},      {"mongosh", "-p"},       {"check_mysql", "-p"},  {"check_pgsql", "-p"},
        {"check_http", "-a"}, {"check_ldap", "-P"}, {"mosquitto_pub", "-P"}, {"mosquitto_sub", "-P"}};
    bool found = std::any_of(std::begin(options), std::end(options),
                             [&](auto const& option) { return option.first == program && option.second == word; });
    if (program == "curl" && (word == "-u" || word == "--user")) found = next.find(':') != std::string::npos;
    if (program == "smbclient" && (word == "-U" || word == "--user")) found = next.find('%') != std::string::npos;
    if (found && may_be_a_literal_secret(next)) return "a password after " + quoted(word);
    bool const mysql = program.starts_with("mysql") || program.starts_with("mariadb");
    if (mysql && word.starts_with("-p") && may_be_a_literal_secret(word.substr(2))) return "a password after \"-p\"";
    return std::nullopt;
}

FoundSecret secret_argument(std::vector<std::string> const& words) {
    std::string program;
    for (std::size_t i = 0; i < words.size(); ++i) {
        std::string const& word = words[i];
        std::string const next = i + 1 < words.size() ? words[i + 1] : std::string();
        bool const option = word.starts_with('-') && word.find('=') == std::string::npos;
        if (auto found = short_password_option(program, word, next)) return found;
        if (option && takes_a_secret(word) && may_be_a_literal_secret(next)) return "a secret after " + quoted(word);
        std::string const lower = ascii_lower(word), name = lower.substr(lower.rfind('/') + 1);
        bool const header = lower.ends_with("authorization:") || lower.ends_with("-token:") || lower.ends_with("api-key:");
        if (header && word.find('=') == std::string::npos) return "a secret in an HTTP header";
        // The program is not always the first word: there may be timeout, sudo or sh -c before it.
        for (std::string_view const start : {"redis-cli", "valkey-cli", "sshpass", "ipmitool", "ldap", "mongo", "check_",
                                             "mosquitto_", "curl", "smbclient", "mysql", "mariadb"})
            if (name.starts_with(start) && (program.empty() || word.starts_with('/'))) program = name;
    }
    return std::nullopt;
}

// Quotes are ignored, so that the script of sh -c '...' is searched too.
std::vector<std::string> words_without_quotes(std::string command) {
    std::erase_if(command, [](char c) { return c == '\'' || c == '"'; });
    return split_blanks(command);
}

// Chat and paging services authenticate a webhook by a long random part of its path.
FoundSecret token_in_webhook(std::string const& url) {
    auto const parsed = parse_url(url);
    if (!parsed) return std::nullopt;
    std::string path = parsed->path;
    std::replace_if(
        path.begin(), path.end(), [](char c) { return std::string_view("/?&=:@").find(c) != std::string_view::npos; }, ' ');
    bool const known = parsed->host == "hooks.slack.com" || parsed->path.starts_with("/api/webhooks/") ||
                       parsed->host.ends_with(".webhook.office.com") || parsed->host == "api.telegram.org";
    auto const random = [](std::string const& part) {
        bool const mixed = part.find_first_of("0123456789") != std::string::npos || part != ascii_lower(part);
        return part.size() >= 20 && mixed;
    };
    auto const parts = split_blanks(path);
    if (known || std::any_of(parts.begin(), parts.end(), random)) return "a token in its URL";
    return std::nullopt;
}

char const* safer_place(Attribute const& row) {
    if (row.name == "webhook") return "put the URL in a file and name that in webhook-file=";
    if (row.name == "value") return "put the value in a file and name that in value-file=";
    if (row.kind == AttributeKind::url) return "send it in a header from a file instead";
    if (row.kind == AttributeKind::environment) return "use environment-file=";
    if (row.kind == AttributeKind::command) return "use environment-file= or the program's own configuration file";
    return "keep it in a file on each node instead";
}

}  // namespace

std::optional<std::string> probable_secret_in(Attribute const& row, std::string const& value) {
    bool const arguments = row.kind == AttributeKind::command || row.kind == AttributeKind::environment || row.name == "value";
    if (!arguments && row.kind != AttributeKind::url && row.kind != AttributeKind::text) return std::nullopt;
    FoundSecret found = password_in_url(value);
    if (!found) found = secret_assignment(value);
    if (!found && arguments) found = secret_argument(words_without_quotes(value));
    if (!found && row.name == "webhook") found = token_in_webhook(value);
    if (!found) return std::nullopt;
    std::string const readers = row.kind == AttributeKind::command ? ", which every user of the node can read in the process list"
                                                                   : ", and the configuration is not kept secret";
    return "seems to contain " + *found + readers + "; " + safer_place(row);
}

}  // namespace clusterd
