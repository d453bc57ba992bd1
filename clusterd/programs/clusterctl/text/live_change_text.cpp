#include "clusterd/programs/clusterctl/text/live_change_text.hpp"

#include "config/text/values.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

std::string timing_differences(Timing const& before, Timing const& after) {
    std::vector<std::string> parts;
    if (before.profile != after.profile) parts.push_back(fmt::format("profile {} -> {}", before.profile, after.profile));
    auto const add = [&](char const* name, Duration Timing::* value) {
        if (before.*value == after.*value) return;
        parts.push_back(fmt::format("{} {} -> {}", name, format_duration(before.*value), format_duration(after.*value)));
    };
    add("heartbeat", &Timing::heartbeat);
    add("suspect", &Timing::suspect);
    add("permit", &Timing::permit);
    add("kill", &Timing::kill);
    return fmt::format("{}", fmt::join(parts, "; "));
}

std::string link_in_words(LinkEnds const& link, Spec const& spec) {
    auto const end = [&](std::size_t node) {
        std::string const port = link[node].port == LinkSpec{}.port ? "" : fmt::format(" port {}", link[node].port);
        return fmt::format("{}{} ({})", link[node].address, port, spec.nodes[node].name);
    };
    return fmt::format("between {} and {}", end(0), end(1));
}

void add_link_rows(std::vector<LiveChangeRow>& rows, Spec const& before, Spec const& after) {
    std::size_t const rows_before = rows.size();
    auto const add_missing = [&](char sign, std::vector<LinkEnds> const& these, std::vector<LinkEnds> const& from) {
        for (LinkEnds const& link : these)
            if (std::find(from.begin(), from.end(), link) == from.end()) rows.push_back({sign, "link", link_in_words(link, after)});
    };
    add_missing('-', links_of(before), links_of(after));
    add_missing('+', links_of(after), links_of(before));
    if (rows.size() == rows_before) rows.push_back({'~', "link", "the order of the links changes"});
}

std::string vote_in_words(Spec const& spec) {
    if (spec.tiebreaker.kind == TiebreakerSpec::Kind::fence) return "the fence devices";
    if (spec.tiebreaker.kind == TiebreakerSpec::Kind::gateway) return "the gateway " + spec.tiebreaker.gateway;
    if (!spec.quorum_disk) return "none";
    if (is_etcd_witness(*spec.quorum_disk)) return "etcd at " + spec.quorum_disk->substr(etcd_witness_prefix.size());
    return (is_witness(*spec.quorum_disk) ? "the witness " : "the quorum disk ") + *spec.quorum_disk;
}

bool has_third_vote(Spec const& spec) {
    return spec.quorum_disk || spec.tiebreaker.kind != TiebreakerSpec::Kind::none;
}

bool is_other_vote(Spec const& before, Spec const& after) {
    return before.quorum_disk != after.quorum_disk || before.tiebreaker != after.tiebreaker;
}

LiveChangeRow vote_row(Spec const& before, Spec const& after) {
    if (before.quorum_disk && after.quorum_disk) {
        char const* const vote = is_witness(*after.quorum_disk) ? "witness" : "quorum disk";
        if (before.quorum_disk == after.quorum_disk) return {'~', vote, "its access settings change"};
        return {'~', vote, *before.quorum_disk + " -> " + *after.quorum_disk};
    }
    if (!has_third_vote(before)) return {'+', "third vote", vote_in_words(after)};
    if (!has_third_vote(after)) return {'-', "third vote", vote_in_words(before)};
    return {'~', "third vote", vote_in_words(before) + " -> " + vote_in_words(after)};
}

std::string vote_note(Spec const& before, Spec const& after) {
    if (!has_third_vote(after))
        return "Without a third vote, the cluster stops all groups when either node fails or all links fail, and nothing fails "
               "over.";
    std::string note = has_third_vote(before) ? "For a moment during the change, the cluster has no third vote. " : "";
    if (after.tiebreaker.kind == TiebreakerSpec::Kind::gateway)
        return note + "The gateway is a weaker vote: a group can run on both nodes if both reach the gateway but not each other.";
    return note + fmt::format("Afterwards, a node can continue without its peer through {}.", vote_in_words(after));
}

}  // namespace

std::vector<LiveChangeRow> live_change_rows(Spec const& before, Spec const& after) {
    std::vector<LiveChangeRow> rows;
    if (before.timing != after.timing) rows.push_back({'~', "timing", timing_differences(before.timing, after.timing)});
    if (links_of(before) != links_of(after)) add_link_rows(rows, before, after);
    if (is_other_vote(before, after) || before.witness != after.witness) rows.push_back(vote_row(before, after));
    return rows;
}

std::vector<std::string> live_change_notes(Spec const& before, Spec const& after) {
    std::vector<std::string> notes;
    if (before.timing != after.timing) {
        std::string const longer = format_duration(std::max(before.timing.permit, after.timing.permit));
        notes.push_back(
            fmt::format("The timing changes in steps, which take about {0}. Meanwhile, a takeover waits for {0}.", longer));
    }
    if (links_of(before) != links_of(after))
        notes.emplace_back("The nodes test the new links first, and keep the old links if none of the new ones works.");
    if (is_other_vote(before, after)) notes.push_back(vote_note(before, after));
    if (!notes.empty()) notes.emplace_back("Both nodes must be joined for this change.");
    return notes;
}

}  // namespace clusterd::tool
