#include "clusterd/features/data/machine/files/model/ledger.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::files {

bool Ledger::add_version(Changes const& changes, std::string const& origin, std::int64_t wall_ms) {
    if (changes.empty()) return false;
    Version added{version() + 1, wall_ms, origin};
    for (auto const& [path, entry] : changes) added.undo[path] = entry_at(current, path);
    versions.push_back(std::move(added));
    apply_changes(current, changes);

    constexpr std::uint64_t bytes_per_entry = 2048;
    std::uint64_t bytes = 0;
    std::size_t kept = 1;
    for (; kept < versions.size() && kept < most_versions; ++kept) {
        for (auto const& [path, entry] : versions[versions.size() - kept].undo) bytes += entry.size + bytes_per_entry;
        if (bytes > most_history_bytes && kept > 1) break;
    }
    bool const drops = kept < versions.size();
    versions.erase(versions.begin(), versions.end() - static_cast<std::ptrdiff_t>(kept));
    versions.front().undo.clear();
    return drops;
}

Manifest Ledger::manifest_of(std::uint64_t number) const {
    Manifest manifest = current;
    for (auto each = versions.rbegin(); each != versions.rend(); ++each) {
        if (each->number == number) return manifest;
        apply_changes(manifest, each->undo);
    }
    throw Failure(fmt::format("this node has no version {}; 'clusterctl files log' lists its versions", number));
}

bool Ledger::is_original(std::string const& path) const {
    return (versions.empty() || versions.front().number == 1) &&
           std::ranges::none_of(versions, [&path](Version const& each) { return each.undo.contains(path); });
}

Manifest Ledger::common_after(Agreement const& agreement) const {
    Manifest next = agreement.from_nothing ? Manifest{} : common;
    apply_changes(next, agreement.changes);
    return next;
}

std::set<Hash> Ledger::needed_contents() const {
    std::vector<Manifest const*> manifests{&common, &proposed.changes, &current, &unwritten};
    for (Version const& each : versions) manifests.push_back(&each.undo);
    std::set<Hash> needed;
    for (Manifest const* manifest : manifests)
        for (auto const& [path, entry] : *manifest)
            if (entry.is_file()) needed.insert(entry.content);
    return needed;
}

}  // namespace clusterd::files
