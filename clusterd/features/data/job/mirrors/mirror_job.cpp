#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "clusterd/features/data/job/mirrors/backing_disk.hpp"
#include "clusterd/features/data/job/mirrors/backing_file.hpp"
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/job/mirrors/half_growth.hpp"
#include "clusterd/features/data/job/mirrors/logical_volume.hpp"
#include "clusterd/features/data/job/mirrors/metadata_format.hpp"
#include "clusterd/features/data/job/mirrors/position_job.hpp"
#include "clusterd/features/data/job/mirrors/preconditions.hpp"
#include "clusterd/features/data/job/mirrors/settings_refresh.hpp"
#include "clusterd/features/data/job/mirrors/storage_tools.hpp"
#include "clusterd/features/data/job/mirrors/verification.hpp"
#include "clusterd/platform/machine/drbd_module.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/text/values.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/drbd_commands.hpp"
#include "resources/storage/last_good_settings.hpp"
#include "resources/storage/mirror_words.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <sys/stat.h>
#include <sys/utsname.h>
#include <filesystem>
#include <stdexcept>
#include <thread>

namespace clusterd::mirrors {
namespace {

// A plan is made before the tools are installed. Without them, nothing can be said about a device that exists.
void load_drbd(bool is_for_plan = false) {
    if (!std::filesystem::exists("/proc/drbd"))
        if (auto const loaded = try_tool({"modprobe", "drbd"}); !loaded)
            throw std::runtime_error(machine::why_drbd_does_not_load(loaded.error()));
    if (find_program("drbdadm").empty() && (!is_for_plan || machine::has_drbd_devices()))
        throw std::runtime_error("drbdadm is missing. Install the package " + machine::drbd_tools_package());
}

std::vector<std::string> missing_mirror_packages() {
    std::vector<std::string> packages;
    if (find_program("drbdadm").empty()) packages.push_back(machine::drbd_tools_package());
    if (find_program("mkfs.ext4").empty()) packages.emplace_back("e2fsprogs");
    return packages;
}

void load_loop() {
    if (!std::filesystem::exists("/dev/loop-control")) (void)try_tool({"modprobe", "loop"});
}

std::string shutdown_unit(std::string const& mirror) {
    return "clusterd-mirror-" + mirror + ".service";
}

// While DRBD holds the loop device, a shutdown cannot unmount the filesystem that holds the file. After an orderly disconnection,
// the primary would not have this copy marked as outdated. The command fails if the unit exists already.
void stop_mirror_at_shutdown(MirrorRecord const& record) {
    if (!systemctl::is_available()) return;
    std::vector<std::string> disconnect = drbdadm_command(record.name, {"disconnect", "--force"});
    disconnect.front() = find_program("drbdadm");
    (void)try_tool({"systemd-run", "--no-block", "--collect", "--unit", shutdown_unit(record.name), "--description",
                    "The file of the mirror " + record.name, "--remain-after-exit", "--property=Before=clusterd.service",
                    "--property=After=network.target drbd-graceful-disconnect.service drbd-graceful-down.service",
                    "--property=IgnoreOnIsolate=yes", "--property=RequiresMountsFor=" + record.disk,
                    fmt::format("--property=ExecStop=-{}", fmt::join(disconnect, " ")),
                    fmt::format("--property=ExecStop=-{} down {}", find_program("drbdsetup"), record.name), "true"});
}

DrbdMachine this_machine() {
    utsname names{};
    ::uname(&names);
    std::string const clusterctl = find_program("clusterctl");
    return {names.nodename, clusterctl.empty() ? "/usr/bin/clusterctl" : clusterctl, !machine::runs_drbd_8(),
            read_inspected_file(std::string(drbd_directory) + "global_common.conf").value_or("")};
}

std::int64_t number_in_file(std::string const& path) {
    auto const number = parse_integer(trim(read_inspected_file(path).value_or("")));
    return number ? *number : 0;
}

struct WentBackwards : std::runtime_error {
    using std::runtime_error::runtime_error;
};

// This node's half of one mirror.
class Half {
public:
    explicit Half(MirrorRequest const& request)
        : request_(request),
          name_(request.record.name),
          record_path_(drbd_directory + name_ + ".json"),
          drbd_path_(drbd_directory + name_ + ".res"),
          link_(disk_link(name_)) {
        if (!std::filesystem::exists(record_path_)) return;
        auto const record = parse_mirror_record(value_or_throw(os::read_file(record_path_, longest_mirror_message)));
        if (!record)
            throw std::runtime_error(fmt::format("{}: {}. Delete that file and {}", record_path_, record.error(), drbd_path_));
        stored_ = *record;
    }

