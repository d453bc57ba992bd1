// The actions on a quorum disk, and on a pair's data in a witness or in etcd.
#include <algorithm>
#include <filesystem>

#include "clusterd/adapters/quorum/admin.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/wire/actions/setup/daemon.hpp"

namespace clusterd::procedures {

namespace {

// The disk was empty before, and the nodes have written behind its header since. The header goes last, for a repetition.
void erase_quorum_disk(std::string const& path, DiskHeader const& header) {
    auto const disk = value_or_stop(open_disk(path, DiskAccess::read_write));
    constexpr std::uint64_t step = 1U << 20U;
    std::uint64_t const end = header.geometry.scratch(NodeIndex::b) + disk_block;
    for (std::uint64_t offset = disk_block; offset < end; offset += step)
        value_or_stop(disk->write(offset, BlockBuffer(static_cast<std::size_t>(std::min(step, end - offset)))));
    value_or_stop(disk->write(0, BlockBuffer(disk_block)));
}

void erase_vote(EraseVote const& action) {
    auto const view = quorum_show(action.vote.path, nullptr, action.vote.access);
    if (!view || hex_text(view->header.uuid) != action.uuid) return;
    if (!is_witness(action.vote.path) && !action.remove_file) return erase_quorum_disk(action.vote.path, view->header);
    quorum_undo(action.vote.path, {.header = view->header, .created = action.remove_file, .access = action.vote.access});
}

std::string init_vote(Performer& performer, InitVote const& action) {
    std::string const& path = action.vote.path;
    bool const creates_file = !is_witness(path) && !std::filesystem::exists(path);
    auto const note = [&](DiskHeader const& header) {
        performer.note(EraseVote{action.vote, hex_text(header.uuid), creates_file});
    };
    auto const made = quorum_init({.path = path,
                                   .cluster = action.cluster,
                                   .force = action.overwrite ? path : "",
                                   .access = action.vote.access,
                                   .before_writing = note});
    if (!made) throw Stop{was_refused(made.failure()) ? exit_refused : exit_failed, made.error()};
    return hex_text(made->header.uuid);
}

}  // namespace

void offer_vote_actions(Performer& performer) {
    performer.offer<InitVote>([&performer](auto const& action) { return init_vote(performer, action); });
    performer.offer<EraseVote>([&performer](auto const& action) {
        if (auto const failure = failure_from([&] { erase_vote(action); })) performer.leave(failure->message);
    });
    performer.offer<ReadVote>([](ReadVote const& action) {
        return hex_text(value_or_stop(quorum_show(action.vote.path, nullptr, action.vote.access)).header.uuid);
    });
}

}  // namespace clusterd::procedures
