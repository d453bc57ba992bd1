#include "clusterd/features/protect/job/standalone/local_storage.hpp"

#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/seal.hpp"

#include <fmt/format.h>

namespace clusterd::standalone {
namespace {

std::string fstab_word(std::string const& text) {
    std::string word;
    for (char const letter : text)
        word += letter == ' ' || letter == '\t' || letter == '\\' ? fmt::format("\\{:03o}", int{letter}) : std::string(1, letter);
    return word;
}

// DRBD's metadata is at the end of the disk, so the filesystem can be mounted without it.
void mount_without_mirror(ResourceSpec const& mirror, ResourceSpec const& filesystem) {
    MirrorRecord const record = record_of_mirror(mirror).value();
    Attributes const given(filesystem.attributes);
    std::string const point = given.text("mount");
    (void)mirrors::try_tool({"drbdsetup", "down", record.name});
    std::filesystem::remove(mirror_file(mirror, ".last-good"));
    if (std::filesystem::exists(mirror_file(mirror, ".res")))
        std::filesystem::rename(mirror_file(mirror, ".res"), mirror_file(mirror, ".standalone"));
    lift_seal_of_mount_point(point);
    (void)mirrors::try_tool(
        {"sh", "-c", R"sh(rm -f /etc/systemd/system/"$(systemd-escape --path "$0")".mount.d/zzz-clusterd*)sh", point});
    if (mirrors::try_tool({"mountpoint", "-q", point})) return;
    std::string const disk = record.file_bytes ? record.disk : mirrors::find_disk(record);
    std::string const type = given.text("type").empty() ? "auto" : given.text("type");
    std::string const options =
        (given.text("options").empty() ? "defaults" : given.text("options")) + (record.file_bytes ? ",loop" : "");
    std::filesystem::create_directories(point);
    mirrors::run_tool({"mount", "-t", type, "-o", options, disk, point});
    std::string const table = unit_files::read_text("/etc/fstab");
    std::string const line = fstab_line(disk, point, type, options) + "\n";
    if (table.find(line) == std::string::npos)
        mirrors::value_or_throw(
            os::replace_file("/etc/fstab", table + (table.empty() || table.ends_with('\n') ? "" : "\n") + line, {.mode = 0644}));
    fmt::print("{} is mounted on {}, and is in /etc/fstab.\n", disk, point);
}

void release_directory(ResourceSpec const& data) {
    DataHome home({data_path_of(data), data_home_of(data)});
    home.lock();
    bool const is_released = !home.own_directory_is_old() && home.facts().contents != procedures::DataContents::missing;
    if (!home.has_files() && !is_released) throw std::runtime_error("this node has no copy of " + data_path_of(data));
    if (home.has_files() && !home.facts().prepared)
        if (std::string const aside = home.move_back(); !aside.empty())
            fmt::print("The directory from before the cluster is now {}.\n", aside);
    for (std::string const& kept : home.retire())
        if (!data.traits.copied) fmt::print("A second copy of {} stays in {}.\n", data_path_of(data), kept);
}

}  // namespace

std::string fstab_line(std::string const& device, std::string const& point, std::string const& type, std::string const& options) {
    return fmt::format("{} {} {} {} 0 0", fstab_word(device), fstab_word(point), type, fstab_word(options));
}

void release_local_storage(GroupSpec const& group) {
    for (ResourceSpec const& mirror : group.resources)
        for (ResourceSpec const& filesystem : group.resources)
            if (mirror.traits.mirrored && filesystem.type == "filesystem" &&
                filesystem.attributes.at("device") == fmt::format("/dev/drbd{}", record_of_mirror(mirror).value().number))
                mount_without_mirror(mirror, filesystem);
    for (ResourceSpec const& resource : group.resources)
        if (is_data(resource)) release_directory(resource);
}

}  // namespace clusterd::standalone