    MirrorReply perform() {
        switch (request_.step) {
            case MirrorStep::look:
                return look();
            case MirrorStep::inspect:
                return {.disk = inspect()};
            case MirrorStep::prepare:
                prepare();
                break;
            case MirrorStep::make_source:
                make_source();
                break;
            case MirrorStep::start:
                if (request_.recheck) return recheck();
                start(request_.reconnect);
                return {.record = stored_, .verification = follow_verification(name_, !stored_)};
            case MirrorStep::remove:
                remove();
                break;
            case MirrorStep::inspect_room:
                request_.record.file_bytes ? void(check_room()) : require_blank_disk();
                break;
            case MirrorStep::measure_room:
                return {.room = room_of_half(request_.record)};
            case MirrorStep::convert:
                return convert();
            case MirrorStep::reserve:
                reserve();
                break;
            case MirrorStep::enlarge:
                enlarge_half(stored_.value_or(MirrorRecord{}), request_.file_bytes.value_or(0));
                break;
            case MirrorStep::resize:
                resize_mirror(request_, stored_);
                break;
            case MirrorStep::expect_verification:
                expect_verification(name_, !stored_);
                return {.verification = MirrorVerification{}};
            case MirrorStep::verify:
                begin_verification(name_);
                break;
            case MirrorStep::follow_verification:
                return {.verification = follow_verification(name_, !stored_)};
        }
        return {};
    }

private:
    MirrorState state() const { return state_of_mirror(name_); }
    static bool has_disk(MirrorState const& state) { return !state.disk.empty() && state.disk != "Diskless"; }
    bool is_stored() const { return stored_ && stored_->id == request_.record.id; }
    bool is_group_volume() const { return stored_->mount.starts_with(mirror_mounts_directory); }
    bool has_file() const { return stored_ && stored_->file_bytes && std::filesystem::exists(stored_->disk); }
    std::int64_t file_size() const { return static_cast<std::int64_t>(std::filesystem::file_size(stored_->disk)); }
    void store_record() const { value_or_throw(os::replace_file(record_path_, mirror_json(*stored_) + "\n")); }

    // The path by which programs reach the record's disk, while DRBD does not have it.
    std::string device_of(MirrorRecord const& record) {
        if (!record.file_bytes) return record.disk;
        load_loop();
        if (!attached_) attached_.emplace(record.disk, record.sector_bytes.value_or(file_sector_bytes));
        return attached_->device();
    }

    MirrorReply look() const {
        load_drbd(!stored_);
        MirrorState const now = state();
        MirrorReply reply{.record = stored_, .disk_state = now.disk, .connected = now.connection == "Connected"};
        if (stored_) {
            reply.disk.bytes = bytes_of_drbd_device(*stored_);
            reply.disk.sector_bytes = number_in_file(fmt::format("/sys/block/drbd{}/queue/logical_block_size", stored_->number));
        }
        if (auto const dump = try_tool({"drbdadm", "-d", "dump", "all"})) note_used_by_drbd(*dump, reply);
        std::error_code absent;
        for (std::string_view const folder : {std::string_view(drbd_directory), mirror_files_directory})
            for (auto const& file : std::filesystem::directory_iterator(folder, absent))
                reply.used_names.push_back(file.path().stem());
        reply.missing_packages = missing_mirror_packages();
        if (has_file()) reply.record->file_bytes = file_size();
        if (stored_ && stored_->has_own_volume())
            reply.record->volume_bytes = std::max(*stored_->volume_bytes, bytes_of_device(stored_->disk));
        reply.has_file = has_file();
        return reply;
    }

