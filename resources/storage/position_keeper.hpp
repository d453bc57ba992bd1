// The filesystem driver's part in the positions: it compares and writes one after a mount, and writes one before an unmount.
#pragma once

#include "resources/common/patience.hpp"
#include "resources/storage/position_block.hpp"

namespace clusterd {

class PositionKeeper {
public:
    PositionKeeper(std::string resource, std::string device, std::string point)
        : resource_(std::move(resource)), device_(std::move(device)), point_(std::move(point)) {}

    // Returns why the filesystem must not be served, or nothing. A disk that does not answer in time proves nothing.
    std::string begin(Instant deadline) {
        auto const known = files_.known();
        if (!known) return {};
        auto found = advance(*known, known->is_binding, std::min(deadline, boot_now() + longest_comparison));
        if (found) found->is_binding = known->is_binding && found->went_back;
        files_.set_found(found);
        return found && found->is_binding ? objection_text() : "";
    }

    void end(Instant deadline) {
        if (auto const known = files_.known()) files_.set_found(advance(*known, true, std::min(deadline, boot_now() + last_write)));
    }

    // The refusal of begin() lasts until the operator accepts the disk, or the device leads to another one.
    std::string objection(Instant deadline) {
        auto const known = files_.known(), refused = files_.found();
        if (!known || !known->is_binding || known->is_waived || !refused || !refused->is_binding) return {};
        auto const now = patience_.run([device = device_, refused](auto const&) { return read_disk_position(device, *refused); },
                                       std::min(deadline, boot_now() + last_write), false);
        bool const has_changed = now && now->offset != 0 && (now->number != refused->number || now->uuid != refused->uuid);
        if (has_changed) files_.set_found({});
        return has_changed || refused->offset == 0 ? "" : objection_text();
    }

private:
    static constexpr Duration longest_comparison = std::chrono::seconds(20), last_write = std::chrono::seconds(2);

    static std::string run_directory() {
        char const* const given = std::getenv("CLUSTERD_RUN_DIR");
        return given != nullptr ? given : "/run/clusterd";
    }

    std::optional<DiskPosition> advance(DiskPosition const& known, bool refuses_older, Instant deadline) {
        auto const work = [device = device_, point = point_, known, refuses_older](auto const&) {
            return advance_disk_position(device, point, known, refuses_older);
        };
        return patience_.run(work, deadline, false);
    }

    std::string objection_text() const {
        return fmt::format(
            "{} is an older copy of the disk that {} was last written to. Let that name lead to the current disk, or give up the "
            "later writes: run 'clusterctl repair {} --accept-older'",
            device_, resource_, resource_);
    }

    std::string const resource_, device_, point_;
    PositionFiles const files_{run_directory(), resource_};
    Patience<DiskPosition> patience_{"position"};
};

}  // namespace clusterd
