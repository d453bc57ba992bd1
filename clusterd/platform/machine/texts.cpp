#include "clusterd/platform/machine/texts.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/databases/postgres_own_settings.hpp"
#include "config/text/characters.hpp"

#include <algorithm>
#include <cctype>

namespace clusterd::machine {
namespace {

using Names = std::initializer_list<std::string_view>;

bool is_one_of(std::string_view word, Names names) {
    return std::ranges::find(names, word) != names.end();
}

bool mentions(std::string_view text, Names parts) {
    return std::ranges::any_of(parts, [&](std::string_view part) { return text.find(part) != std::string_view::npos; });
}

bool is_set_by_clusterd(std::string_view path, std::string_view line) {
    std::string_view const key = line.substr(0, line.find_first_of(" \t="));
    if (line.ends_with("# managed by clusterd")) return true;
    if (mentions(path, {"postgresql"}))
        return is_own_postgres_setting(line) ||
               is_one_of(key, {"listen_addresses", "port", "hot_standby", "wal_log_hints", "restart_after_crash",
                               "max_slot_wal_keep_size", "recovery_init_sync_method"});
    if (path.ends_with(".cnf")) return is_one_of(key, {"server-id", "server_id", "bind-address", "read_only", "read-only"});
    return is_one_of(key, {"replicaof", "slaveof", "masteruser", "masterauth", "min-replicas-to-write", "min-replicas-max-lag"});
}

bool names_an_essential_file(std::string const& word) {
    std::string const directive = ascii_lower(word);
    if (directive.find('/') != std::string::npos || mentions(directive, {"-base", "cache", "log"})) return false;
    return mentions(directive, {"crt", "cert", "key", "ssl", "tls", "include", "ca-file", "cafile", "crl", "user_file", "userfile",
                                "conf-file", "conf-dir", "hba_file", "ident_file", "aclfile"});
}

std::string word_after(std::vector<std::string> const& words, std::string_view key) {
    auto const found = std::ranges::find(words, key);
    return words.end() - found > 1 ? found[1] : "";
}

// The last word of each short statement that begins with one of the directives. Values with variables are left out.
std::vector<std::string> values_of_directives(std::string_view text, std::vector<std::string> const& directives) {
    std::vector<std::string> values;
    while (!text.empty()) {
        std::string_view const line = trim(pop_line(text));
        if (line.starts_with(';')) continue;
        for (std::string const& statement : words_between(line.substr(0, line.find('#')), ";{}")) {
            std::string_view rest = trim(statement);
            std::string const directive = ascii_lower(rest.substr(0, rest.find_first_of(" \t=:")));
            if (std::ranges::count(directives, directive) == 0 || mentions(rest, {"$", "%"})) continue;
            rest = trim(rest.substr(directive.size()), " \t=:");
            auto const words = words_between(rest, mentions(rest, {"\"", "'"}) ? "\"'" : " \t");
            if (words.size() == (directive == "loadmodule" ? 2U : 1U)) values.push_back(words.back());
        }
    }
    return values;
}

}  // namespace

std::vector<std::string> words_between(std::string_view text, std::string_view separators) {
    std::vector<std::string> words;
    for (std::size_t start = text.find_first_not_of(separators); start != std::string_view::npos;) {
        std::size_t const end = text.find_first_of(separators, start);
        words.emplace_back(text.substr(start, end - start));
        start = text.find_first_not_of(separators, end);
    }
    return words;
}

std::vector<std::string> effective_lines(std::string_view path, std::string_view text) {
    std::vector<std::string> lines;
    while (!text.empty()) {
        std::string_view const line = trim(pop_line(text));
        bool const is_comment = line.starts_with('#') || (line.starts_with(';') && line.size() > 1);
        if (!line.empty() && !is_comment && !is_set_by_clusterd(path, line)) lines.emplace_back(line);
    }
    // ALTER SYSTEM keeps one line for each setting, in the order of the commands.
    if (path.ends_with("/postgresql.auto.conf")) std::ranges::sort(lines);
    return lines;
}

std::string without_words(std::string text, std::vector<std::string> const& words) {
    auto const continues = [&](std::size_t place) {
        return place < text.size() && std::isalnum(static_cast<unsigned char>(text[place])) != 0;
    };
    for (std::string const& word : words)
        for (std::size_t place = text.find(word); !word.empty() && place != std::string::npos; place = text.find(word, place + 1))
            if ((place == 0 || !continues(place - 1)) && !continues(place + word.size())) text.replace(place, word.size(), "\1");
    return text;
}

std::vector<Reference> references_in(std::vector<std::string> const& lines) {
    std::vector<Reference> found;
    std::string certificates;  // HAProxy's crt-base
    for (std::string const& line : lines) {
        std::string previous;
        for (std::string const& word : words_between(line.substr(0, line.find('#')), " \t\"';=,:()<>{}")) {
            if (previous == "crt-base") certificates = word.substr(0, 4096) + "/";
            std::string const path = previous == "crt" && !word.starts_with('/') ? certificates + word : word;
            bool const essential = names_an_essential_file(previous) || path.ends_with(".pem");
            if (path.starts_with(essential ? "/" : "/etc/") && !mentions(path, {"$", "%"})) found.push_back({path, essential});
            previous = word;
        }
    }
    return found;
}

std::vector<std::string> included_paths(std::string_view text) {
    auto paths = values_of_directives(
        text, {"include", "includeoptional", "include_dir", "include_if_exists", "include-toplevel", "!include", "!includedir",
               "!include_try", ".include", "conf-file", "conf-dir", "load_module", "loadmodule", "loadfile", "lua-load"});
    // dnsmasq lists extensions after a comma.
    for (std::string& path : paths) path.resize(std::min(path.size(), path.find(',')));
    return paths;
}

std::vector<std::string> document_roots(std::string_view text, std::vector<std::string> directives) {
    std::ranges::transform(directives, directives.begin(), ascii_lower);
    auto roots = values_of_directives(text, directives);
    std::erase_if(roots, [](std::string const& root) { return !root.starts_with('/'); });
    return roots;
}

std::vector<std::string> firewall_rules(std::string_view listing) {
    std::vector<std::string> rules;
    std::string table;
    std::string chain;
    while (!listing.empty()) {
        std::string_view const line = trim(pop_line(listing)).substr(0, 1000);
        if (line.starts_with("table "))
            table = trim_end(line.substr(6), " {");
        else if (line.starts_with("chain "))
            chain = table + " " + std::string(trim_end(line.substr(6), " {"));
        else if (line == "}")
            chain.clear();
        else if (line.starts_with("-A "))
            rules.emplace_back(line.substr(3));
        else if (line.starts_with(':') && mentions(line, {" DROP"}))
            rules.emplace_back(line.substr(1, line.find(" [") - 1));
        else if (!chain.empty() && !line.empty() && !line.ends_with("policy accept;"))
            rules.push_back(chain + ": " + std::string(line));
    }
    std::erase_if(rules, [](std::string const& rule) {
        return mentions(rule, {" clusterd_", "f2b-", "DOCKER", "NETAVARK", "netavark", "CNI-"});
    });
    return rules;
}

std::map<std::string, ListedRoute> configured_routes(std::string_view listing, std::string const& default_name) {
    std::map<std::string, ListedRoute> routes;
    while (!listing.empty()) {
        auto const words = words_between(pop_line(listing), " \t\\");
        if (words.size() < 2 || !is_one_of(word_after(words, "proto"), {"", "boot", "static", "dhcp", "ra"})) continue;
        std::string const table = word_after(words, "table");
        if (table == "local") continue;
        bool const typed = is_one_of(words[0], {"blackhole", "unreachable", "prohibit", "throw", "local"});
        std::string name = words[typed ? 1 : 0];
        if (name == "default") name = default_name;
        if (!table.empty()) name += " table " + table;
        ListedRoute route{word_after(words, "via"), typed ? words[0] : "direct"};
        if (!route.gateway.empty()) route.way = "via " + route.gateway;
        routes.emplace(name, route);
    }
    return routes;
}

}  // namespace clusterd::machine
