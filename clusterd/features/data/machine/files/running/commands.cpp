#include "clusterd/features/data/machine/files/running/commands.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/machine/files/running/findings.hpp"
#include "clusterd/features/data/machine/files/running/programs.hpp"
#include "clusterd/wire/rfc3339.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::files {
namespace {

constexpr std::size_t most_shown_differences = 200;
constexpr std::size_t most_diff_bytes = 256U << 10U;

std::string entry_in_words(Entry const& entry) {
    if (!entry.exists()) return "does not exist";
    if (entry.kind == EntryKind::link) return fmt::format("link to {}, {}:{}", entry.target, entry.user, entry.group);
    std::string text =
        fmt::format("{}, {}:{}, mode {:04o}", entry.is_file() ? "file" : "directory", entry.user, entry.group, entry.mode);
    for (auto const& [name, value] : entry.attributes) text += fmt::format(", {} (hash {:.8})", name, hex_text(hash_of(value)));
    return text;
}

char const* effect_in_words(Entry const& before, Entry const& after) {
    if (!after.exists()) return "is deleted";
    return before.exists() ? "is replaced" : "is created";
}

// Side 0 is what would be replaced, and side 1 is its replacement.
struct DifferenceList {
    SetReport& report;
    std::array<std::string, 2> labels;
    std::function<std::string(std::size_t side, Entry const& entry)> read;
    std::size_t bytes = 0;

    void add(std::string const& path, std::string reason, std::array<Entry, 2> const& entries) {
        report.state = SetState::different;
        if (report.differences.size() == most_shown_differences) {
            ++report.omitted;
            return;
        }
        std::string text;
        if (entry_in_words(entries[0]) != entry_in_words(entries[1]))
            text = fmt::format("{}: {}\n{}: {}\n", labels[0], entry_in_words(entries[0]), labels[1], entry_in_words(entries[1]));
        if (entries[0].content != entries[1].content) text += content_diff(entries);
        bytes += text.size();
        report.differences.push_back({joined(report.path, path), std::move(reason), std::move(text)});
    }

    // Keys and passwords must not end up in a terminal's scrollback or in the log of an automated setup.
    std::string content_diff(std::array<Entry, 2> const& entries) const {
        if (bytes > most_diff_bytes || std::max(entries[0].size, entries[1].size) > bytes_in_a_call)
            return fmt::format("The contents differ ({} and {} bytes).\n", entries[0].size, entries[1].size);
        std::array<std::string, 2> contents;
        for (std::size_t side = 0; side < 2; ++side) {
            if (entries[side].is_file()) contents[side] = read(side, entries[side]);
            if (report.group.empty() || contents[side].find("PRIVATE KEY-----") != std::string::npos)
                return "The contents differ. Secret files and private keys are not shown.\n";
        }
        return unified_diff(labels, contents);
    }
};

DifferenceList list_towards(Exchange const& exchange, std::size_t source, SetReport& report) {
    return {report,
            {exchange.nodes()[1 - source], exchange.nodes()[source]},
            [&exchange, source](std::size_t side, Entry const& entry) {
                return exchange.content(side == 1 ? source : 1 - source, entry);
            }};
}

bool is_confirmed(JobRequest const& request, SetReport& report, Changes const& replaced, Changes const& written) {
    report.token = hex_text(hash_of(packed(replaced) + packed(written)));
    if (request.order.confirm && *request.order.confirm != report.token)
        throw Failure("the files have changed since they were shown, so nothing was done; run the command again");
    return request.order.confirm.has_value();
}

PushOrder push_order(Exchange const& exchange, Order const& order) {
    PushOrder push{.source = order.from == exchange.nodes()[0] ? 0U : 1U};
    std::string const& root = exchange.set().files.path;
    for (std::string const& given : order.paths.value_or(std::vector<std::string>())) {
        std::string const path = plain_path(given.starts_with('/') ? given : joined(root, given));
        if (!covers(exchange.set().files, path)) throw Failure(fmt::format("{} is outside {}, or is excluded", path, root));
        push.paths.emplace(trim(std::string_view(path).substr(root.size()), "/"));
    }
    return push;
}

std::string other_way_back(Ledger const& ledger, SetReport const& report) {
    if (!ledger.lacks.empty()) return fmt::format(". To undo the other node's change of {}, run this command there", ledger.lacks);
    if (!ledger.owner) return ". To undo a change that both nodes have, run this command on the group's owner";
    if (ledger.versions.size() < 2) return {};
    return fmt::format(". To undo the last change on both nodes, run: clusterctl files revert {} {}", report.name,
                       ledger.version() - 1);
}

}  // namespace

