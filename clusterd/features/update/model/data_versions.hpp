// Which version of each package has last run its scripts on a group's real data (docs/internals/operations.md). Pure.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

#include <set>
#include <vector>

namespace clusterd::ops {

struct PackageVersion {
    std::string group, package, version;
    std::string essence;            // Two versions with the same essence migrate alike.
    std::int64_t installed_ms = 0;  // Only of an installed package.
    std::int64_t generation = 0;    // Only of a mark. Of the nodes' two marks, the higher one counts.
    bool operator==(PackageVersion const&) const = default;
};

// A time in which this node had a group's data.
struct Tenure {
    std::string group;
    std::int64_t from_ms = 0, to_ms = INT64_MAX;
    bool operator==(Tenure const&) const = default;
};

// A question to the package manager, and its answer.
struct VersionOrder {
    std::string installed, of_data;
    bool is_older = false;  // The installed version is the older one.
    bool operator==(VersionOrder const&) const = default;
};

struct DataVersions {
    std::vector<PackageVersion> marks = {};  // The data's versions. Both nodes keep them.
    std::vector<PackageVersion> installed = {};
    std::vector<Tenure> tenures = {};
    bool operator==(DataVersions const&) const = default;

    bool has_data_of(std::string const& group) const;
    void follow_group(std::string const& group, bool is_here, std::int64_t now_ms);
    // A mark advances only if the data was here during the installation, and had the version that was replaced.
    void take_installed(std::vector<PackageVersion> found);
    void merge(std::vector<PackageVersion> const& theirs);
    void accept(PackageVersion const& migrated);

    // The marks of the groups on this node that differ from its packages.
    std::vector<PackageVersion> unmigrated() const;
    PackageVersion const& installed_for(PackageVersion const& mark) const;
    // What findings() needs to know. It leaves out a group until `answers` has the order of its versions.
    std::vector<VersionOrder> questions() const;
    // `failed_on_peer` are the groups that are here because they have failed there.
    std::vector<Finding> findings(std::string const& node, bool has_peer, std::vector<VersionOrder> const& answers,
                                  std::set<std::string> const& failed_on_peer) const;
};

// The order and the answer of the job "data-versions".
struct VersionSurvey {
    std::string applications = {};
    std::vector<PackageVersion> installed = {};
    std::string database = {};
    std::uint32_t stamp = 0;
    std::optional<std::vector<VersionOrder>> orders = {};  // An older worker or job has none.
};

template <class Document>
std::string versions_json(Document const& document);
template <class Document>
Result<Document> parse_versions(std::string_view json);

}  // namespace clusterd::ops
