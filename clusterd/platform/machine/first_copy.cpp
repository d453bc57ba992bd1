#include "clusterd/platform/machine/first_copy.hpp"

#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <map>

namespace clusterd::machine {
namespace {

void add_set_to_copy(FirstCopy& copy, FilesSpec set, Proposal const& source, Proposal const& target) {
    std::map<std::string, std::array<ListedFile const*, 2>> files;
    for (ListedFile const& file : source.files) files[file.path][0] = &file;
    for (ListedFile const& file : target.files) files[file.path][1] = &file;
    for (auto const& [path, both] : files) {
        auto const [from, to] = both;
        if (!covers(set, path) || (from != nullptr && to != nullptr && from->digest == to->digest)) continue;
        if (from == nullptr || to == nullptr) {
            (to == nullptr ? copy.added : copy.removed).push_back(path);
        } else if (from->has_own_address && to->has_own_address) {
            copy.notes.push_back(path + " contains each node's own address, so it is not copied.");
            if (path == set.path) return;
            std::string& pattern = set.exclude.emplace_back(path.substr(set.path.size() + 1));
            std::ranges::replace_if(pattern, [](char letter) { return std::strchr(" \t\n*[\\", letter) != nullptr; }, '?');
        } else {
            copy.replaced.push_back(path);
        }
    }
    copy.sets.push_back(std::move(set));
}

}  // namespace

FirstCopy plan_first_copy(Proposal const& source, Proposal const& target, std::vector<FilesSpec> const& existing) {
    FirstCopy copy{.notes = source.notes};
    copy.notes.insert(copy.notes.end(), target.notes.begin(), target.notes.end());
    for (ProposedSet const& set : target.sets) {
        auto const overlaps = [&](FilesSpec const& other) {
            return lies_within(set.path, other.path) || lies_within(other.path, set.path);
        };
        if (std::ranges::none_of(existing, overlaps))
            add_set_to_copy(
                copy, {.path = set.path, .validate = set.validate, .reload = set.reloads ? "yes" : "", .exclude = set.excluded},
                source, target);
    }
    return copy;
}

std::vector<std::string> describe_first_copy(FirstCopy const& copy, std::string const& source, std::string const& target) {
    constexpr std::ptrdiff_t most_named = 30;
    std::vector<std::string> sentences;
    auto const describe = [&](char const* change, std::vector<std::string> const& paths) {
        if (paths.empty()) return;
        auto const end = paths.begin() + std::min(std::ssize(paths), most_named);
        sentences.push_back(fmt::format("{} {} on {}: {}{}.", sentences.empty() ? "The first copy from " + source : "It", change,
                                        target, fmt::join(paths.begin(), end, ", "),
                                        end == paths.end() ? "" : fmt::format(" and {} more", paths.end() - end)));
    };
    describe("replaces these files", copy.replaced);
    describe("removes these files", copy.removed);
    describe("adds these files", copy.added);
    if (sentences.empty() && !copy.sets.empty()) sentences.emplace_back("These files are already equal on both nodes.");
    return sentences;
}

}  // namespace clusterd::machine