    // Returns the smallest sector size.
    std::int64_t check_room() const {
        load_loop();
        check_chosen_directory(request_.record.disk);
        return check_place_of_file(request_.record.disk, request_.record.file_bytes.value_or(0));
    }

    void require_blank_disk() {
        if (MirrorDisk const disk = examine(); !disk.contents.empty())
            throw std::runtime_error(fmt::format("{} holds {}, and only an empty disk is formatted. Choose another place",
                                                 request_.record.disk, disk.contents.front()));
    }

    // A file that will be erased is created anew, so it counts with the wanted size.
    MirrorDisk examine_file() {
        MirrorRecord const& record = request_.record;
        MirrorDisk disk{.sector_bytes = file_sector_bytes};
        if (std::filesystem::exists(record.disk) && std::filesystem::file_size(record.disk) >= smallest_disk) {
            if (has_file()) trim_file_to_metadata();
            disk = examine_disk(device_of(record));
        }
        if (disk.mirror_id != record.id)
            disk.sector_bytes = std::max(check_room(), record.sector_bytes.value_or(file_sector_bytes));
        disk.bytes = *record.file_bytes;
        return disk;
    }

    MirrorDisk examine() {
        load_drbd(request_.step != MirrorStep::prepare);
        if (!is_stored() && (stored_ || std::filesystem::exists(drbd_path_)))
            throw std::runtime_error(drbd_path_ + " belongs to another mirror of the same name");
        if (request_.record.file_bytes) return examine_file();
        if (lacks_logical_volume(request_.record)) return plan_logical_volume(request_.record, request_.surroundings);
        check_disk_is_spare(request_.record.disk, request_.surroundings);
        return examine_disk(request_.record.disk);
    }

    MirrorDisk inspect() {
        MirrorDisk disk = examine();
        if (!request_.filesystem.empty() && find_program("mkfs." + request_.filesystem).empty())
            throw std::runtime_error(fmt::format("mkfs.{} is missing. Install the package {}", request_.filesystem,
                                                 request_.filesystem == "xfs" ? "xfsprogs" : "e2fsprogs"));
        if (stored_) return disk;
        if (!request_.record.mount.empty()) check_mount_point(request_.record.mount);
        MirrorLink const link = link_in_use(request_.record, request_.surroundings);
        check_can_listen(link.own, request_.record.port);
        check_peer_port(link.peer, request_.record.port);
        return disk;
    }

    void prepare() {
        MirrorRecord const& record = request_.record;
        MirrorDisk const disk = examine();
        if (disk.fingerprint != request_.fingerprint)
            throw std::runtime_error(record.disk +
                                     " has changed since it was checked. A mirror needs two separate disks: check that this is not "
                                     "one disk that both nodes share");
        if (has_disk(state())) throw std::runtime_error("the mirror already has a disk on this node");
        if (request_.overwrite == MirrorOverwrite::metadata &&
            (disk.filesystem_bytes <= 0 || disk.filesystem_bytes > mirror_capacity(disk.bytes)))
            throw std::runtime_error(record.disk + " has no room for DRBD's metadata behind its filesystem");
        std::filesystem::remove(link_);
        stored_ = record;
        if (has_file() && request_.overwrite == MirrorOverwrite::nothing) stored_->file_bytes = file_size();
        store_record();
        write_drbd_file();
        run_tool({"drbdadm", "-d", "dump", name_});  // An error in any of DRBD's files should appear before the disk is touched.
        if (!record.mount.empty()) std::filesystem::create_directories(record.mount);
        if (is_group_volume()) std::filesystem::permissions(mirror_mounts_directory, std::filesystem::perms::owner_all);
        if (request_.overwrite == MirrorOverwrite::everything) record.file_bytes ? create_file() : erase_and_format();
        point_link_at(device_of(record));
        if (request_.overwrite != MirrorOverwrite::nothing) create_metadata();
        start(true);
    }

