// See mirror_job.hpp.
#include "clusterd/programs/agent/mirrors/mirror_job.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/run_child.hpp"
#include "clusterd/programs/agent/mirrors/backing_disk.hpp"
#include "clusterd/programs/agent/mirrors/drbd_file.hpp"
#include "clusterd/programs/agent/mirrors/preconditions.hpp"
#include "config/text/values.hpp"
#include "resources/common/inspection_tools.hpp"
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

constexpr char const* drbd_directory = "/etc/drbd.d/";

template <class Value>
Value value_or_throw(Result<Value> result) {
    if (!result) throw std::runtime_error(result.error());
    return std::move(*result);
}

Result<std::string> try_tool(std::vector<std::string> const& argv) {
    std::vector<std::string> const environment{"PATH=/usr/local/sbin:/usr/sbin:/usr/bin:/sbin:/bin"};
    auto const done = os::run_child({.argv = argv, .program = find_program(argv[0]), .environment = environment},
                                    {.timeout = std::chrono::minutes(8), .max_output = largest_inspected_text});
    if (!done) return Error{fmt::format("cannot run {}: {}", argv[0], done.error())};
    if (done->success()) return done->output;
    // drbdadm repeats a failed command line, and the message may appear in status.
    std::string output = done->output;
    for (std::size_t secret = 0; (secret = output.find("--shared-secret")) != std::string::npos;)
        output.erase(secret, output.find_first_of("'\n", secret) - secret);
    return Error{fmt::format("'{}' exited with status {}. {}", fmt::join(argv, " "), done->status.code,
                             fmt::join(split_lines(trim(output).substr(0, 600)), " "))};
}

void run_tool(std::vector<std::string> const& argv) {
    value_or_throw(try_tool(argv));
}

void load_drbd() {
    if (find_program("drbdadm").empty()) throw std::runtime_error("drbdadm is missing. Install the package drbd-utils");
    if (!std::filesystem::exists("/proc/drbd") && !try_tool({"modprobe", "drbd"}))
        throw std::runtime_error(
            "the kernel module drbd cannot be loaded. Install the package that has it, until 'modprobe drbd' works");
}

DrbdMachine this_machine() {
    utsname names{};
    ::uname(&names);
    std::string const clusterctl = find_program("clusterctl");
    return {names.nodename, clusterctl.empty() ? "/usr/bin/clusterctl" : clusterctl,
            !read_inspected_file("/proc/drbd").value_or("").starts_with("version: 8")};
}

std::int64_t number_in_file(std::string const& path) {
    auto const number = parse_integer(trim(read_inspected_file(path).value_or("")));
    return number ? *number : 0;
}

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
                start(request_.reconnect);
                break;
            case MirrorStep::remove:
                remove();
                break;
        }
        return {};
    }

