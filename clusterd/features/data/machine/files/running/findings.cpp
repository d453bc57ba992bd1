#include "clusterd/features/data/machine/files/running/findings.hpp"

#include "clusterd/core/model/cause.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::files {
namespace {

Advice files_step(std::string const& verb, FileSet const& set, First first = First::nothing, std::string const& node = {}) {
    return ctl_step(join_words({"files", verb, set.files.name}), first, node);
}

Finding behind_finding(Exchange const& exchange, std::size_t source, Paths const& paths) {
    FilesSpec const& files = exchange.set().files;
    std::string const& target = exchange.nodes()[1 - source];
    return advised({Cause::files_behind, fmt::format("{} is behind and keeps its previous files: with the change of {}, {} there",
                                                     target, paths_in_words(files.path, paths), exchange.refusal(source).why)},
                   advice_from("'{}' shows the error. Remove its cause on {}, which then catches up. Or undo the change on {}: {}",
                               {files_step("diff", exchange.set()), target, exchange.nodes()[source],
                                files_step("revert", exchange.set(), First::choice, exchange.nodes()[source])}));
}

// A change on the standby may be the correction of a fault that has moved the group.
Advice with_way_to_use_it(Advice const& advice, Exchange const& exchange, Difference const& difference) {
    if (difference.why != Obstruction::not_by_owner) return advice;
    auto const push_from = [&exchange](std::size_t node) {
        return ctl_step(join_words({"files", "push", exchange.set().files.name, "--from", exchange.nodes()[node]}), First::choice);
    };
    return advice_from("{} To discard the change, run '{}'. To use it on both nodes: {}",
                       {advice, push_from(1 - difference.node), push_from(difference.node)});
}

Finding progress_finding(Exchange const& exchange, std::string const& reason, Paths const& paths) {
    FileSet const& set = exchange.set();
    Advice const advice = advice_from("It is not copied, and becomes a conflict unless both nodes get the same change. See '{}'.",
                                      {files_step("diff", set)});
    Difference const& first = exchange.plan().remaining.at(*paths.begin());
    bool const is_edit = first.entries[0].exists() && first.entries[1].exists();  // A new file is more likely part of a rollout.
    return advised(
        {Cause::files_pending, fmt::format("a change of {} may be in progress: {}", paths_in_words(set.files.path, paths), reason)},
        is_edit ? with_way_to_use_it(advice, exchange, first) : advice);
}

Finding conflict_finding(Exchange const& exchange, std::string const& reason, Paths const& paths) {
    FileSet const& set = exchange.set();
    Difference const& first = exchange.plan().remaining.at(*paths.begin());
    if (first.why == Obstruction::rejected)
        return rejection_finding(set, exchange.nodes()[first.node], paths, exchange.rejection(first.node));
    if (first.why == Obstruction::refused) return behind_finding(exchange, first.node, paths);
    if (set.group.empty() && first.why == Obstruction::never_equal)
        return {Cause::files_separate, fmt::format("each node has its own {}, so changes to it are not copied", set.files.path)};
    bool const is_gone = first.why == Obstruction::tree_gone;
    Finding finding{Cause::files_conflict, is_gone
                                               ? fmt::format("{}, so nothing of it is copied", reason)
                                               : fmt::format("{} {} between the nodes: {}", paths_in_words(set.files.path, paths),
                                                             paths.size() == 1 ? "differs" : "differ", reason)};
    Advice push =
        ctl_step(join_words({"files", "push", set.files.name, "--from", is_gone ? exchange.nodes()[1 - first.node] : "NODE"}),
                 First::choice);
    if (!is_gone) push.steps.clear();  // The user fills in the node.
    finding.advise(advice_from("See '{}'. Then keep one node's files: {}", {files_step("diff", set), push}));
    if (first.why == Obstruction::not_by_owner)
        finding.advise(with_way_to_use_it(advice_from("See '{}'.", {files_step("diff", set)}), exchange, first));
    if (first.why == Obstruction::packaged)
        return advised({Cause::files_pending, finding.message},
                       "Install the same package versions on both nodes; '" + ctl_step("compare") + "' lists them.");
    if (is_gone && exchange.view(first.node).state == TreeState::unmounted) finding.advise("Mount the filesystem again.");
    finding.definite = is_gone && !exchange.view(first.node).owner;
    if (finding.definite) finding.hinders = static_cast<NodeIndex>(first.node);
    if (!set.group.empty() && first.why == Obstruction::never_equal)
        finding.hinders = exchange.view(0).owner ? NodeIndex::b : NodeIndex::a;
    return finding;
}

}  // namespace