    void create_file() {
        attached_.reset();
        create_backing_file(stored_->disk, *stored_->file_bytes);
    }

    // The filesystem is made below DRBD. Until the cluster knows the mirror, a lost connection would suspend DRBD's writes for
    // good.
    void erase_and_format() const {
        std::string const& disk = stored_->disk;
        if (lacks_logical_volume(*stored_)) create_logical_volume(*stored_);
        run_tool({"wipefs", "--all", "--force", disk});
        overwrite_disk(disk, MirrorOverwrite::everything);
        (void)try_tool({"blockdev", "--rereadpt", disk});  // It fails for a device that cannot have partitions.
        std::int64_t const bytes = request_.filesystem_bytes;
        std::vector<std::string> ext4{"mkfs.ext4", "-q", "-b", "4096", "-E", "nodiscard", disk, std::to_string(bytes / 4096)};
        if (is_group_volume()) ext4.insert(ext4.begin() + 1, {"-i", "8192", "-m", "0"});
        if (request_.filesystem == "ext4") run_tool(ext4);
        if (request_.filesystem == "xfs") run_tool({"mkfs.xfs", "-q", "-K", "-d", fmt::format("size={}", bytes), disk});
    }

    // New metadata marks the disk as Inconsistent, so DRBD only ever copies to it.
    void create_metadata() const {
        bool const version_9 = this_machine().version_9;
        auto const drbdmeta = [&](char const* command, std::string const& argument) {
            std::vector<std::string> argv{"drbdmeta", "--force", std::to_string(stored_->number), version_9 ? "v09" : "v08", link_,
                                          "internal", command};
            if (!argument.empty()) argv.push_back(argument);
            run_tool(argv);
        };
        drbdmeta("create-md", version_9 ? "1" : "");
        drbdmeta("write-dev-uuid", stored_->id);
    }

    void point_link_at(std::string const& disk) const {
        std::filesystem::create_directories(link_.parent_path());
        std::filesystem::remove(link_);
        std::filesystem::create_symlink(disk, link_);
    }

    // Returns whether the file has changed.
    bool write_drbd_file(bool with_fencing = true) const {
        std::string const text = drbd_file_text(*stored_, request_.surroundings, this_machine(), with_fencing);
        bool const has_changed = read_inspected_file(drbd_path_) != text;
        if (has_changed) value_or_throw(os::replace_file(drbd_path_, text));
        refresh_settings(name_, Refresh::awaited);
        return has_changed;
    }

    // The metadata decides. It differs if the mirror came to DRBD 9 after a renumbering. The record keeps the ID for a new disk.
    void adopt_node_id_of_disk() {
        auto const id = this_machine().version_9 && std::filesystem::exists(link_) ? node_id_on_disk(link_) : std::nullopt;
        if (!id || *id == own_node_id(*stored_)) return;
        stored_->node_id = id;
        store_record();
    }

    // DRBD looks for its metadata at the end of the disk. Returns whether the file has the mirror's metadata.
    bool trim_file_to_metadata() {
        std::string const device = device_of(*stored_);
        auto const end = end_of_metadata(device, *stored_);
        if (end && *end < file_size()) resize_backing_file(stored_->disk, device, *end);
        return end.has_value();
    }

    std::string attach_file() {
        if (!trim_file_to_metadata()) throw std::runtime_error(stored_->disk + " lacks the mirror's metadata");
        stop_mirror_at_shutdown(*stored_);
        return device_of(*stored_);
    }

    bool lacks_position(std::string const& disk) const {
        MirrorPosition const required = request_.required.value_or(MirrorPosition{});
        return required.offset != 0 && position_number_on(disk, required.offset) < required.number;
    }

