#include "clusterd/features/standby/model/firewall_texts.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/text/private_address.hpp"

#include <algorithm>
#include <array>
#include <ranges>
#include <set>
#include <tuple>

namespace clusterd::firewalls {
namespace {

bool is_about_bans(std::string_view text) {
    constexpr std::array<std::string_view, 4> marks{"f2b-", "crowdsec", "CROWDSEC", "sshguard"};
    return std::ranges::any_of(marks, [text](std::string_view mark) { return text.contains(mark); });
}

// Replaces the number after each `keyword`.
std::string with_number(std::string line, std::string_view keyword, std::string_view number) {
    for (std::size_t at = line.find(keyword); at != std::string::npos; at = line.find(keyword, at)) {
        at += keyword.size();
        if (std::size_t const end = line.find_first_not_of("0123456789", at); end != at) line.replace(at, end - at, number);
    }
    return line;
}

// The probes come at once, so only the size of a burst matters.
std::string with_large_bursts(std::string_view line, std::string_view limit, std::string_view burst, std::string_view unit) {
    constexpr std::string_view large = "10000";
    std::string text(line);
    std::size_t const start = text.find(limit);
    if (start == std::string::npos || text.contains("bytes/")) return text;
    if (text.contains(burst)) return with_number(text, burst, large);
    std::size_t const end = std::min(text.find(' ', text.find('/', start)), text.size());
    return text.insert(end, std::string(burst) + std::string(large) + std::string(unit));
}

bool is_sites_table(std::string_view heading, std::string_view iptables, std::string_view ip6tables) {
    auto const words = split_blanks(heading);
    if (words.size() < 3 || heading.contains(" clusterd_") || words[1] == "arp" || words[1] == "bridge") return false;
    std::string_view const saved = words[1] == "ip" ? iptables : words[1] == "ip6" ? ip6tables : "";
    return !is_about_bans(words[2]) && !std::ranges::contains(split_lines(saved), "*" + words[2]);
}

}  // namespace

std::string copyable_nftables(std::string_view ruleset, std::string_view iptables, std::string_view ip6tables) {
    std::string copy;
    bool is_kept = false;
    for (std::string_view const line : split_lines(ruleset)) {
        if (line.starts_with("table ")) is_kept = is_sites_table(line, iptables, ip6tables);
        // A table with an owner ends with the process that has loaded it.
        if (!is_kept || line.starts_with("\tflags owner") || line.starts_with("\tflags persist")) continue;
        copy += with_large_bursts(line, " limit rate ", " burst ", " packets");
        copy += '\n';
    }
    return copy.contains(" hook ") ? copy : "";
}

std::string copyable_iptables(std::string_view saved) {
    std::string copy;
    bool has_effect = false;
    for (std::string_view line : split_lines(saved)) {
        if (line.starts_with('#') || is_about_bans(line)) continue;
        if (line.starts_with(':')) line = line.substr(0, line.find(" ["));
        has_effect |= line.starts_with("-A ") || line.ends_with(" DROP");
        copy += with_large_bursts(line, " --limit ", " --limit-burst ", "");
        copy += line.starts_with(':') ? " [0:0]\n" : "\n";
    }
    return has_effect ? copy : "";
}

std::vector<std::string> named_networks(std::string_view rules, std::size_t most) {
    constexpr std::string_view letters = "0123456789abcdef.:/";
    std::set<std::tuple<bool, bool, std::string_view>> ranked;
    for (std::size_t start = rules.find_first_of(letters); start != std::string_view::npos;) {
        std::string_view word = rules.substr(start, rules.find_first_not_of(letters, start) - start);
        start = rules.find_first_of(letters, start + word.size());
        if (word.find_first_of(".:") == std::string_view::npos) continue;
        if (word.ends_with(word.contains(':') ? "/128" : "/32")) word = word.substr(0, word.find('/'));
        if (auto const network = parse_network(word); network && word.contains('/'))
            ranked.emplace(!is_private_address(network->address), false, word);
        else if (auto const address = parse_gateway(word))
            ranked.emplace(!is_private_address(*address), true, word);
    }
    return ranked | std::views::elements<2> | std::views::take(most) | std::ranges::to<std::vector<std::string>>();
}

}  // namespace clusterd::firewalls
