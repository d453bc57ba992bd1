// Reads other programs' configuration files and listings, as far as a comparison needs. Pure. A text has at most 1 MiB.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::machine {

inline constexpr std::size_t longest_text = 1U << 20U;

std::vector<std::string> words_between(std::string_view text, std::string_view separators);

// The lines without indentation, except blank lines, comment lines, and the settings that clusterd sets on each node.
std::vector<std::string> effective_lines(std::string_view path, std::string_view text);

// Replaces each of `words`, where it is not part of a longer name or number, with a placeholder.
std::string without_words(std::string text, std::vector<std::string> const& words);

struct Reference {
    std::string path;        // It may contain wildcards.
    bool essential = false;  // It is a certificate, a key, a password list or an included file.
    bool operator==(Reference const&) const = default;
};

// The essential files that the lines name, and the other files in /etc.
std::vector<Reference> references_in(std::vector<std::string> const& lines);

// The files that a server's configuration includes or loads as code. A path may be relative, and may contain wildcards.
std::vector<std::string> included_paths(std::string_view text);

// The absolute paths after these directives, whose case does not matter.
std::vector<std::string> document_roots(std::string_view text, std::vector<std::string> directives);

// The rules and policies in the output of `nft -s -t list ruleset` or `iptables-save`, each after the name of its chain. The rules
// of clusterd, fail2ban and container engines are left out, because they follow the groups and their clients.
std::vector<std::string> firewall_rules(std::string_view listing);

struct ListedRoute {
    std::string gateway;
    std::string way;  // Such as "via 10.0.0.1", "direct" or "blackhole".
};

// The routes in the output of `ip -o route show table all` by destination, except those of the kernel, clusterd and routing
// daemons.
std::map<std::string, ListedRoute> configured_routes(std::string_view listing, std::string const& default_name);

}  // namespace clusterd::machine
