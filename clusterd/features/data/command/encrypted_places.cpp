#include "clusterd/features/data/command/encrypted_places.hpp"

#include "clusterd/core/model/mirrors.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "config/attributes.hpp"
#include "config/profiles/layouts.hpp"
#include "config/resource_types/data.hpp"
#include "config/resource_types/data_layout.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <ranges>

namespace clusterd::tool {
namespace {

using procedures::FindEncryption;
using procedures::Texts;

// Each node keeps the versions of a <files> there.
constexpr char versions_of_files[] = "/var/lib/clusterd/files";

bool has_files_at(Spec const& spec, std::string const& path) {
    return std::ranges::any_of(
        spec.groups, [&path](GroupSpec const& group) { return std::ranges::contains(group.files, path, &FilesSpec::path); });
}

// A node that does not answer cannot show that its disks are encrypted.
void add_plain_places(TerminalPair const& pair, procedures::Machine& node, Texts const& places, Texts& plain) {
    std::string answers(places.size(), FindEncryption::plain);
    if (!places.empty()) pair.attempt([&] { answers = node.perform(FindEncryption{places}); });
    for (auto const& [place, answer] : std::views::zip(places, answers))
        if (answer == FindEncryption::plain) plain.push_back(place + " on " + node.name);
}

}  // namespace

DataPassage passage_of_data(Spec const& spec, std::string const& path, std::string const& storage, std::string const& place) {
    Found const filesystem = find_by_name(spec, storage);
    if (storage == copy_storage || filesystem.resource == nullptr || filesystem.resource->type != "filesystem") {
        std::string const folder = storage == copy_storage ? std::string(data_copies_directory)
                                   : place.empty()         ? std::string(data_directory) + "/mirrors"
                                                           : place;
        return {path, {folder}, {folder}, true};
    }
    Attributes const given(filesystem.resource->attributes);
    bool const has_second_half = rests_on_mirror(*filesystem.group, *filesystem.resource);
    return {path, {given.text("mount")}, has_second_half ? Texts{given.text("device")} : Texts(), true};
}

DataPassages new_passages(Spec const& present, Spec const& planned, GroupSpec const& group) {
    DataPassages passages;
    for (FilesSpec const& files : group.files)
        if (!has_files_at(present, files.path))
            passages.push_back({files.path, {versions_of_files}, {files.path, versions_of_files}});
    for (ResourceSpec const& each : group.resources) {
        if (find_by_name(present, each.name).resource != nullptr) continue;
        Attributes const given(each.attributes);
        // A filesystem that is new too is not mounted yet, and tells nothing.
        if (is_data(each) && (each.traits.copied || find_by_name(present, given.text("storage")).resource != nullptr))
            passages.push_back(passage_of_data(planned, data_path_of(each), given.text("storage"), ""));
        std::string const cluster = each.type == "postgres" ? given.text("cluster") : "";
        std::string const data = cluster.empty() ? given.text("data") : layouts::DebianCluster::named(cluster).usual_data();
        if (each.traits.replicated && data.starts_with('/')) passages.push_back({data, {}, {data}});
    }
    return passages;
}

void require_encrypted_places(TerminalPair const& pair, std::string const& first, DataPassages const& passages) {
    if (pair.options.allows_unencrypted || passages.empty()) return;
    procedures::Machine& home = pair.node(first);
    procedures::Machine& peer = *pair.nodes[pair.nodes[0].get() == &home ? 1 : 0];
    std::string sources;
    pair.attempt([&] {
        sources = home.perform(FindEncryption{passages | std::views::transform(&DataPassage::from) | std::ranges::to<Texts>()});
    });
    for (auto const& [passage, source] : std::views::zip(passages, sources)) {
        if (source != FindEncryption::encrypted) continue;
        Texts plain;
        add_plain_places(pair, home, passage.on_first, plain);
        add_plain_places(pair, peer, passage.on_second, plain);
        if (plain.empty()) continue;
        throw Stop{
            exit_refused,
            fmt::format("{} is on an encrypted disk on {}, but would be stored unencrypted in {}. {} an encrypted disk there. "
                        "To accept the plain copy, add --allow-unencrypted",
                        passage.from, home.name, listed(plain),
                        passage.can_choose_storage
                            ? "Add '--storage mirror:PLACE' with a directory, volume group or disk that is encrypted on both "
                              "nodes, or put"
                            : "Put")};
    }
}

void require_encrypted_places(TerminalPair const& pair, std::string const& first, Spec const& present, Spec const& planned) {
    for (GroupSpec const& group : planned.groups) {
        DataPassages const passages = new_passages(present, planned, group);
        std::string owner = first;
        if (!passages.empty() && find_group(present, group.name) != nullptr) {
            Status const status = pair.nodes[0]->status();
            auto const running = std::ranges::find(status.groups, group.name, &GroupStatus::name);
            if (running != status.groups.end() && running->owner) owner = status.nodes[at(*running->owner)].name;
        }
        require_encrypted_places(pair, owner, passages);
    }
}

void require_encrypted_places(Options const& options, Spec const& present, Spec const& planned) {
    auto const is_unchanged = [&](GroupSpec const& group) { return new_passages(present, planned, group).empty(); };
    if (std::ranges::all_of(planned.groups, is_unchanged)) return;
    DaemonPair const pair(options, true, Journals::in_memory);
    require_encrypted_places(pair, pair.nodes[0]->name, present, planned);
}

}  // namespace clusterd::tool
