#include "clusterd/features/update/model/data_versions.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/wire/json_struct.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::ops {
namespace {

constexpr std::ptrdiff_t most_tenures_of_a_group = 16;

auto* entry_for(auto& list, PackageVersion const& like) {
    auto const found =
        std::ranges::find_if(list, [&like](auto const& each) { return each.group == like.group && each.package == like.package; });
    return found == list.end() ? nullptr : &*found;
}

}  // namespace

BOOST_DESCRIBE_STRUCT(PackageVersion, (), (group, package, version, essence, installed_ms, generation))
BOOST_DESCRIBE_STRUCT(Tenure, (), (group, from_ms, to_ms))
BOOST_DESCRIBE_STRUCT(DataVersions, (), (marks, installed, tenures))
BOOST_DESCRIBE_STRUCT(VersionOrder, (), (installed, of_data, is_older))
BOOST_DESCRIBE_STRUCT(VersionSurvey, (), (applications, installed, database, stamp, orders))

bool DataVersions::has_data_of(std::string const& group) const {
    return std::ranges::any_of(tenures, [&group](Tenure const& each) { return each.group == group && each.to_ms == INT64_MAX; });
}

void DataVersions::follow_group(std::string const& group, bool is_here, std::int64_t now_ms) {
    if (is_here == has_data_of(group)) return;
    for (Tenure& each : tenures)
        if (each.group == group) each.to_ms = std::min(each.to_ms, now_ms);
    if (is_here) tenures.push_back({group, now_ms});
    if (std::ranges::count(tenures, group, &Tenure::group) > most_tenures_of_a_group)
        tenures.erase(std::ranges::find(tenures, group, &Tenure::group));
}

void DataVersions::take_installed(std::vector<PackageVersion> found) {
    for (PackageVersion& now : found) {
        PackageVersion const* const before = entry_for(installed, now);
        if (now.essence.empty() && before != nullptr) {
            now = *before;
            // The installation may have begun beside the data, but its script will run without it.
            if (!has_data_of(now.group)) now.essence = "unfinished";
            continue;
        }
        if (now.essence.empty()) continue;
        PackageVersion const* const mark = entry_for(marks, now);
        bool const had_data = std::ranges::any_of(tenures, [&now](Tenure const& each) {
            return each.group == now.group && each.from_ms <= now.installed_ms && now.installed_ms <= each.to_ms;
        });
        if (mark == nullptr && has_data_of(now.group))
            marks.push_back(now);
        else if (mark != nullptr && had_data && before != nullptr && before->essence == mark->essence && *before != now)
            accept(now);
    }
    std::erase_if(found, [](PackageVersion const& each) { return each.essence.empty(); });
    installed = std::move(found);
}

void DataVersions::merge(std::vector<PackageVersion> const& theirs) {
    for (PackageVersion const& other : theirs) {
        PackageVersion* const own = entry_for(marks, other);
        if (own == nullptr)
            marks.push_back(other);
        else if (other.generation > own->generation || (other.generation == own->generation && !has_data_of(other.group)))
            *own = other;
    }
}

void DataVersions::accept(PackageVersion const& migrated) {
    PackageVersion* const mark = entry_for(marks, migrated);
    if (mark == nullptr) return;
    mark->version = migrated.version;
    mark->essence = migrated.essence;
    ++mark->generation;
}

PackageVersion const& DataVersions::installed_for(PackageVersion const& mark) const {
    PackageVersion const* const found = entry_for(installed, mark);
    return found == nullptr ? mark : *found;
}

std::vector<PackageVersion> DataVersions::unmigrated() const {
    std::vector<PackageVersion> found = marks;
    std::erase_if(found, [this](PackageVersion const& each) {
        return !has_data_of(each.group) || installed_for(each).essence == each.essence;
    });
    return found;
}

std::vector<VersionOrder> DataVersions::questions() const {
    std::vector<VersionOrder> found;
    for (PackageVersion const& mark : unmigrated())
        found.push_back({.installed = installed_for(mark).version, .of_data = mark.version});
    return found;
}

std::vector<Finding> DataVersions::findings(std::string const& node, bool has_peer, std::vector<VersionOrder> const& answers,
                                            std::set<std::string> const& failed_on_peer) const {
    std::vector<Finding> found;
    for (PackageVersion const& mark : unmigrated()) {
        if (std::ranges::count(found, mark.group, &Finding::group) > 0) continue;
        std::string const& version = installed_for(mark).version;
        auto const order = std::ranges::find_if(
            answers, [&](VersionOrder const& each) { return each.installed == version && each.of_data == mark.version; });
        if (order == answers.end()) continue;
        Advice next = advice_from("Run '{}' on {}", {ctl_step("update --migrate " + mark.group, First::choice, node), node});
        if (!has_peer) next = next + ", unless the other node was upgraded just before it left";
        if (order->is_older && failed_on_peer.contains(mark.group))
            next = fmt::format(
                "The group failed on the other node with version {}, so do not install that version on {} until you know the cause",
                mark.version, node);
        else if (order->is_older)
            next = fmt::format("Move the group to the other node, and then install {} {} on {}", mark.package, mark.version, node);
        found.push_back({Cause::data_version,
                         fmt::format("The data of {} was last migrated by {} {}, but {} runs version {}.", mark.group, mark.package,
                                     mark.version, node, version),
                         "", mark.group});
        found.back().advise(next + ". If the data fits version " + version + ": " +
                            ctl_step("update --migrated " + mark.group, First::intended));
    }
    return found;
}

template <class Document>
std::string versions_json(Document const& document) {
    return json_fields::write(json_fields::object_of(document));
}

template <class Document>
Result<Document> parse_versions(std::string_view json) {
    return json_fields::read<Document>(json, "the versions of data", json_fields::read_struct<Document>);
}

template std::string versions_json(DataVersions const&);
template Result<DataVersions> parse_versions(std::string_view);
template std::string versions_json(VersionSurvey const&);
template Result<VersionSurvey> parse_versions(std::string_view);

}  // namespace clusterd::ops