    // DRBD's generations change only when it loses its peer, so it would take a restored disk for current.
    std::string find_current_disk() {
        if (stored_->has_own_volume()) trim_volume_to_metadata(*stored_);
        std::string disk = stored_->file_bytes ? attach_file() : find_disk(*stored_);
        if (lacks_position(disk)) throw WentBackwards(why_not_current());
        return disk;
    }

    std::string why_not_current() const {
        if (request_.required == unreachable_position(request_.required->number))
            return stored_->disk + " may have data that exists nowhere else, because the other node went on from a backup";
        return stored_->disk + " is older than it was, as after a restore from a backup";
    }

    // A primary cannot give up the only disk that it has.
    MirrorReply recheck() const {
        if (!stored_ || !lacks_position(link_)) return {};
        MirrorState const now = state();
        if (!has_disk(now)) return {};
        if (now.primary && !now.mirrored()) return {.disk_state = now.disk, .went_backwards = true};
        run_with_retries(drbdadm_command(name_, {"detach"}));
        std::filesystem::remove(link_);
        return {.error = why_not_current(), .went_backwards = true};
    }

    void start(bool reconnect) {
        if (!stored_) return;
        load_drbd();
        MirrorState const now = state();
        // DRBD would refuse to give up the checksum, so new settings wait. The duty tries again.
        if (now.verifying && read_inspected_file(drbd_path_) != drbd_file_text(*stored_, request_.surroundings, this_machine()))
            throw std::runtime_error("it runs, but gets its new settings only after the current verification");
        if (now.verifying) return;
        if (has_disk(now)) adopt_node_id_of_disk();
        bool const changed = write_drbd_file();
        if (now.there && std::filesystem::is_symlink(link_) && !changed && !reconnect) return;
        if (!has_disk(now)) {
            std::filesystem::remove(link_);
            std::string const disk = find_current_disk();
            require_readable_metadata(disk);
            point_link_at(disk);
            adopt_node_id_of_disk();
            write_drbd_file();
            attach_old_metadata(*stored_, link_in_use(*stored_, request_.surroundings));
        }
        // Without its address, DRBD gives up connecting and reports no error. The keeper connects it later.
        run_with_retries(drbdadm_command(name_, {"adjust"}));
    }

    MirrorReply convert() {
        if (!stored_) throw std::runtime_error("clusterd has made no mirror named " + name_ + " on this node");
        load_drbd();
        if (has_disk(state())) return {};
        std::string const disk = find_current_disk();
        if (auto const format = machine::drbd_format_on(disk); format && machine::loaded_drbd_reads(*format)) return {};
        convert_metadata(disk, *stored_);
        return {.needs_conversion = true};
    }

    void make_source() const {
        MirrorState const now = state();
        if (!is_stored() || now.connection != "Connected" || now.disk != "Inconsistent" || now.peer_disk != "Inconsistent")
            throw std::runtime_error("a source can be chosen only while two new disks are connected. See 'drbdadm status'");
        if (stored_->file_bytes) return format_both_files();
        run_tool({"drbdadm", "primary", "--force", name_});
        run_with_retries({"drbdadm", "secondary", name_});
    }

    void set_fencing(bool with_fencing) const {
        write_drbd_file(with_fencing);
        run_with_retries(drbdadm_command(name_, {"adjust"}));
    }

    // Two new files hold only zeros, so they are equal without a synchronisation, and the filesystem need not zero anything.
    // The cluster does not know the mirror yet, so with fencing, a lost connection would suspend the writes for good.
    void format_both_files() const {
        run_tool({"drbdadm", "new-current-uuid", "--clear-bitmap", name_ + "/0"});
        set_fencing(false);
        run_with_retries({"drbdadm", "primary", name_});
        auto const made =
            try_tool({"mkfs.ext4", "-q", "-b", "4096", "-i", "8192", "-m", "0", "-E",
                      "nodiscard,lazy_itable_init=1,lazy_journal_init=1", fmt::format("/dev/drbd{}", stored_->number)});
        run_with_retries({"drbdadm", "secondary", name_});
        set_fencing(true);
        value_or_throw(made);
        if (!state().mirrored()) throw std::runtime_error("DRBD lost its connection while the filesystem was created. See 'dmesg'");
    }

