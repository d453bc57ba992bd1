#include "clusterd/features/data/job/mirrors/metadata_format.hpp"

#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <fmt/format.h>

namespace clusterd::mirrors {
namespace {

using machine::DrbdFormat;

// drbdmeta's own lock is for a device number. The duty runs one step at a time instead.
std::string run_drbdmeta(DrbdFormat format, std::string const& disk, std::vector<std::string> const& words) {
    std::vector<std::string> argv{"drbdmeta", "--force", "-", format == DrbdFormat::v09 ? "v09" : "v08", disk, "internal"};
    argv.insert(argv.end(), words.begin(), words.end());
    return value_or_throw(try_tool(argv));
}

std::string drbdsetup_endpoint(std::string const& address, std::uint16_t port) {
    return fmt::format("{}:{}", address.find(':') == std::string::npos ? "ipv4:" + address : "ipv6:[" + address + "]", port);
}

}  // namespace

void require_readable_metadata(std::string const& disk) {
    auto const format = machine::drbd_format_on(disk);
    if (!format || machine::loaded_drbd_reads(*format)) return;
    throw NeedsConversion(fmt::format("its metadata is that of DRBD {}, which the loaded DRBD {} cannot read",
                                      *format == DrbdFormat::v09 ? "9" : "8.4", *format == DrbdFormat::v09 ? "8.4" : "9"));
}

// A resource that is created without a node ID accepts the old metadata, and takes its ID from its first path. That moves the
// bitmap to the peer's slot, so the disk must be attached before, and into a new resource each time.
void attach_old_metadata(MirrorRecord const& record, MirrorLink const& link) {
    std::string const disk = disk_link(record.name), number = std::to_string(record.number);
    if (!machine::runs_drbd_9() || machine::drbd_format_on(disk) != DrbdFormat::v08) return;
    MirrorState const state = state_of_mirror(record.name);
    if (state.primary) throw std::runtime_error("its disk can be attached again only after the group has left this node");
    if (state.there) run_tool({"drbdsetup", "down", record.name});
    std::string const peer = std::to_string(1 - own_node_id(record));
    run_drbdmeta(DrbdFormat::v08, disk, {"apply-al"});
    try {
        run_tool({"drbdsetup", "new-resource", record.name});
        run_tool({"drbdsetup", "new-minor", record.name, number, "0"});
        run_tool({"drbdsetup", "attach", number, disk, disk, "internal"});
        run_tool({"drbdsetup", "new-peer", record.name, peer, "--_name=the-other-node", "--fencing=resource-and-stonith"});
        run_tool({"drbdsetup", "new-path", record.name, peer, drbdsetup_endpoint(link.own, record.port),
                  drbdsetup_endpoint(link.peer, record.port)});
    } catch (std::runtime_error const&) {
        (void)try_tool({"drbdsetup", "down", record.name});  // drbdadm cannot adjust a resource that has no node ID.
        throw;
    }
}

// drbdmeta forgets from which generation the bitmap counts. A half that is ahead would then be "unrelated" to its peer.
void convert_metadata(std::string const& disk, MirrorRecord const& record) {
    auto const format = machine::drbd_format_on(disk);
    if (!format) throw std::runtime_error(record.disk + " lacks the mirror's metadata");
    std::string const peer = fmt::format("--node-id={}", 1 - own_node_id(record));
    bool const is_old = format == DrbdFormat::v08;
    run_drbdmeta(*format, disk, {"apply-al"});  // It fails unless the metadata is valid. Otherwise, create-md would replace it.
    std::string const printed =
        run_drbdmeta(*format, disk, is_old ? std::vector<std::string>{"get-gi"} : std::vector<std::string>{peer, "get-gi"});
    std::vector<std::string> const fields = machine::words_between(printed, ":\n");
    if (fields.size() < (is_old ? 11U : 16U) || fields[1].size() != 16)
        throw std::runtime_error("drbdmeta has printed unknown generation identifiers: " + printed);
    std::string const& bitmap_generation = fields[1];
    std::string const& needs_full_copy = fields[is_old ? 8 : 14];
    // An empty field keeps its value. The peer does not count as outdated, so DRBD asks the cluster before a promotion.
    if (is_old) {
        run_drbdmeta(DrbdFormat::v09, disk, {"create-md", "1"});
        // drbdadm would reset a slot that has no flags. These say that the peer has a disk and must be fenced.
        run_drbdmeta(DrbdFormat::v09, disk,
                     {peer, "set-gi", fmt::format(":{}:::::::::::0:1:{}:1", bitmap_generation, needs_full_copy)});
    } else {
        run_drbdmeta(DrbdFormat::v08, disk, {"create-md"});
        run_drbdmeta(DrbdFormat::v08, disk, {"set-gi", fmt::format(":{}:::::::{}:0", bitmap_generation, needs_full_copy)});
    }
}

}  // namespace clusterd::mirrors
