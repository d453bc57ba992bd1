#include "resources/storage/mirror_words.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <set>
#include <sstream>

namespace clusterd {
namespace {

// Of "role:Primary suspended:no".
std::string field(std::string const& line, std::string_view name) {
    std::istringstream words(line);
    for (std::string word; words >> word;)
        if (word.size() > name.size() && word.starts_with(name) && word[name.size()] == ':') return word.substr(name.size() + 1);
    return {};
}

std::uint64_t kib_field(std::string const& line, std::string_view name) {
    std::string const text = field(line, name);
    std::uint64_t kib = 0;
    std::from_chars(text.data(), text.data() + text.size(), kib);
    return kib;
}

// Of "fencing   resource-and-stonith;", wherever it stands; a word without value is "yes". DRBD 9 may have a value for each connection: then
// the first one counts that is not among `good`.
std::string option(std::string_view dump, std::string_view name, std::initializer_list<std::string_view> good = {}) {
    std::string value;
    std::istringstream lines{std::string(dump)};
    for (std::string line; std::getline(lines, line);) {
        std::istringstream words(line);
        std::string word, rest;
        if (!(words >> word) || (word != name && word != std::string(name) + ";")) continue;
        std::getline(words >> std::ws, rest);
        if (!rest.empty() && rest.back() == ';') rest.pop_back();
        value = rest.empty() ? "yes" : rest;
        if (std::find(good.begin(), good.end(), value) == good.end()) break;
    }
    return value;
}

// DRBD 9 may have further peers without a disk, such as a tiebreaker. They say nothing about the other node's copy.
std::set<std::string> diskless_peers(std::string_view events) {
    std::set<std::string> ids;
    std::istringstream lines{std::string(events)};
    for (std::string line; std::getline(lines, line);)
        if (line.starts_with("exists peer-device ") && field(line, "peer-client") == "yes") ids.insert(field(line, "peer-node-id"));
    return ids;
}

void worst(std::string& known, std::string state) {
    if (known.empty() || known == "UpToDate") known = std::move(state);
}

std::string in_words(double seconds) {
    if (seconds < 90) return fmt::format("{:.0f} s", seconds);
    return seconds < 5400 ? fmt::format("{:.0f} min", seconds / 60) : fmt::format("{:.1f} h", seconds / 3600);
}

}  // namespace

MirrorState read_mirror_state(std::string_view events) {
    MirrorState s;
    std::set<std::string> const diskless = diskless_peers(events);
    std::istringstream lines{std::string(events)};
    for (std::string line; std::getline(lines, line);) {
        if (diskless.contains(field(line, "peer-node-id"))) continue;
        if (line.starts_with("exists resource ")) {
            s.there = true;
            s.primary = field(line, "role") == "Primary";
            s.frozen = field(line, "suspended") != "no";
            s.frozen_by_command = field(line, "suspended").find("user") != std::string::npos;
        } else if (line.starts_with("exists connection ")) {
            s.connection = field(line, "connection");
            s.peer_primary = field(line, "role") == "Primary";
        } else if (line.starts_with("exists device ")) {
            worst(s.disk, field(line, "disk"));
            s.size_kib += kib_field(line, "size");
            s.written_kib += kib_field(line, "written");
            s.read_kib += kib_field(line, "read");
            s.minors.push_back(static_cast<std::uint32_t>(kib_field(line, "minor")));
            s.pending_on_own_disk += kib_field(line, "lower-pending");
        } else if (line.starts_with("exists peer-device ")) {
            worst(s.peer_disk, field(line, "peer-disk"));
            s.behind_kib += kib_field(line, "out-of-sync");
            s.replicates |= field(line, "replication") != "Off";
            s.verifying |= field(line, "replication").starts_with("Verify");
        }
    }
    return s;
}

ReleaseRecords release_records(std::string const& state_directory, std::string const& name) {
    std::string const stem = state_directory + "/mirror-" + name;
    return {stem + ".releasing", stem + ".released"};
}

std::string own_suspension_record(std::string const& name) {
    return "/run/drbd/clusterd-" + name + ".suspended";
}

std::vector<Finding> what_mirror_lacks(std::string_view dump) {
    std::vector<Finding> lacks;
    auto const lack = [&](std::string what, std::string todo) { lacks.push_back({.message = std::move(what), .next = std::move(todo) + " in the DRBD resource's file in /etc/drbd.d on both nodes, then run: drbdadm adjust all"}); };
    if (option(dump, "fencing", {"resource-and-stonith"}) != "resource-and-stonith") lack("DRBD would keep writing without the other node before the cluster has marked the other node's copy as outdated", "set disk { fencing resource-and-stonith; } (in DRBD 9: net { fencing resource-and-stonith; })");
    if (option(dump, "fence-peer").find("clusterctl mirror fence-peer") == std::string::npos) lack("DRBD would not notify the cluster when DRBD loses the connection to the other node", "set handlers { fence-peer \"/usr/bin/clusterctl mirror fence-peer\"; }");
    if (std::string const two = option(dump, "allow-two-primaries", {"no"}); !two.empty() && two != "no") lack("DRBD allows two primaries", "remove allow-two-primaries");
    if (std::string const protocol = option(dump, "protocol", {"C"}); !protocol.empty() && protocol != "C") lack("protocol " + protocol + " acknowledges writes before the other node has stored the data, so a power cut can lose data", "set protocol C;");
    for (char const* const policy : {"after-sb-0pri", "after-sb-1pri", "after-sb-2pri"})
        if (std::string const value = option(dump, policy, {"disconnect", "discard-zero-changes"}); !value.empty() && value != "disconnect" && value != "discard-zero-changes") lack(fmt::format("{} {} discards data automatically after a split brain", policy, value), fmt::format("set {} disconnect;", policy));
    return lacks;
}

std::string mirror_obstacle(MirrorState const& s, std::string const& name) {
    if (!s.there) return fmt::format("DRBD resource {0} is not up on this node; if you configured DRBD by hand, run: systemctl enable --now drbd, or drbdadm up {0}", name);
    if (s.primary && (s.disk == "Diskless" || s.disk == "Failed") && s.peer_disk == "UpToDate")
        return fmt::format("this node has lost its disk of {}, so DRBD is using the other node's disk; see dmesg", name);
    if (s.primary || s.disk == "UpToDate" || s.disk == "Consistent") return {};
    return fmt::format("this node's copy of {0} is {1}, and DRBD has to attach or synchronize the copy first; see drbdadm status {0}", name, s.disk.empty() ? "not attached" : s.disk);
}

std::string mirror_trouble(MirrorState const& s, std::string const& name, double kib_per_second) {
    if (s.frozen_by_command) return fmt::format("writes are suspended: somebody has run 'drbdadm suspend-io {}'", name);
    if (s.frozen && s.has_met_peer() && !s.mirrored()) return "writes are suspended: the other node has no current disk, and this node is waiting for the cluster's permission to continue alone";
    if (s.frozen) return "writes are suspended: DRBD has lost the connection to the other node and is waiting for the cluster's permission to continue alone";
    if (s.connection == "StandAlone") return fmt::format("not mirrored: the DRBD resource {} is disconnected. Except in maintenance, clusterd connects it again when the other node and the link are ready", name);
    if (s.connection != "Connected") return fmt::format("not mirrored: DRBD cannot reach the other node ({})", s.connection.empty() ? "disconnected" : s.connection);
    if (s.disk != "UpToDate") return fmt::format("this node's own disk is {}, so DRBD is using the other node's disk. See dmesg, or move the group", s.disk.empty() ? "not attached" : s.disk);
    if (s.peer_disk == "UpToDate") return {};
    if (s.behind_kib == 0 || s.peer_disk == "Diskless") return fmt::format("not mirrored: the other node's disk is {}", s.peer_disk);
    std::string const left = kib_per_second > 0 ? ", about " + in_words(static_cast<double>(s.behind_kib) / kib_per_second) : std::string();
    std::uint64_t const size = std::max(s.size_kib, s.behind_kib);
    return fmt::format("the other node's disk is being synchronised: {}% done, {:.1f} MiB left{}", (size - s.behind_kib) * 100 / size, static_cast<double>(s.behind_kib) / 1024, left);
}

}  // namespace clusterd