std::string reason_in_words(Exchange const& exchange, Difference const& difference) {
    std::string const& node = exchange.nodes()[difference.node];
    char const* const verb = !difference.entries[difference.node].exists()      ? "deleted"
                             : difference.entries[1 - difference.node].exists() ? "changed"
                                                                                : "added";
    switch (difference.why) {
        case Obstruction::not_by_owner:
            if (exchange.view(difference.node).owner) return fmt::format("{} on {}, and held back as a conflict", verb, node);
            return fmt::format("{} on {}, which is the standby", verb, node);
        case Obstruction::both_changed:
            return "changed on both nodes";
        case Obstruction::never_equal:
            return "there is no common version yet";
        case Obstruction::directory:
            return fmt::format("{} on {}, but the other node has changed that directory", verb, node);
        case Obstruction::tree_gone:
            return fmt::format("{} {} on {}", exchange.set().files.path, tree_state_in_words(exchange.view(difference.node).state),
                               node);
        case Obstruction::rejected:
            return fmt::format("{} on {}, and rejected by the validation", verb, node);
        case Obstruction::refused:
            return fmt::format("{} on {}, and rejected by the validation on {}", verb, node, exchange.nodes()[1 - difference.node]);
        case Obstruction::tied:
            return fmt::format("held back on {}, because another file of the same change has a conflict", node);
        case Obstruction::packaged:
            return "the nodes' packages have installed different versions";
        case Obstruction::next_turn:
            break;
    }
    return fmt::format("{} on {}", verb, node);
}

std::vector<Finding> findings_of(Exchange const& exchange, Paths const& in_progress) {
    if (exchange.exists_nowhere() && !exchange.set().group.empty())
        return {failure_finding(exchange.set(), "it exists on neither node")};
    auto const& remaining = exchange.plan().remaining;
    bool const is_urgent = exchange.set().group.empty() ||
                           std::ranges::any_of(remaining, [](auto const& each) { return each.second.why == Obstruction::tied; });
    std::map<std::pair<Obstruction, std::string>, Paths> lasting, recent;
    for (auto const& [path, difference] : remaining) {
        if (exchange.is_harmless(path, difference)) continue;
        bool const is_invalid = difference.why == Obstruction::rejected || difference.why == Obstruction::refused;
        auto& by_reason = in_progress.contains(path) && !is_urgent ? recent : lasting;
        by_reason[{difference.why, is_invalid ? "" : reason_in_words(exchange, difference)}].insert(path);
    }
    std::vector<Finding> findings;
    for (auto const& [reason, paths] : lasting) findings.push_back(conflict_finding(exchange, reason.second, paths));
    for (auto const& [reason, paths] : recent) findings.push_back(progress_finding(exchange, reason.second, paths));
    return findings;
}

Finding failure_finding(FileSet const& set, std::string const& error) {
    return {Cause::files_failing, fmt::format("{} is not being copied: {}", set.files.path, error)};
}

Finding long_path_finding(FileSet const& set, std::string const& node, std::string const& path) {
    std::string const top = joined(set.files.path, path.substr(0, path.find('/')));
    return {Cause::files_failing,
            fmt::format("an entry below {} on {} is not copied, because its path is longer than {} bytes", top, node, longest_path),
            "The other files are copied. Shorten that path, or add it to 'exclude'."};
}

Finding lag_finding(FileSet const& set, std::string const& cause) {
    return {Cause::files_pending, fmt::format("the copy of {} lags behind: {}", set.files.path, cause),
            "If a program writes a file constantly, add that file to 'exclude'."};
}

Finding rejection_finding(FileSet const& set, std::string const& node, Paths const& paths, Rejection const& rejection) {
    return advised({Cause::files_rejected, fmt::format("the change of {} on {} is not copied: {}",
                                                       paths_in_words(set.files.path, paths), node, rejection.why)},
                   advice_from("'{}' shows the error. Correct it, or undo the change on {}: {}",
                               {files_step("diff", set), node, files_step("revert", set, First::choice, node)}));
}

Finding outdated_finding(FileSet const& set, std::string const& node, std::string const& peer, std::string const& lacks) {
    return advised({Cause::files_outdated,
                    lacks.empty() ? fmt::format("{} took over {} without any changes that {} made to {} while the nodes were apart",
                                                node, set.group, peer, set.files.path)
                                  : fmt::format("{} took over {} without {}'s version of {}", node, set.group, peer, lacks)},
                   advice_from("When {} is back, run: {}", {peer, files_step("diff", set, First::cause_removed)}));
}

}  // namespace clusterd::files
