#include "clusterd/features/data/job/mirrors/drbd_file.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/guard/shared.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::mirrors {
namespace {

// A resource's settings would override the administrator's.
bool is_set_in(std::string_view common, std::string_view name) {
    std::string own;
    for (std::string_view const line : split_lines(common)) own += fmt::format("{} ", line.substr(0, line.find('#')));
    std::ranges::replace_if(own, [](char each) { return each == '{' || each == ';'; }, ' ');
    return std::ranges::count(split_blanks(own), name) > 0;
}

// By default, DRBD copies only 250 KiB a second while the disk is in use. This is about a quarter of a gigabit link.
std::string resync_settings(std::string_view common) {
    std::string settings;
    for (auto const& [name, value] : {std::pair("c-min-rate", "30M"), std::pair("c-fill-target", "1M")})
        if (!is_set_in(common, name)) settings += fmt::format(" {} {};", name, value);
    return settings;
}

// To close a connection whose buffer is full, DRBD 8.4 waits up to three times for `timeout`, which is 6 s by default. The product
// of the two is how long it waits for a living peer's disk, and stays at the default of 42 s.
std::string timeout_settings(std::string_view common) {
    return is_set_in(common, "timeout") || is_set_in(common, "ko-count") ? "" : " timeout 5; ko-count 84;";
}

}  // namespace

std::string disk_link(std::string const& name) {
    return "/dev/clusterd/" + name;
}

MirrorLink link_in_use(MirrorRecord const& record, MirrorSurroundings const& surroundings) {
    auto const& links = surroundings.links;
    return links.empty() || std::ranges::count(links, record.link) > 0 ? record.link : links.front();
}

// Version 0.3.0 wrote no IDs, so drbdadm derived them: the address with the greater signed checksum got 0. This is the same rule,
// applied to the addresses that the mirror was created with.
std::uint8_t own_node_id(MirrorRecord const& record) {
    if (record.node_id) return *record.node_id;
    constexpr std::uint32_t seed_of_drbdadm = 0x1a656f21;
    auto const rank = [](std::string const& address) {
        return std::pair(static_cast<std::int32_t>(~guard::crc32c(address.data(), address.size(), ~seed_of_drbdadm)), address);
    };
    return rank(record.link.own) > rank(record.link.peer) ? 0 : 1;
}

std::string drbd_file_text(MirrorRecord const& record, MirrorSurroundings const& surroundings, DrbdMachine const& machine,
                           bool with_fencing) {
    auto const endpoint = [&](std::string const& address) {
        return fmt::format("{}:{}", address.find(':') == std::string::npos ? address : "ipv6 [" + address + "]", record.port);
    };
    auto const node_id = [&machine](int id) { return machine.version_9 ? fmt::format(" node-id {};", id) : ""; };
    MirrorLink const link = link_in_use(record, surroundings);
    // A takeover waits until DRBD has noticed the loss too. Its default for that is over ten seconds. It sends its ping
    // after one to two seconds of silence. Without socket-check-timeout, each new connection would also wait that long.
    std::int64_t const permit_tenths = surroundings.permit_ms / 100;
    std::int64_t const ping_tenths = std::max(std::clamp<std::int64_t>(permit_tenths - 10, 10, 20),  // A short permit needs slack.
                                              std::min<std::int64_t>(permit_tenths - 20, 200));
    char const* const fencing = with_fencing ? " fencing resource-and-stonith;" : " fencing dont-care;";
    std::string const rates = resync_settings(machine.common);
    return fmt::format(
        R"(# clusterd rewrites this file from {name}.json. Put your own settings in the section "common" of global_common.conf.
resource "{name}" {{
  device /dev/drbd{number};
  disk "{disk}";
  meta-disk internal;
  disk {{{disk_fencing}{rates} }}
  net {{
    protocol C;{net_fencing}{timeouts}
    ping-int 1;
    ping-timeout {ping};
    socket-check-timeout 5;
    cram-hmac-alg sha256;
    shared-secret "{secret}";
  }}{options}
  startup {{ wfc-timeout 1; degr-wfc-timeout 1; }}
  handlers {{ fence-peer "{clusterctl} mirror fence-peer"; }}
  on "{host}" {{ address {own};{own_id} }}
  on "the-other-node" {{ address {peer};{peer_id} }}
}}
)",
        fmt::arg("name", record.name), fmt::arg("number", record.number), fmt::arg("disk", disk_link(record.name)),
        fmt::arg("disk_fencing", machine.version_9 ? "" : fencing), fmt::arg("net_fencing", machine.version_9 ? fencing : ""),
        fmt::arg("rates", rates), fmt::arg("timeouts", timeout_settings(machine.common)), fmt::arg("ping", ping_tenths),
        fmt::arg("secret", record.secret),
        fmt::arg("options", machine.version_9 ? "\n  options { auto-promote no; auto-promote-timeout 0; }" : ""),
        fmt::arg("clusterctl", machine.clusterctl), fmt::arg("host", machine.host_name), fmt::arg("own", endpoint(link.own)),
        fmt::arg("peer", endpoint(link.peer)), fmt::arg("own_id", node_id(own_node_id(record))),
        fmt::arg("peer_id", node_id(1 - own_node_id(record))));
}

void note_used_by_drbd(std::string_view dump, MirrorReply& reply) {
    for (std::string_view const line : split_lines(dump)) {
        std::vector<std::string> const words = split_blanks(trim_end(line, " ;{"));
        if (words.size() < 2) continue;
        if (words[0] == "resource") reply.used_names.emplace_back(trim(words[1], "\""));
        auto const number = parse_integer(words.back().substr(words.back().find_last_not_of("0123456789") + 1));
        if (!number) continue;
        if (words[0] == "device") reply.used_numbers.push_back(*number);
        if (words[0] == "address" || words[0] == "floating" || words[0] == "host") reply.used_ports.push_back(*number);
    }
}

}  // namespace clusterd::mirrors
