// The position by which the nodes tell a shared disk from an older copy of it. See docs/internals/storage-faults.md.
//
// Header-only, because the worker does not link the drivers.
#pragma once

#include "clusterd/platform/os/unit_files.hpp"
#include "resources/storage/mount_policy.hpp"

#include <fmt/format.h>

#include <optional>
#include <sstream>

namespace clusterd {

struct DiskPosition {
    static constexpr std::size_t longest_line = 1024;

    std::string uuid = "-";     // Positions of different filesystems are not compared.
    std::int64_t number = 0;    // It is 0 if there is no position.
    std::int64_t offset = 0;    // Of its block on the device, or 0 if it cannot be read there.
    bool is_binding = false;    // A disk with a lower position is not served.
    bool is_waived = false;     // The operator accepts whichever disk is mounted next.
    bool went_back = false;     // The disk had a lower position than the known one.
    std::string obstacle = {};  // Why there is no position.

    bool operator==(DiskPosition const&) const = default;

    std::string line() const {
        return fmt::format("{} {} {} {:d} {:d} {:d} {}", uuid, number, offset, is_binding, is_waived, went_back, obstacle);
    }

    static std::optional<DiskPosition> parse(std::string const& line) {
        constexpr std::int64_t highest = INT64_MAX / 2;
        DiskPosition read;
        std::istringstream in(line.substr(0, longest_line));
        in >> read.uuid >> read.number >> read.offset >> read.is_binding >> read.is_waived >> read.went_back;
        if (!in || read.number < 0 || read.number > highest || read.offset < 0) return std::nullopt;
        std::getline(in >> std::ws, read.obstacle);
        return read;
    }
};

// The worker and the driver exchange positions through the run directory, so that a start asks nobody.
class PositionFiles {
public:
    PositionFiles(std::string const& run_dir, std::string const& resource) : folder_(MountPolicy::directory(run_dir) / resource) {}

    // The highest flushed position that the worker has heard of. Without one, the filesystem gets no positions.
    std::optional<DiskPosition> known() const { return DiskPosition::parse(unit_files::read_text(folder_ / "known-position")); }
    void set_known(std::optional<DiskPosition> const& position) const { set("known-position", position); }

    // What the driver has found or written at its last start or stop.
    std::optional<DiskPosition> found() const { return DiskPosition::parse(unit_files::read_text(folder_ / "position")); }
    void set_found(std::optional<DiskPosition> const& position) const { set("position", position); }

private:
    void set(char const* name, std::optional<DiskPosition> const& position) const {
        if (std::error_code error; !position || !unit_files::replace_text(folder_ / name, position->line() + "\n"))
            std::filesystem::remove(folder_ / name, error);
    }

    std::filesystem::path folder_;
};

}  // namespace clusterd