private:
    MirrorState state() const {
        auto const events = try_tool({"drbdsetup", "events2", "--now", name_});
        return events ? read_mirror_state(*events) : MirrorState{};
    }

    static bool has_disk(MirrorState const& state) { return !state.disk.empty() && state.disk != "Diskless"; }
    bool is_stored() const { return stored_ && stored_->id == request_.record.id; }

    MirrorReply look() const {
        load_drbd();
        MirrorState const now = state();
        MirrorReply reply{.record = stored_, .disk_state = now.disk, .connected = now.connection == "Connected"};
        if (stored_) {
            reply.disk.bytes = 512 * number_in_file(fmt::format("/sys/block/drbd{}/size", stored_->number));
            reply.disk.sector_bytes = number_in_file(fmt::format("/sys/block/drbd{}/queue/logical_block_size", stored_->number));
        }
        if (auto const dump = try_tool({"drbdadm", "dump", "all"})) note_used_by_drbd(*dump, reply);
        for (auto const& file : std::filesystem::directory_iterator(drbd_directory)) reply.used_names.push_back(file.path().stem());
        return reply;
    }

    MirrorDisk examine() const {
        load_drbd();
        if (!is_stored() && (stored_ || std::filesystem::exists(drbd_path_)))
            throw std::runtime_error(drbd_path_ + " belongs to another mirror of the same name");
        check_disk_is_spare(request_.record.disk, request_.surroundings);
        return examine_disk(request_.record.disk);
    }

    MirrorDisk inspect() const {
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
        value_or_throw(os::replace_file(record_path_, mirror_json(record) + "\n"));
        stored_ = record;
        write_drbd_file();
        run_tool({"drbdadm", "dump", name_});  // An error in any of DRBD's files should appear before the disk is touched.
        if (!record.mount.empty()) std::filesystem::create_directories(record.mount);
        point_link_at(record.disk);
        if (request_.overwrite == MirrorOverwrite::everything) erase_and_format();
        if (request_.overwrite != MirrorOverwrite::nothing) create_metadata();
        start(true);
    }

    // The filesystem is made below DRBD. Until the cluster knows the mirror, a lost connection would suspend DRBD's writes for
    // good.
    void erase_and_format() const {
        std::string const& disk = stored_->disk;
        run_tool({"wipefs", "--all", "--force", disk});
        overwrite_disk(disk, MirrorOverwrite::everything);
        (void)try_tool({"blockdev", "--rereadpt", disk});  // It fails for a device that cannot have partitions.
        std::int64_t const bytes = request_.filesystem_bytes;
        if (request_.filesystem == "ext4")
            run_tool({"mkfs.ext4", "-q", "-b", "4096", "-E", "nodiscard", disk, std::to_string(bytes / 4096)});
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
    bool write_drbd_file() const {
        std::string const text = drbd_file_text(*stored_, request_.surroundings, this_machine());
        if (read_inspected_file(drbd_path_) == text) return false;
        value_or_throw(os::replace_file(drbd_path_, text));
        return true;
    }

    // The metadata decides. It differs if the mirror came to DRBD 9 after a renumbering. The record keeps the ID for a new disk.
    void adopt_node_id_of_disk() {
        auto const id = this_machine().version_9 && std::filesystem::exists(link_) ? node_id_on_disk(link_) : std::nullopt;
        if (!id || *id == own_node_id(*stored_)) return;
        stored_->node_id = id;
        value_or_throw(os::replace_file(record_path_, mirror_json(*stored_) + "\n"));
    }

    void start(bool reconnect) {
        if (!stored_) return;
        load_drbd();
        MirrorState const now = state();
        if (has_disk(now)) adopt_node_id_of_disk();
        bool const changed = write_drbd_file();
        if (now.there && std::filesystem::is_symlink(link_) && !changed && !reconnect) return;
        if (!has_disk(now)) {
            std::filesystem::remove(link_);
            point_link_at(find_disk(*stored_));
            adopt_node_id_of_disk();
            write_drbd_file();
        }
        run_with_retries({"drbdadm", "adjust", name_});
        // Without its address, DRBD gives up connecting and reports no error.
        check_can_listen(link_in_use(*stored_, request_.surroundings).own, 0);
    }

    void make_source() const {
        MirrorState const now = state();
        if (!is_stored() || now.connection != "Connected" || now.disk != "Inconsistent" || now.peer_disk != "Inconsistent")
            throw std::runtime_error("a source can be chosen only while two new disks are connected. See 'drbdadm status'");
        run_tool({"drbdadm", "primary", "--force", name_});
        run_with_retries({"drbdadm", "secondary", name_});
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

    void remove() const {
        if (!is_stored()) return;
        if (state().there) run_with_retries({"drbdsetup", "down", name_});
        if (auto const disk = disk_to_free()) overwrite_disk(*disk, request_.overwrite);
        std::filesystem::remove(link_);
        std::filesystem::remove(drbd_path_);
        std::filesystem::remove(record_path_);
        value_or_throw(os::sync_directory_of(record_path_));
    }

    MirrorRequest const& request_;
    std::string const name_;
    std::string const record_path_;
    std::string const drbd_path_;
    std::filesystem::path const link_;
    std::optional<MirrorRecord> stored_;
};

}  // namespace
}  // namespace clusterd::mirrors

void clusterd::run_mirror_job(JobChannel& channel) {
    ::umask(022);
    MirrorReply reply;
    try {
        MirrorRequest const request = mirrors::value_or_throw(parse_mirror_request(channel.receive()));
        reply = mirrors::Half(request).perform();
    } catch (std::runtime_error const& error) {
        reply.error = error.what();
    }
    channel.send(mirror_json(reply));
}
