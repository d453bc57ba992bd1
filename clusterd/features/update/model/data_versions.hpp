// Which version of each package has last run its scripts on a group's real data (docs/internals/operations.md). Pure.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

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
    std::vector<Finding> findings(std::string const& node, bool has_peer) const;
};

// The order and the answer of the job "data-versions".
struct VersionSurvey {
    std::string applications = {};
    std::vector<PackageVersion> installed = {};
    std::string database = {};
    std::uint32_t stamp = 0;
};

// This is exact for common versions. The migration itself asks the package manager.
bool is_older_version(std::string const& one, std::string const& two);

template <class Document>
std::string versions_json(Document const& document);
template <class Document>
Result<Document> parse_versions(std::string_view json);

}  // namespace clusterd::ops
