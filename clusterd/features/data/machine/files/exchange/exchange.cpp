#include "clusterd/features/data/machine/files/exchange/exchange.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::files {
namespace {

// Version 0.3.0 stored exclude="a, b" with the pattern "a,". Both nodes must keep reading it so, but "a" is not copied.
void drop_paths_excluded_with_commas(FilesSpec const& files, View& view) {
    FilesSpec meant;
    for (std::string const& pattern : files.exclude)
        if (pattern.ends_with(',')) meant.exclude.push_back(plain_path(pattern.substr(0, pattern.size() - 1)));
    if (!meant.exclude.empty()) std::erase_if(view.changes, [&meant](auto const& each) { return is_excluded(meant, each.first); });
}

bool is_conflict(Obstruction why) {
    return why == Obstruction::not_by_owner || why == Obstruction::both_changed || why == Obstruction::never_equal;
}

}  // namespace

Exchange::Exchange(FileSet set, NodeNames nodes, std::array<CallLine, 2> lines, Manifest const& common)
    : set_(std::move(set)), nodes_(std::move(nodes)), lines_(std::move(lines)), common_(common) {
    comparison_.is_secret = set_.group.empty();
}

template <class Call>
typename Call::Answer Exchange::ask(std::size_t node, Call const& call) const {
    try {
        return unpacked<typename Call::Answer>(lines_[node](request_of(call)));
    } catch (Interrupted const& error) {
        throw Interrupted(fmt::format("on {}, {}", nodes_[node], error.what()));
    } catch (Failure const& error) {
        throw Failure(fmt::format("on {}, {}", nodes_[node], error.what()));
    }
}

void Exchange::run(bool scan_first) {
    comparison_.push.reset();
    is_forced_ = false;
    for (int turn = 0; turn < 8; ++turn) {
        look(scan_first && turn == 0);
        plan_whole_changes();
        if (!plan_.copies.empty() && !source_is_valid()) continue;
        if (plan_.agreed.empty()) {
            recognise_packaged_files();
            return conclude(true);
        }
        try {
            carry_out("copied from " + nodes_[plan_.source]);
        } catch (Interrupted const&) {
            throw;
        } catch (Failure const&) {
            conclude(false);
            throw;
        }
    }
    throw Interrupted(set_.files.path + " keeps changing");
}

void Exchange::plan_push(PushOrder const& order, bool force) {
    look(true);
    if (!view(order.source).exists())
        throw Failure(fmt::format("{} is missing on {}; push from the other node", set_.files.path, nodes_[order.source]));
    for (std::size_t node = 0; node < 2 && !force; ++node) {
        TreeState const state = view(node).state;
        if (state == TreeState::unmounted || (state == TreeState::emptied && node == order.source))
            throw Failure(fmt::format("{} {} on {}; if that is intended, add --force", set_.files.path, tree_state_in_words(state),
                                      nodes_[node]));
    }
    is_forced_ = force;
    comparison_.push = order;
    plan_ = plan_copies(comparison_);
    if (force || plan_.copies.empty() || source_is_valid()) return;
    throw Failure(fmt::format("on {}, {}; correct the files, or add --force\n{}", nodes_[order.source], rejection(order.source).why,
                              rejection(order.source).output));
}

void Exchange::look(bool scan_first) {
    auto& views = comparison_.views;
    for (std::size_t node = 0; node < 2; ++node) views[node] = ask(node, LookCall{.scan_first = scan_first});
    linked_directories_[1] = ask(1, GreetCall{});
    linked_directories_[0] = ask(0, GreetCall{});
    // A node that has just returned may not know yet that it has lost the group.
    if (views[0].owner && views[1].owner && !comparison_.is_secret) throw Interrupted("the nodes disagree about the group's owner");
    for (std::size_t node = 0; node < 2; ++node) {
        if (views[0].common_id == views[1].common_id || views[node].proposed_id != views[1 - node].common_id) continue;
        ask(node, AdoptCall{views[node].proposed_id});
        views[node] = ask(node, LookCall{});
    }
    comparison_.common = views[0].common_id == views[1].common_id ? &common_ : nullptr;
    for (std::size_t node = 0; node < 2 && comparison_.common == nullptr; ++node)
        views[node] = ask(node, LookCall{.list_all = true});
    for (View& each : views) drop_paths_excluded_with_commas(set_.files, each);
}

// After a link such as `current` was switched, a copy would put the new release into the other node's old release.
void Exchange::check_links() const {
    auto const& real = linked_directories_;
    if (comparison_.is_secret || real[0].empty() || real[1].empty() || real[0] == real[1]) return;
    throw Failure(
        fmt::format("a symbolic link leads to {} on {}, but to {} on {}; switch the link on both nodes, or set 'path' to the "
                    "directory that contains the link and its targets",
                    real[0], nodes_[0], real[1], nodes_[1]));
}

bool Exchange::is_harmless(std::string const& path, Difference const& difference) const {
    return (is_conflict(difference.why) || difference.why == Obstruction::directory) && !is_by_product(set_.files.path) &&
           is_by_product(joined(set_.files.path, path));
}

void Exchange::plan_whole_changes() {
    comparison_.tied.clear();
    for (;;) {
        plan_ = plan_copies(comparison_);
        TiesCall call;
        for (auto const& [path, difference] : plan_.remaining) {
            // A deleted directory stays for the sake of the target's own files, and the change is complete without it.
            bool const only_stays = difference.why == Obstruction::directory && !difference.entries[plan_.source].exists();
            bool const is_offered = view(plan_.source).offered.contains(path) && view(plan_.source).changes.contains(path);
            if (is_offered && !only_stays && !is_harmless(path, difference)) call.held.insert(path);
        }
        if (call.held.empty() || plan_.copies.empty() || comparison_.is_secret) return;
        for (auto const& [path, copy] : plan_.copies) call.ready.insert(path);
        std::size_t const known = comparison_.tied.size();
        comparison_.tied.merge(ask(plan_.source, call));
        if (comparison_.tied.size() == known) return;
    }
}

