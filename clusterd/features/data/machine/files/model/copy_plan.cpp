#include "clusterd/features/data/machine/files/model/copy_plan.hpp"

#include <fnmatch.h>
#include <algorithm>

namespace clusterd::files {
namespace {

Entry common_entry(Comparison const& given, std::string const& path) {
    return given.common != nullptr ? entry_at(*given.common, path) : Entry{};
}

Entry entry_on(Comparison const& given, std::size_t node, std::string const& path) {
    Changes const& changes = given.views[node].changes;
    auto const changed = changes.find(path);
    return changed != changes.end() ? changed->second : common_entry(given, path);
}

Obstruction judge_offer(Comparison const& given, std::size_t node, std::string const& path) {
    if (!given.views[node].offered.contains(path)) return Obstruction::not_by_owner;
    if (given.tied.contains(path)) return Obstruction::tied;
    if (given.rejected[node]) return Obstruction::rejected;
    return given.refused[node] ? Obstruction::refused : Obstruction::next_turn;
}

// `next_turn` means that the change may be copied.
Difference judge_difference(Comparison const& given, std::string const& path, std::array<Entry, 2> const& entries) {
    for (std::size_t node = 0; node < 2; ++node)
        if (given.views[node].state != TreeState::whole) return {Obstruction::tree_gone, node, entries};
    for (std::size_t node = 0; node < 2; ++node)
        if (given.is_secret && given.views[1 - node].version == 0) return {Obstruction::next_turn, node, entries};
    Entry const common = common_entry(given, path);
    if (given.common == nullptr || common.kind == EntryKind::unknown) return {Obstruction::never_equal, 0, entries};
    // Even `git status` rewrites the index, and the standby needs the one that matches the owner's checkout.
    std::size_t const owner = given.views[0].owner ? 0 : 1;
    if (("/" + path).ends_with("/.git/index") && given.views[owner].offered.contains(path))
        return {judge_offer(given, owner, path), owner, entries};
    if (entries[0] != common && entries[1] != common)
        return {common.exists() ? Obstruction::both_changed : Obstruction::never_equal, 0, entries};
    std::size_t const node = entries[0] == common ? 1 : 0;
    return {judge_offer(given, node, path), node, entries};
}

bool is_pushed(PushOrder const& push, std::string const& path, Difference const& difference) {
    bool const is_new_directory =
        difference.entries[push.source].is_directory() && !difference.entries[1 - push.source].is_directory();
    return push.paths.empty() || std::ranges::any_of(push.paths, [&](std::string const& chosen) {
               return chosen.empty() || path == chosen || path.starts_with(chosen + "/") ||
                      (is_new_directory && (path.empty() || chosen.starts_with(path + "/")));
           });
}

// A directory is not removed while something stays in it, and nothing is copied into a directory that the target lacks.
void keep_structure(Comparison const& given, CopyPlan& plan) {
    std::size_t const target = 1 - plan.source;
    Paths occupied;
    for (auto const& [path, difference] : plan.remaining)
        for (std::string above = path; difference.entries[target].exists() && !above.empty();)
            occupied.insert(above = parent_of(above));
    for (auto next = plan.copies.begin(); next != plan.copies.end();) {
        auto const copy = next++;
        Entry const& entry = copy->second.entries[plan.source];
        std::string const parent = parent_of(copy->first);
        bool const has_place =
            copy->first.empty() || plan.copies.contains(parent) || entry_on(given, target, parent).is_directory();
        if ((has_place || !entry.exists()) && (entry.is_directory() || !occupied.contains(copy->first))) continue;
        copy->second.why = Obstruction::directory;
        plan.remaining.insert(plan.copies.extract(copy));
    }
}

void choose_copies(Comparison const& given, CopyPlan& plan) {
    for (auto next = plan.remaining.begin(); next != plan.remaining.end();) {
        auto const each = next++;
        bool const is_due = each->second.why == Obstruction::next_turn && each->second.node == plan.source;
        if (given.push ? is_pushed(*given.push, each->first, each->second) : is_due)
            plan.copies.insert(plan.remaining.extract(each));
    }
    keep_structure(given, plan);
}

}  // namespace

CopyPlan plan_copies(Comparison const& comparison) {
    CopyPlan plan;
    // If the files are gone on both nodes, the common version is kept so that `revert` can restore it.
    if (!comparison.views[0].exists() && !comparison.views[1].exists()) return plan;
    Paths changed;
    for (View const& view : comparison.views)
        for (auto const& [path, entry] : view.changes) changed.insert(path);
    for (std::string const& path : changed) {
        std::array<Entry, 2> const entries{entry_on(comparison, 0, path), entry_on(comparison, 1, path)};
        if (entries[0] == entries[1]) {
            plan.agreed[path] = entries[0];
            continue;
        }
        plan.remaining[path] = judge_difference(comparison, path, entries);
        // Otherwise, a return to the common version would delete a file that each node had from the start.
        bool const differs_from_start =
            plan.remaining[path].why == Obstruction::never_equal && !common_entry(comparison, path).exists();
        if (comparison.common == nullptr || differs_from_start) plan.agreed[path].kind = EntryKind::unknown;
    }
    plan.source = comparison.push ? comparison.push->source : 0;
    choose_copies(comparison, plan);
    if (plan.copies.empty() && !comparison.push) {
        plan.source = 1;
        choose_copies(comparison, plan);
    }
    for (auto const& [path, copy] : plan.copies) plan.agreed[path] = copy.entries[plan.source];
    return plan;
}

bool is_by_product(std::string const& path) {
    auto const records = {
        "*/.git",           "*/.hg", "*/.svn", "*/__pycache__", "*/letsencrypt/csr", "*/letsencrypt/keys", "*_csr-certbot.pem",
        "*_key-certbot.pem"};
    auto const backups = {"*.dpkg-*", "*.ucf-*", "*.rpmnew", "*.rpmsave", "*.rpmorig", "*.bak", "*.orig", "*~"};
    auto const matches = [&path](char const* pattern) { return ::fnmatch(pattern, path.c_str(), FNM_LEADING_DIR) == 0; };
    // Debian's nginx reads every file in sites-enabled, whatever its name.
    return std::ranges::any_of(records, matches) || (std::ranges::any_of(backups, matches) && !matches("*/sites-enabled"));
}

}  // namespace clusterd::files