    void reserve() {
        if (stored_ && request_.file_bytes) reserve_for_half(*stored_, *request_.file_bytes);
        if (!stored_ || !stored_->file_bytes) return;
        if (!request_.file_bytes && has_disk(state())) fill_holes(stored_->disk);
        if (!has_file()) return;
        if (!request_.file_bytes &&
            read_inspected_file(sysfs_of(link_) / "loop/backing_file").value_or("").ends_with("(deleted)\n"))
            throw std::runtime_error(stored_->disk + " was replaced, and the file that DRBD still uses ends with the next reboot");
        if (file_size() > *stored_->file_bytes && has_disk(state())) {
            stored_->file_bytes = end_of_metadata(link_, *stored_).value_or(*stored_->file_bytes);
            store_record();
        }
    }

    // udev opens a device for a moment after each change, and drbdadm gives its helpers only 5 s on a busy machine.
    static void run_with_retries(std::vector<std::string> const& argv) {
        for (int attempt = 0; attempt < 10; ++attempt) {
            if (try_tool(argv)) return;
            std::this_thread::sleep_for(std::chrono::milliseconds(500));
        }
        run_tool(argv);
    }

    // The link does not survive a boot.
    std::optional<std::string> disk_to_free() const {
        try {
            return std::filesystem::exists(link_) ? link_.string() : find_disk(*stored_);
        } catch (std::runtime_error const&) {
            return std::nullopt;
        }
    }

    void free_file() {
        if (systemctl::is_available()) systemctl::run({"stop", shutdown_unit(name_)}, tool_timeout);
        if (request_.overwrite == MirrorOverwrite::everything) delete_backing_file(stored_->disk);
        if (request_.overwrite == MirrorOverwrite::metadata && has_file()) overwrite_disk(device_of(*stored_), request_.overwrite);
        std::error_code not_empty;
        std::filesystem::remove(stored_->mount, not_empty);
    }

    void remove() {
        if (!is_stored()) return;
        if (state().there) run_with_retries({"drbdsetup", "down", name_});
        if (stored_->file_bytes)
            free_file();
        else if (auto const disk = disk_to_free())
            overwrite_disk(*disk, request_.overwrite);
        if (stored_->volume_bytes && request_.overwrite == MirrorOverwrite::everything) remove_logical_volume(*stored_);
        std::filesystem::remove(link_);
        std::filesystem::remove(verification_note(name_));
        std::filesystem::remove(drbd_path_);
        std::filesystem::remove(last_good_settings_path(name_));
        std::filesystem::remove(record_path_);
        value_or_throw(os::sync_directory_of(record_path_));
    }

    MirrorRequest const& request_;
    std::string const name_;
    std::string const record_path_;
    std::string const drbd_path_;
    std::filesystem::path const link_;
    std::optional<MirrorRecord> stored_;
    std::optional<AttachedFile> attached_;
};

}  // namespace
}  // namespace clusterd::mirrors

void clusterd::run_mirror_job(JobChannel& channel) {
    ::umask(022);
    MirrorReply reply;
    try {
        MirrorRequest const request = mirrors::value_or_throw(parse_mirror_request(channel.receive()));
        reply = mirrors::Half(request).perform();
    } catch (mirrors::WentBackwards const& error) {
        reply = {.error = error.what(), .went_backwards = true};
    } catch (mirrors::NeedsConversion const& error) {
        reply = {.error = error.what(), .needs_conversion = true};
    } catch (std::runtime_error const& error) {
        reply.error = error.what();
    }
    channel.send(mirror_json(reply));
}