void report_differences(Exchange const& finished, SetReport& report) {
    if (finished.exists_nowhere()) throw Failure(report.path + " exists on neither node");
    std::size_t const owner = finished.view(0).owner ? 0 : 1;
    report.state = SetState::equal;
    DifferenceList list = list_towards(finished, owner, report);
    for (auto const& [path, difference] : finished.plan().remaining)
        list.add(path,
                 reason_in_words(finished, difference) +
                     (finished.is_harmless(path, difference) ? " (a tool's record or backup, which blocks nothing)" : ""),
                 {difference.entries[1 - owner], difference.entries[owner]});
    for (std::size_t node = 0; node < 2; ++node)
        if (Rejection const& rejection = finished.rejection(node); !rejection.why.empty())
            report.message = fmt::format("on {}, {}\n{}", finished.nodes()[node], rejection.why, rejection.output);
    for (std::size_t node = 0; node < 2; ++node)
        if (Rejection const& refusal = finished.refusal(node); !refusal.why.empty())
            report.message =
                fmt::format("with the new files on {}, {}\n{}", finished.nodes()[1 - node], refusal.why, refusal.output);
}

void report_versions(Ledger const& ledger, SetReport& report) {
    report.state = SetState::done;
    for (Version const& version : ledger.versions) {
        Paths changed;
        for (auto const& [path, entry] : version.undo) changed.insert(path);
        report.versions.push_back({static_cast<std::int64_t>(version.number), rfc3339(version.wall_ms), version.origin,
                                   paths_in_words(report.path, changed)});
    }
}

void push_set(Exchange& exchange, JobRequest const& request, SetReport& report) {
    PushOrder const order = push_order(exchange, request.order);
    std::string const &source = exchange.nodes()[order.source], &target = exchange.nodes()[1 - order.source];
    exchange.plan_push(order, request.order.force.value_or(false));
    Changes replaced, written;
    for (auto const& [path, copy] : exchange.plan().copies) {
        replaced[path] = copy.entries[1 - order.source];
        written[path] = copy.entries[order.source];
    }
    report.state = SetState::equal;
    if (written.empty() && !exchange.plan().remaining.empty())
        throw Failure("these paths do not differ; 'clusterctl files diff' lists those that do");
    if (written.empty()) return;
    if (!is_confirmed(request, report, replaced, written)) {
        DifferenceList list = list_towards(exchange, order.source, report);
        for (auto const& [path, entry] : written)
            list.add(path, fmt::format("{} on {}", effect_in_words(replaced[path], entry), target), {replaced[path], entry});
        return;
    }
    std::uint64_t const kept = exchange.view(1 - order.source).version;
    if (!exchange.carry_out(fmt::format("pushed from {} by {}", source, request.user)))
        throw Failure(fmt::format("{} keeps its files, because with the new ones {}; remove the cause there, or add --force\n{}",
                                  target, exchange.refusal(order.source).why, exchange.refusal(order.source).output));
    exchange.run(false);
    for (auto const& [path, entry] : written)
        if (exchange.plan().remaining.contains(path))
            throw Failure(fmt::format("{} still differs; on {}, it may contain excluded or special files",
                                      joined(report.path, path), target));
    report.state = SetState::done;
    report.message = fmt::format("copied from {} to {}", source, target);
    if (kept != 0) report.message += fmt::format(", which keeps its previous files as version {}", kept);
}

void revert_set(Replica& replica, JobRequest const& request, SetReport& report) {
    auto const version = static_cast<std::uint64_t>(request.order.version.value_or(0));
    std::string const goal = version == 0 ? "the last common version" : fmt::format("version {}", version);
    replica.refresh();
    Changes const written = replica.way_back(version);
    Changes replaced;
    for (auto const& [path, entry] : written) replaced[path] = entry_at(replica.ledger().current, path);
    if (written.empty()) {
        report.state = SetState::done;
        report.message = fmt::format("this node has no change since {}; 'clusterctl files log' lists other versions", goal);
        if (version == 0) report.message += other_way_back(replica.ledger(), report);
    } else if (is_confirmed(request, report, replaced, written)) {
        report.message = fmt::format("reverted to {}; the previous files are kept as version {}", goal, replica.ledger().version());
        replica.revert(written, fmt::format("reverted to {} by {}", goal, request.user));
        report.state = SetState::done;
    } else {
        DifferenceList list{report, {"now", goal}, [&replica](std::size_t, Entry const& entry) {
                                return replica.archive().read(entry.content, 0, entry.size);
                            }};
        for (auto const& [path, entry] : written)
            list.add(path, fmt::format("{} on this node", effect_in_words(replaced[path], entry)), {replaced[path], entry});
    }
}

}  // namespace clusterd::files
