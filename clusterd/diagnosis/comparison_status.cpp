#include "clusterd/diagnosis/comparison_status.hpp"

#include "clusterd/diagnosis/diagnosis_parts.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

// By ComparisonState::Verdict.
constexpr auto comparison_results = std::to_array<std::string_view>({"none", "equal", "different", "gave-up"});

std::string last_comparison_text(ComparisonStatus const& comparison) {
    using Verdict = ComparisonState::Verdict;
    LastComparison const& last = comparison.last;
    std::string const age = comparison.age_ms < 1000 ? "just now" : diagnosing::age_text(comparison.age_ms) + " ago";
    if (last.verdict == Verdict::equal) return fmt::format("; compared {}: equal", age);
    if (last.verdict == Verdict::different) return fmt::format("; compared {}: DIFFERENT", age);
    if (last.verdict == Verdict::failed) return fmt::format("; a comparison gave up {} ({})", age, last.details);
    return comparison.every_ms > 0 && !comparison.running ? "; not compared yet" : "";
}

std::string client_of_database(Status const& status, std::string const& resource) {
    for (GroupStatus const& group : status.groups)
        if (auto const found = std::ranges::find(group.resources, resource, &ResourceStatus::name); found != group.resources.end())
            return found->type == "postgres" ? "psql" : found->type == "redis" ? "redis-cli" : "mariadb";
    return "the database's client";
}

}  // namespace

ComparisonStatus ComparisonStatus::of(ReplicationStatus const& replication) {
    CopyProperties const& attributes = replication.copies[0].state.attributes;
    return {LastComparison::read(attributes), static_cast<std::int64_t>(copy_number(attributes, "last-age")),
            static_cast<std::int64_t>(copy_number(attributes, "compare-every")), copy_number(attributes, "comparing") != 0};
}

void ComparisonStatus::store(ReplicationStatus& replication) const {
    CopyProperties& attributes = replication.copies[0].state.attributes;
    last.write(attributes);
    if (age_ms > 0) attributes["last-age"] = std::to_string(age_ms);
    if (every_ms > 0) attributes["compare-every"] = std::to_string(every_ms);
    if (running) attributes["comparing"] = "1";
}

std::string comparison_text(ReplicationStatus const& replication) {
    ComparisonStatus const comparison = ComparisonStatus::of(replication);
    return last_comparison_text(comparison) + (comparison.running ? "; comparing the copies now" : "");
}

boost::json::object comparison_json(ReplicationStatus const& replication) {
    using boost::json::value;
    ComparisonStatus const comparison = ComparisonStatus::of(replication);
    LastComparison const& last = comparison.last;
    bool const has_ended = last.verdict != ComparisonState::Verdict::open;
    return {{"every_ms", comparison.every_ms > 0 ? value(comparison.every_ms) : value()},
            {"running", comparison.running},
            {"result", comparison_results.at(static_cast<std::size_t>(last.verdict))},
            {"details", json_fields::text_or_null(last.details)},
            {"ended", has_ended ? value(rfc3339(last.ended_ms)) : value()},
            {"age_ms", has_ended ? value(comparison.age_ms) : value()},
            {"differences", json_fields::text_or_null(last.differences)}};
}

void read_comparison(json_fields::Fields const& parent, ReplicationStatus& replication) {
    if (!parent.has("comparison")) return;
    json_fields::Fields const in = parent.object("comparison");
    ComparisonStatus comparison;
    auto const* const result = std::ranges::find(comparison_results, in.text("result"));
    if (result != comparison_results.end())
        comparison.last = {static_cast<ComparisonState::Verdict>(result - comparison_results.begin()), in.text_or_null("details"),
                           parse_rfc3339(in.text_or_null("ended")).value_or(0), in.text_or_null("differences")};
    if (in.has("age_ms")) comparison.age_ms = in.integer("age_ms");
    if (in.has("every_ms")) comparison.every_ms = in.integer("every_ms");
    comparison.running = in.flag("running");
    comparison.store(replication);
}

std::optional<Finding> difference_finding(Status const& status, std::string const& resource) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    std::string const differences = ComparisonStatus::of(replication).last.differences;
    if (differences.empty() || !replication.last_primary) return std::nullopt;
    std::string const& primary = status.nodes[at(*replication.last_primary)].name;
    std::string const& replica = status.nodes[at(other(*replication.last_primary))].name;
    CopyStatus const& copy = replication.copies[at(other(*replication.last_primary))];
    std::string message =
        fmt::format("The copies of {} differ in {}. clusterd does not know which is right.", resource, differences);
    if (copy.current) message += fmt::format(" The comparison changed nothing, so a failover would use the data on {}.", replica);
    if (copy.kept) message += fmt::format(" The copy on {} is preserved, and gets no new writes.", replica);
    Advice next = advice_from(
        "Read those parts with {} on both {} and {}, and save what only one has. To keep the data on {}: {}. To keep the data on "
        "{}: {}. If you make them equal yourself: {}",
        {std::string(client_of_database(status, resource)), primary, replica, primary,
         ctl_step("copy rebuild " + resource + " --node " + replica, First::choice), replica,
         ctl_step("copy use " + resource + " --node " + replica, First::choice),
         ctl_step("copy verify " + resource, First::cause_removed)});
    return advised({Cause::copies_differ, std::move(message), "", replication.group, resource}, std::move(next));
}

std::optional<Finding> finding_of_differing_copy(Status const& status, std::string const& resource, NodeIndex node,
                                                 std::string const& differences) {
    ReplicationStatus const& replication = status.replicated.at(resource);
    std::string const path = copy_property(replication.copies[at(node)].state.attributes, differing_copy_key);
    if (path.empty()) return std::nullopt;
    return Finding{Cause::data_preserved,
                   fmt::format("The copies of {} differed{}, so the one on {} was rebuilt. clusterd does not know which was right. "
                               "The former data is in {} on that node.",
                               resource, differences.empty() ? "" : " in " + differences, status.nodes[at(node)].name, path),
                   "Save what you need from that directory, and delete it. Until then, a further difference is not repaired.",
                   replication.group, resource};
}

}  // namespace clusterd
