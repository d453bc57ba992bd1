#include "clusterd/features/data/model/volume_growth.hpp"

#include "clusterd/features/data/model/messages/mirrors.hpp"
#include "clusterd/features/data/model/volume_size.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>

namespace clusterd::procedures {
namespace {

// A command without a size takes at most half of what is left.
std::int64_t next_size_on(Machine& node, MirrorRecord const& record, std::int64_t sharers) {
    MirrorRoom const room = node.perform(MeasureMirrorRoom{record});
    std::int64_t const size = record.own_bytes();
    std::int64_t const by_command = next_volume_size(size, room.limit, 2, record.file_bytes.has_value());
    std::int64_t const next =
        sharers > 0 ? next_volume_size(size, room.ceiling, sharers, record.file_bytes.has_value()) : by_command;
    if (next > size) return next;
    if (by_command > size)
        throw Stop{exit_refused, fmt::format("refused: it has reached its ceiling, which leaves {} room to work", node.name)};
    throw Stop{exit_refused,
               fmt::format("refused: {} has no space left for {}. Free some there, or enlarge that disk", node.name, record.disk)};
}

}  // namespace

std::optional<StorageGrowth> growth_for_use(MachinePair& pair, StorageGrowth storage, int percent, std::int64_t sharers) {
    if (storage.mirror.empty() || storage.filesystem.mount.empty()) return std::nullopt;
    Machine& owner = pair.node(storage.owner);
    FilesystemSizes const sizes = owner.perform(MeasureFilesystem{storage.filesystem});
    auto const record = sizes.percent >= percent ? owner.perform(ReadMirror{storage.mirror}).record : std::nullopt;
    if (!record || !record->can_be_enlarged()) return std::nullopt;
    bool const was_interrupted = mirror_capacity(record->own_bytes()) - sizes.occupied >= unusable_end_bytes;
    storage.file_bytes = was_interrupted ? record->own_bytes() : INT64_MAX;
    for (Machine* const node : growing_nodes(pair, storage)) {
        if (was_interrupted)
            require_room_for(*node, *record, storage.file_bytes, exit_refused);
        else
            storage.file_bytes = std::min(storage.file_bytes, next_size_on(*node, *record, sharers));
    }
    storage.filesystem_bytes = storage.mirror_bytes = mirror_capacity(storage.file_bytes);
    return storage;
}

ProcedureSteps steps_for_smaller_half(MachinePair& pair, StorageGrowth const& storage) {
    if (storage.mirror.empty() || storage.is_alone) return {};
    MirrorReply const own = pair.node(storage.owner).perform(ReadMirror{storage.mirror});
    if (own.connected || !own.record || !own.record->can_be_enlarged()) return {};
    std::string const standby = pair.nodes[pair.nodes[0]->name == storage.owner ? 1 : 0]->name;
    MirrorReply const other = pair.node(standby).perform(ReadMirror{storage.mirror});
    if (!other.has_disk() || other.disk.bytes >= own.disk.bytes) return {};
    std::int64_t const bytes = own.record->own_bytes();
    return {{"enlarge the standby's half", fmt::format("Enlarge the half on {} to {}.", standby, disk_size_text(bytes)), "",
             [standby, bytes, record = *own.record](MachinePair& both) {
                 Machine& node = both.node(standby);
                 require_room_for(node, record, bytes, exit_failed);
                 node.perform(ReserveMirrorRoom{record.name, bytes}, ReserveMirrorRoom{record.name, 0});
                 node.perform(EnlargeMirrorFile{record.name, bytes});
                 node.perform(ResizeMirror{record.name, bytes, true});
                 for (auto const& each : both.nodes) each->perform(StartMirror{record.name, true});
             }}};
}

}  // namespace clusterd::procedures
