// See secret_spans.hpp.
#include "config/secrets/secret_spans.hpp"

#include "config/builder/problems.hpp"
#include "config/secrets/secrets.hpp"
#include "config/text/characters.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd {
namespace {

// This is faster than find_first_of(), and the worker searches a whole configuration in its loop.
bool is_word_separator(char c) {
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}
std::size_t next_position(std::string_view text, std::size_t at, bool separator) {
    while (at < text.size() && is_word_separator(text[at]) != separator) ++at;
    return at;
}

bool is_quote_mark(char c) {
    return c == '\'' || c == '"';
}

// Stricter than names_a_secret(), because programs have many options such as --key FILE, --auth METHOD and --token-ttl.
bool takes_a_secret(std::string_view option) {
    if (option.size() < 4) return false;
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

// The end of the shell word that starts at `at`. A quote that was opened before `at`, as in sh -c '...', also ends it.
std::size_t end_of_shell_word(std::string_view text, std::size_t at) {
    std::size_t end = at;
    while (end < text.size() && !is_word_separator(text[end])) {
        if (is_quote_mark(text[end])) {
            bool const opens = end == at || (end + 1 < text.size() && std::isalnum(static_cast<unsigned char>(text[end + 1])) != 0);
            if (!opens) break;
            std::size_t close = end + 1;
            while (close < text.size() && text[close] != text[end]) close += text[close] == '\\' && text[end] == '"' ? 2 : 1;
            if (close < text.size()) end = close;
        }
        end += text[end] == '\\' ? 2 : 1;
    }
    return std::min(end, text.size());
}

// The value that starts at `at`, without the quotes around it.
std::string_view value_starting_at(std::string_view text, std::size_t at) {
    if (text.substr(at).starts_with("\\\"")) return text.substr(at + 2, text.find("\\\"", at + 2) - at - 2);
    std::string_view const word = text.substr(at, end_of_shell_word(text, at) - at);
    bool const enclosed = word.size() >= 2 && is_quote_mark(word.front()) && word.back() == word.front();
    return enclosed ? word.substr(1, word.size() - 2) : word;
}

// Chat and paging services authenticate a webhook by a long random part of its path.
bool has_a_random_part(std::string_view path) {
    for (std::size_t at = 0; at < path.size();) {
        std::string_view const part = path.substr(at, path.find_first_of("/?&=:@", at) - at);
        if (part.size() >= 20 && (part.find_first_of("0123456789") != std::string_view::npos || part != ascii_lower(part)))
            return true;
        at += part.size() + 1;
    }
    return false;
}

bool is_a_known_webhook(std::string_view host, std::string_view path) {
    return host == "hooks.slack.com" || host == "api.telegram.org" || host == "hc-ping.com" ||
           host.ends_with(".webhook.office.com") || path.starts_with("api/webhooks/");
}

// The program whose short options are known, if the word names one.
std::string program_with_password_options(std::string_view word) {
    std::string name = ascii_lower(word.substr(word.rfind('/') + 1));
    for (std::string_view const start : {"redis-cli", "valkey-cli", "sshpass", "ipmitool", "ldap", "mongo", "check_", "mosquitto_",
                                         "curl", "smbclient", "mysql", "mariadb"})
        if (name.starts_with(start)) return name;
    return {};
}

// Short options mean something else in every program.
bool is_password_option_of(std::string_view program, std::string_view option) {
    constexpr std::pair<std::string_view, std::string_view> options[] = {
        {"redis-cli", "-a"},  {"valkey-cli", "-a"}, {"sshpass", "-p"},       {"ipmitool", "-P"},     {"ldapsearch", "-w"},
        {"ldapwhoami", "-w"}, {"mongo", "-p"},      {"mongosh", "-p"},       {"check_mysql", "-p"},  {"check_pgsql", "-p"},
        {"check_http", "-a"}, {"check_ldap", "-P"}, {"mosquitto_pub", "-P"}, {"mosquitto_sub", "-P"}};
    return std::find(std::begin(options), std::end(options), std::pair{program, option}) != std::end(options);
}

class SecretFinder {
public:
    SecretFinder(std::string_view text, SecretSearch const& search) : text_(text), search_(search) {}

    std::vector<SecretSpan> run() {
        for (std::size_t at = text_.find("://"); at != npos; at = text_.find("://", at + 1)) url_login(at + 3);
        for (std::size_t at = text_.find('='); at != npos;) at = text_.find('=', assignment(at));
        for (std::size_t at = text_.find("\":"); at != npos; at = text_.find("\":", at + 1)) json_member(at);
        if (search_.arguments && (text_.find('-') != npos || text_.find(':') != npos)) arguments();
        for (std::size_t at = text_.find("://"); at != npos;) at = text_.find("://", url_path(at + 3));
        if (search_.attribute == "send") login_lines();
        return std::move(found_);
    }

private:
    static constexpr std::size_t npos = std::string_view::npos;

    std::size_t offset_of(std::string_view part) const { return static_cast<std::size_t>(part.data() - text_.data()); }
    std::size_t end_of(std::string_view part) const { return offset_of(part) + part.size(); }

    void add(std::string_view secret, std::string what, bool likely = true) {
        if (secret.empty()) return;
        found_.push_back({offset_of(secret), secret.size(), std::move(what), likely && may_be_a_literal_secret(secret)});
    }

    std::string_view value_after(std::size_t at) const { return value_starting_at(text_, next_position(text_, at, false)); }

    std::string_view authority_at(std::size_t at) const { return text_.substr(at, text_.find_first_of("/ \t\r\n", at) - at); }

    void url_login(std::size_t at) {
        std::string_view const authority = authority_at(at);
        std::size_t const login_end = authority.rfind('@'), colon = authority.find(':');
        if (login_end == npos) return;
        if (colon < login_end) return add(authority.substr(colon + 1, login_end - colon - 1), "a password in a URL");
        if (has_a_random_part(authority.substr(0, login_end))) add(authority.substr(0, login_end), "a token in a URL", false);
    }

    // Returns where the search continues.
    std::size_t url_path(std::size_t at) {
        std::string_view const host = authority_at(at);
        if (!text_.substr(end_of(host)).starts_with('/')) return end_of(host);
        std::string_view path = text_.substr(end_of(host) + 1);
        path = path.substr(0, path.find_first_of(" \t\r\n'\""));
        bool const known = is_a_known_webhook(host, path), webhook = search_.attribute == "webhook";
        if (known || webhook) add(path, "a token in its URL", webhook && (known || has_a_random_part(path)));
        return end_of(path);
    }

    // --password=x, PGPASSWORD=x, "host=a password=x", ?token=x, -Ddb.password=x. Returns where the search continues.
    std::size_t assignment(std::size_t equals) {
        std::string_view name = text_.substr(0, equals);
        name.remove_prefix(name.find_last_of(" \t\r\n'\"?&;,:=/") + 1);
        char const before = offset_of(name) > 0 ? text_[offset_of(name) - 1] : ' ';
        bool const in_query = before == '?' || before == '&';
        bool const named = names_a_secret(name.substr(std::min(name.find_first_not_of('-'), name.size())));
        bool const likely = takes_a_secret(name) || (named && (in_query || name.starts_with("--"))) || (in_query && name == "sig");
        if (!likely && !named) return equals + 1;
        std::string_view value = value_starting_at(text_, equals + 1);
        if (in_query) value = value.substr(0, value.find('&'));
        if (is_quote_mark(before) && name.starts_with('-') && offset_of(value) == equals + 1)  // '--password=two words'
            value = text_.substr(equals + 1, text_.find(before, equals) - equals - 1);
        add(value, "a secret after " + quoted(name), likely);
        return likely ? end_of(value) : equals + 1;
    }

    // {"password": "x"}
    void json_member(std::size_t name_end) {
        std::string_view name = text_.substr(0, name_end);
        name.remove_prefix(name.rfind('"') + 1);
        std::size_t const open = text_.find_first_not_of(' ', name_end + 2);
        if (open == npos || text_[open] != '"' || !takes_a_secret(name)) return;
        add(text_.substr(open + 1, text_.find('"', open + 1) - open - 1), "a secret after " + quoted(name), false);
    }

    // Words are split at every space, also within quotes, so that the script of sh -c '...' is searched too.
    void arguments() {
        std::string program;
        for (std::size_t at = next_position(text_, 0, false); at < text_.size();) {
            std::string_view word = text_.substr(at, next_position(text_, at, true) - at);
            std::size_t const end = end_of(word);
            at = next_position(text_, end, false);
            while (!word.empty() && is_quote_mark(word.front())) word.remove_prefix(1);
            while (!word.empty() && is_quote_mark(word.back())) word.remove_suffix(1);
            if (word.starts_with('-')) {
                option(program, word, end);
                continue;
            }
            header(word);
            if (!program.empty() && !word.starts_with('/')) continue;
            // The program is not always the first word: there may be timeout, sudo or sh -c before it.
            std::string name = program_with_password_options(word);
            if (!name.empty()) program = std::move(name);
        }
    }

    void option(std::string const& program, std::string_view word, std::size_t end) {
        std::string_view const name = word.starts_with("--") ? word.substr(0, word.find('=')) : word.substr(0, 2);
        bool const attached = name.size() < word.size();
        auto const value = [&] {
            return attached ? value_starting_at(text_, end_of(name) + (name.starts_with("--") ? 1 : 0)) : value_after(end);
        };
        bool const mysql = program.starts_with("mysql") || program.starts_with("mariadb");
        bool const curl_login = program == "curl" && (name == "-u" || name == "--user");
        bool const samba_login = program == "smbclient" && (name == "-U" || name == "--user");
        if (is_password_option_of(program, name) || (mysql && name == "-p" && attached)) {
            add(value(), "a password after " + quoted(name));
        } else if (curl_login || samba_login) {
            std::string_view const login = value();
            std::size_t const separator = login.find(curl_login ? ':' : '%');
            if (separator != npos) add(login.substr(separator + 1), "a password after " + quoted(name));
        } else if (word.find('=') == npos && takes_a_secret(word)) {
            std::string_view const next = value_after(end);
            if (!next.starts_with("--")) add(next, "a secret after " + quoted(word));
        }
    }

    // Authorization: Bearer x
    void header(std::string_view word) {
        std::size_t const colon = word.find(':');
        if (colon == npos || word.substr(0, colon).find('=') != npos) return;
        std::string const name = ascii_lower(word.substr(0, colon));
        if (!name.ends_with("authorization") && !name.ends_with("-token") && !name.ends_with("api-key") && name != "cookie") return;
        std::string_view value = value_after(offset_of(word) + colon + 1);
        if (name.ends_with("authorization") && text_.substr(end_of(value)).starts_with(' ')) {
            std::string_view const credentials = value_after(end_of(value));
            if (!credentials.empty() && !credentials.starts_with('-')) value = credentials;
        }
        add(value, "a secret in an HTTP header", name != "cookie");
    }

    // A tcp check that logs in: AUTH x\r\n. The line ends are still escape sequences here.
    void login_lines() {
        std::string const lower = ascii_lower(text_);
        for (std::string_view const command : {"auth ", "pass ", "login ", "password "}) {
            for (std::size_t at = lower.find(command); at != npos; at = lower.find(command, at + 1)) {
                std::size_t const start = at + command.size();
                std::size_t const end = std::min(lower.find("\\r", start), lower.find("\\n", start));
                add(text_.substr(start, end - start), "a password", false);
            }
        }
    }

    std::string_view text_;
    SecretSearch search_;
    std::vector<SecretSpan> found_;
};

}  // namespace

std::vector<SecretSpan> find_secrets(std::string_view text, SecretSearch const& search) {
    return SecretFinder(text, search).run();
}

}  // namespace clusterd
