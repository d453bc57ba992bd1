#include "clusterd/features/data/machine/files/model/ties.hpp"

#include <algorithm>

namespace clusterd::files {
namespace {

// The versions in which the path has changed since it last was as in the common version.
std::vector<std::uint64_t> uncopied_versions(Ledger const& ledger, std::string const& path) {
    std::vector<std::uint64_t> numbers;
    for (auto version = ledger.versions.rbegin(); version != ledger.versions.rend(); ++version) {
        auto const before = version->undo.find(path);
        if (before == version->undo.end()) continue;
        numbers.push_back(version->number);
        if (before->second == entry_at(ledger.common, path)) break;
    }
    return numbers;
}

void add_mentions(std::string const& path, std::string_view text, std::map<std::string, Paths>& by_name) {
    while (!text.empty()) {
        std::string const word(text.substr(0, text.find_first_of(" \t\r\n/\"';,=:()<>{}[]")));
        text.remove_prefix(std::min(text.size(), word.size() + 1));
        if (auto const named = by_name.find(word); named != by_name.end()) named->second.insert(path);
    }
}

std::vector<Paths> bundles_of(Ledger const& ledger, Paths const& paths, ContentReader const& read) {
    std::map<std::uint64_t, Paths> by_version;
    std::map<std::string, Paths> by_name;
    for (std::string const& path : paths) {
        for (std::uint64_t const number : uncopied_versions(ledger, path)) by_version[number].insert(path);
        if (!path.empty() && ledger.common.contains(path) != ledger.current.contains(path)) by_name[name_of(path)].insert(path);
    }
    for (std::string const& path : by_name.empty() ? Paths() : paths)
        for (Entry const& entry : {entry_at(ledger.common, path), entry_at(ledger.current, path)})
            add_mentions(path, entry.is_file() ? read(entry) : entry.target, by_name);
    std::vector<Paths> bundles;
    for (auto& [number, bundle] : by_version) bundles.push_back(std::move(bundle));
    for (auto& [name, bundle] : by_name) bundles.push_back(std::move(bundle));
    return bundles;
}

}  // namespace

Paths tied_paths(Ledger const& ledger, Paths const& held, Paths const& ready, ContentReader const& read) {
    Paths all = ready, tied = held;
    all.insert(held.begin(), held.end());
    std::vector<Paths> bundles = bundles_of(ledger, all, read);
    auto const is_tied = [&tied](std::string const& path) { return tied.contains(path); };
    for (std::size_t known = 0; std::exchange(known, tied.size()) != tied.size();)
        for (Paths& bundle : bundles)
            if (std::ranges::any_of(bundle, is_tied)) tied.merge(std::exchange(bundle, {}));
    std::erase_if(tied, [&ready](std::string const& path) { return !ready.contains(path); });
    return tied;
}

}  // namespace clusterd::files