void Exchange::recognise_packaged_files() {
    PackagedCall call;
    for (auto const& [path, each] : plan_.remaining)
        if (is_conflict(each.why) && !is_harmless(path, each) && each.entries[0].content != each.entries[1].content)
            call.paths.insert(path);
    if (call.paths.empty()) return;
    std::size_t const owner = view(0).owner ? 0 : 1;
    Paths const on_standby = ask(1 - owner, call), on_owner = ask(owner, PackagedCall{on_standby});
    for (std::string const& path : call.paths) {
        Difference& difference = plan_.remaining.at(path);
        // In a set that has not changed since its start, the owner's file may have been deleted on purpose.
        bool const is_added = difference.why == Obstruction::not_by_owner && difference.node != owner &&
                              !difference.entries[owner].exists() && view(1 - owner).version > 1;
        if (on_standby.contains(path) && (is_added || on_owner.contains(path))) difference.why = Obstruction::packaged;
    }
}

bool Exchange::source_is_valid() {
    std::size_t const source = plan_.source;
    bool const deletes =
        std::ranges::any_of(plan_.copies, [source](auto const& copy) { return !copy.second.entries[source].exists(); });
    rejections_[source] = ask(source, ValidateCall{view(source).version, deletes});
    comparison_.rejected[source] = !rejections_[source].why.empty();
    return !comparison_.rejected[source];
}

bool Exchange::carry_out(std::string const& origin) {
    std::size_t const source = plan_.source, target = 1 - source;
    if (!plan_.copies.empty() && !is_forced_) check_links();
    transfer();
    bool const from_nothing = comparison_.common == nullptr;
    CommitCall commit{{view(target).common_id, from_nothing, plan_.agreed}, {}, view(target).state, view(source).parents, origin};
    for (auto const& [path, copy] : plan_.copies) commit.replaced[path] = copy.entries[target];
    Hash const proposed = ask(source, ProposeCall{{view(source).common_id, from_nothing, plan_.agreed}});
    if (Rejection refusal = ask(target, SubmitCall{std::move(commit), is_forced_}); !refusal.why.empty()) {
        refusals_[source] = std::move(refusal);
        comparison_.refused[source] = true;
        return false;
    }
    ask(source, AdoptCall{proposed});
    return true;
}

void Exchange::transfer() const {
    std::size_t const source = plan_.source, target = 1 - source;
    std::map<Hash, std::uint64_t> sizes;
    LackCall wanted;
    std::uint64_t total = 0;
    for (auto const& [path, copy] : plan_.copies) {
        Entry const& entry = copy.entries[source];
        if (!entry.is_file()) continue;
        sizes[entry.content] = entry.size;
        wanted.contents.insert(entry.content);
        total += std::min(entry.size, most_bytes_of_lone_file + 1);
    }
    check_size(sizes.size(), total);
    // If the source fails during a long transfer, the target must know that it takes over with old files.
    if (total > bytes_in_a_call) conclude(false);
    ReadCall batch;
    std::uint64_t bytes = 0;
    auto const send = [&] {
        if (!batch.pieces.empty()) ask(target, StoreCall{ask(source, std::exchange(batch, {}))});
        bytes = 0;
    };
    for (Hash const& lacking : ask(target, wanted)) {
        for (Piece piece{.content = lacking}; !piece.last; piece.offset += piece.size) {
            piece.size = std::min<std::uint64_t>(bytes_in_a_call, sizes[lacking] - piece.offset);
            piece.last = piece.offset + piece.size == sizes[lacking];
            batch.pieces.push_back(piece);
            bytes += piece.size + sizeof piece;
            if (bytes >= bytes_in_a_call) send();
        }
    }
    send();
}

void Exchange::conclude(bool is_final) const {
    for (std::size_t node = 0; node < 2; ++node) {
        Paths lacks;
        for (auto const* differences : {&plan_.remaining, &plan_.copies})
            for (auto const& [path, difference] : *differences)
                if ((view(1 - node).changes.contains(path) && !is_harmless(path, difference)) ||
                    view(node).state != TreeState::whole)
                    lacks.insert(path);
        ask(node, ConcludeCall{is_final, is_final && plan_.remaining.empty(), paths_in_words(set_.files.path, lacks)});
    }
}

std::string Exchange::content(std::size_t node, Entry const& entry) const {
    auto const pieces = ask(node, ReadCall{{Piece{.content = entry.content, .size = entry.size}}});
    return pieces.empty() ? std::string() : pieces.front().bytes;
}

std::string paths_in_words(std::string const& root, Paths const& paths) {
    std::string text;
    std::size_t named = 0;
    for (std::string const& path : paths) {
        if (named == 3) return fmt::format("{} and {} more", text, paths.size() - named);
        text += (named++ == 0 ? "" : ", ") + joined(root, path);
    }
    return text;
}

std::string changes_in_words(std::string const& root, Changes const& changes) {
    Paths written, deleted;
    for (auto const& [path, entry] : changes) (entry.exists() ? written : deleted).insert(path);
    std::string text = paths_in_words(root, written);
    if (!deleted.empty()) text += (text.empty() ? "the deletion of " : ", and the deletion of ") + paths_in_words(root, deleted);
    return text;
}

char const* tree_state_in_words(TreeState state) {
    if (state == TreeState::emptied) return "is empty";
    return state == TreeState::unmounted ? "has lost a mounted filesystem" : "is missing";
}

}  // namespace clusterd::files
