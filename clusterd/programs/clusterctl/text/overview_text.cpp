#include "clusterd/programs/clusterctl/text/overview_text.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/diagnosis/failover_verdict.hpp"
#include "clusterd/diagnosis/problems.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "clusterd/programs/clusterctl/text/trials_text.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd::tool {
namespace {

// With many groups, the screen scrolls rather than hide the problems.
constexpr int least_rows_for_problems = 8;
constexpr int widest_group_name = 24;

int rows_in(std::string const& text) {
    return static_cast<int>(std::ranges::count(text, '\n'));
}

Table::Cell group_state_cell(Status const& status, GroupStatus const& group) {
    if (!group.wanted_online && group.state == GroupState::offline) return {"offline", Tone::faint};
    if (group.draining_to) return {"moving to " + status.nodes[at(*group.draining_to)].name, Tone::warn};
    if (!group.owner || group.state == GroupState::unknown) return {std::string(spell(group.state)), Tone::warn};
    std::string const place = " on " + status.nodes[at(*group.owner)].name;
    if (group.state != GroupState::online)
        return {std::string(spell(group.state)) + place, is_amiss(group) ? Tone::bad : Tone::warn};
    auto const fails = [&](ResourceStatus const& each) {
        return each.report.health == Health::failed || each.report.blocked || fails_requests(status, group, each);
    };
    if (std::ranges::any_of(group.resources, fails)) return {"failing" + place, Tone::bad};
    return {"online" + place, Tone::good};
}

std::string first_address_of(GroupStatus const& group) {
    auto const found = std::ranges::find_if(group.resources, [](ResourceStatus const& each) { return !each.address.empty(); });
    return found == group.resources.end() ? "-" : found->address;
}

Table::Row overview_row(Status const& status, GroupStatus const& group, std::int64_t now_ms) {
    FailoverVerdict const& verdict = group.failover;
    bool const can_lose = loss_applies(verdict) && verdict.loss != failover_loss::no_data;
    return {{group.name, Tone::strong},
            group_state_cell(status, group),
            {verdict.answer == failover_answer::automatic ? "automatic" : std::string(verdict_label(verdict)),
             tone_of_verdict(verdict)},
            {can_lose ? loss_text(verdict) : "-"},
            {loss_applies(verdict) ? brief_evidence(group, now_ms) : "-"},
            {first_address_of(group)}};
}

// A narrow window loses the last columns.
std::string overview_table(Status const& status, Paint const& paint, std::int64_t now_ms) {
    if (status.groups.empty()) return "No groups are configured, or the configuration isn't known yet.\n";
    std::vector<Table::Row> rows(1);
    for (char const* const title : {"GROUP", "STATE", "FAILOVER", "WOULD LOSE", "ON THE STANDBY", "ADDRESS"})
        rows.front().push_back({title, Tone::faint});
    for (GroupStatus const& group : status.groups) rows.push_back(overview_row(status, group, now_ms));
    constexpr std::size_t essential_columns = 3;
    for (std::size_t columns = rows.front().size();; --columns) {
        Table table({widest_group_name});
        for (Table::Row& row : rows) {
            row.resize(columns);
            table.add(row);
        }
        std::string const whole = table.text({.width = 1000});
        auto const fits = [&paint](std::string_view line) { return columns_of(line) <= paint.width; };
        if (columns == essential_columns || std::ranges::all_of(split_lines(whole), fits)) return table.text(paint);
    }
}

std::string third_vote_in_brief(Status const& status) {
    QuorumStatus const& quorum = status.quorum;
    ThirdVote const vote = third_vote_of(quorum.disk, quorum.tiebreaker);
    if (vote == ThirdVote::gateway)
        return fmt::format("gateway {}, {}. This vote is weaker: a group without data can run on both nodes",
                           quorum.tiebreaker.gateway, quorum.gateway_responds ? "ok" : "failed");
    if (quorum.disk.empty()) return std::string(third_vote_name(vote));
    return fmt::format("{}, {}", third_vote_name(vote), status.facts.disk_checked ? spell(quorum.state) : "not read yet");
}

std::string overview_footer(Status const& status, Paint const& paint) {
    NodeIndex const peer = other(status.self);
    std::string text = fmt::format("{} (this node) is {}, and {} is {}. Third vote: {}.", status.nodes[at(status.self)].name,
                                   node_state_text(status, status.self), status.nodes[at(peer)].name, node_state_text(status, peer),
                                   third_vote_in_brief(status));
    std::set<std::string> exposed;
    for (GroupStatus const& group : status.groups)
        if (group.shared_disk && group.protection <= Protection::watchdog) exposed.insert(group.name);
    if (!exposed.empty()) text += fmt::format(" A hung node could still write to the shared disks of {}.", some_groups(exposed));
    return wrapped(text, paint.width, 0) + "\n" + paint(Tone::faint, "For details, add a group's name or --verbose.") + "\n";
}

// The reasons that are no findings, such as a third vote that is too weak.
std::vector<Concern> unexplained_verdicts(Status const& status, std::int64_t now_ms) {
    std::vector<Finding> const findings = diagnosis_at(status, now_ms).findings;
    std::map<std::pair<std::string, std::string>, std::set<std::string>> groups;
    for (GroupStatus const& group : status.groups) {
        FailoverVerdict const& verdict = group.failover;
        if (verdict.code.empty() || is_amiss(group) || is_explained_by(verdict, findings)) continue;
        groups[{fmt::format("{}. {}", verdict_label(verdict), verdict.reason), verdict.next}].insert(group.name);
    }
    std::vector<Concern> all;
    for (auto const& [texts, names] : groups)
        all.push_back({Tone::warn,
                       {.message = some_groups(names) + ": " + texts.first,
                        .next = texts.second,
                        .summary = some_groups(names) + " may not fail over"}});
    return all;
}

// What does not fit whole is counted.
std::string footnote_within(int rows, std::vector<std::string> briefs, Paint const& paint) {
    for (int counted = 0;; briefs.pop_back(), ++counted) {
        std::vector<std::string> parts = briefs;
        if (counted > 0) parts.push_back(fmt::format("{} further {}", counted, counted == 1 ? "entry" : "entries"));
        std::string text = wrapped(fmt::format("More with --verbose: {}.", fmt::join(parts, "; ")), paint.width, 2) + "\n";
        if (rows_in(text) <= rows || briefs.empty()) return text;
    }
}

// Mere notes, and the problems that do not fit, get a few words each.
std::string problems_within(int rows, std::vector<Concern> const& problems, Paint const& paint) {
    constexpr int rows_for_rest = 2;
    std::string text;
    std::vector<std::string> rest;
    bool has_loss = false;
    for (Concern const& problem : problems) {
        std::string const whole = concern_text(problem, paint);
        int const room = rows - rows_in(text) - (&problem == &problems.back() ? 0 : rows_for_rest);
        Finding const& finding = problem.finding;
        std::string const brief(finding.cause == Cause::resource_message ? trim_end(finding.message, ".") : finding.summary);
        bool const is_newest_loss = finding.cause == Cause::data_missing && !std::exchange(has_loss, true);
        bool const fits = text.empty() || (rest.empty() && rows_in(whole) <= room);
        if (must_be_shown(finding) || (fits && (problem.tone != Tone::plain || is_newest_loss)))
            text += whole;
        else if (std::ranges::count(rest, brief) == 0)
            rest.push_back(brief);
    }
    return rest.empty() ? text : text + footnote_within(rows_for_rest, rest, paint);
}

}  // namespace

std::string overview_text(Status const& status, Paint const& paint, std::int64_t now_ms) {
    std::string const top = headline_text(status, paint, now_ms) + "\n";
    std::string const bottom = overview_table(status, paint, now_ms) + "\n" + overview_footer(status, paint);
    std::vector<Concern> problems = grouped_concerns(status, now_ms);
    if (std::ranges::any_of(status.groups, [](GroupStatus const& each) { return each.failover.code == "gateway-vote"; }))
        std::erase_if(problems, [](Concern const& each) { return each.finding.fault == FaultKind::manual_failover; });
    std::ranges::move(unexplained_verdicts(status, now_ms), std::back_inserter(problems));
    if (problems.empty()) return top + bottom;
    // The newest loss is the first of the notes.
    std::ranges::stable_sort(problems, {}, [](Concern const& each) {
        if (each.tone != Tone::plain) return 0;
        return must_be_shown(each.finding) || each.finding.cause == Cause::data_missing ? 1 : 2;
    });
    int const free_rows = paint.height - rows_in(top + bottom) - 2;  // An empty line and the shell's prompt follow.
    return top + problems_within(std::max(free_rows, least_rows_for_problems), problems, paint) + "\n" + bottom;
}

}  // namespace clusterd::tool
