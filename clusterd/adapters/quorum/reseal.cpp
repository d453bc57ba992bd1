// DiskSession's part in a change of the cluster's key: opens with either key, and seals anew what this node wrote.
//
// That isn't a write of the protocol's: slot and areas hold afterwards what they held before, so it makes no difference to the other node, nor
// to this one after a crash, whether it arrives, arrives late or never does. What is there is read just before, on the same thread as all else.
#include "clusterd/adapters/quorum/session.hpp"

namespace clusterd {

Result<Slot> DiskSession::opened_slot(std::string_view bytes, NodeIndex node) const {
    return with_either(keys_, [&](Key const& key) { return decode_slot(bytes, header_.binding(), node, &key); });
}

Result<AreaHeader> DiskSession::opened_area(std::string_view head, AreaKind kind, NodeIndex node) const {
    return with_either(keys_, [&](Key const& key) { return decode_area_header(head, size_of(kind), header_.binding(), node, &key); });
}

Result<Done> DiskSession::reseal(int part) {
    if (auto const opened = open(); !opened) return opened;
    auto const front = read_front();
    if (!front) return Error{front.error()};
    if (auto const allowed = may_write_at_all(); !allowed) return allowed;
    if (part == 0) {
        if (front->own == Slot{}) return Done{};
        return write_and_prove(header_.geometry.slot(settings_.self), encode_slot(front->own, header_.binding(), settings_.self, keys_.key));
    }
    auto const kind = part <= 2 ? AreaKind::decision : AreaKind::config;
    std::uint64_t const offset = offset_of(settings_.self, kind, static_cast<std::uint8_t>(part % 2));
    BlockBuffer block(disk_block);
    if (auto const got = file_->read(offset, block); !got) return about(got.error());
    std::string_view const head = block.view().substr(0, area_header_bytes);
    // Empty, or a torn one that no slot names: the next decision is written over it.
    auto const opened = opened_area(head, kind, settings_.self);
    if (!opened) return Done{};
    return write_and_prove(offset, area_sealed_again(*opened, header_.binding(), settings_.self, keys_.key) + std::string(block.view().substr(area_header_bytes)));
}

}  // namespace clusterd
