#include "resources/common/readiness.hpp"

#include "clusterd/core/model/time.hpp"
#include "config/types.hpp"
#include "config/values.hpp"
#include "config/words.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "resources/storage/disk_identity.hpp"
#include "resources/driver.hpp"
#include "resources/common/inspection_tools.hpp"
#include "resources/storage/mirror_words.hpp"
#include "resources/storage/missing_device.hpp"
#include "resources/common/readiness_parts.hpp"
#include "resources/storage/reservation_device.hpp"
#include "clusterd/platform/os/secret_file.hpp"
#include "clusterd/platform/os/systemd_manager.hpp"
#include "resources/commands/unit_problems.hpp"

#include <fmt/format.h>

#include <linux/fs.h>
#include <net/if.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>

namespace clusterd {
namespace {

constexpr auto systemd_patience = std::chrono::seconds(5);

std::string of(std::map<std::string, std::string> const& attributes, std::string const& name) {
    auto const it = attributes.find(name);
    return it == attributes.end() ? std::string() : it->second;
}

class Look {
public:
    Look(ResourceSpec const& r, InspectionRequest const& request) : r_(r), request_(request) {}

    Inspection all(DriverContext const* context) {
        if (TypeInfo const* const type = find_type(r_.type)) attributes(*type, r_.attributes, "");
        for (auto const& check : r_.health)
            if (TypeInfo const* const agent = find_agent(check.type)) attributes(*agent, check.attributes, "check " + check.type + ": ");
        if (r_.type == "service") unit(of(r_.attributes, "unit"));
        if (r_.type == "ocf") inspect_ocf_agent(r_, request_, found_);
        if (r_.type == "filesystem") filesystem();
        if (r_.type == "disk") disk();
        if (r_.type == "mirror") mirror(of(r_.attributes, "drbd"));
        if (r_.type == "file-share") share();
        if (r_.type == "network-name") needs_program("nsupdate", "the package bind9-dnsutils");
        if (r_.type == "print-queue") inspect_print_server(r_, request_, found_);
        if (r_.type == "process" || r_.type == "service" || r_.type == "ocf" || r_.type == "script") inspect_ports(r_, request_, found_);
        if (r_.type == "ip-address") address_family();
        if (context && found_.lacks.empty() && (r_.type == "ip-address" || r_.type == "route")) obstacle(*context);
        for (auto const& name : request_.users) add_user_setting(name, found_);
        for (auto const& name : request_.groups) add_group_setting(name, found_);
        return std::move(found_);
    }

    // The resource runs here, so nothing is tried that could disturb it.
    Inspection settings() {
        if (std::string const user = of(r_.attributes, "user"); !user.empty()) add_user_setting(user, found_);
        if (r_.type == "filesystem") inspect_filesystem(r_, request_, found_);
        if (r_.type == "file-share") share();
        if (r_.type == "service")
            if (auto manager = SystemdManager::connect(boot_now() + systemd_patience)) {
                (*manager)->deadline(boot_now() + systemd_patience);
                unit_account(**manager, of(r_.attributes, "unit"));
            }
        return {.settings = std::move(found_.settings)};
    }

private:
    void lack(std::string what, std::string todo) { found_.lacks.push_back({std::move(what), std::move(todo)}); }
    void remark(std::string what, std::string todo) { found_.remarks.push_back({std::move(what), std::move(todo)}); }
    bool comes_with_it(std::string const& path) const { return comes_with_group(path, request_); }

    // These drivers know best which interface they would use, and an instance that has done nothing leaves nothing behind.
    void obstacle(DriverContext const& context) {
        if (std::string text = make_driver(r_, context)->obstacle(boot_now() + systemd_patience); !text.empty()) lack(std::move(text), "");
    }

    void address_family() {
        std::string const name = of(r_.attributes, "interface");
        if (of(r_.attributes, "address").find(':') == std::string::npos || if_nametoindex(name.c_str()) == 0) return;
        if (read_inspected_file("/proc/sys/net/ipv6/conf/" + name + "/disable_ipv6") != "0\n") lack("IPv6 is disabled on interface " + name, "sysctl net/ipv6/conf/" + name + "/disable_ipv6=0");
    }

    void needs_program(std::string const& name, std::string const& where) {
        if (find_program(name).empty()) lack(name + " isn't installed", "install " + where);
    }

    // What every type has: the table says which attribute is a command, an interface, a file with a secret.
    void attributes(TypeInfo const& type, std::map<std::string, std::string> const& given, std::string const& where) {
        for (auto const& a : type.attributes) {
            std::string const value = of(given, std::string(a.name));
            if (value.empty() || comes_with_it(value)) continue;
            if (a.kind == AttributeKind::command) command(value, where);
            if (a.kind == AttributeKind::interface) interface(value);
            if (a.secret_file) {
                if (auto const read = read_secret_file(value); !read) lack(where + read.error(), "it must be on both nodes, root's, mode 0600");
            }
            if (a.name == "working-directory") directory(value, where + "the working directory ");
            if (a.name == "ca-file" && access(value.c_str(), R_OK) != 0) lack(fmt::format("{}{} can't be read: {}", where, value, std::strerror(errno)), "copy it from the other node");
            if (a.name == "user" && a.needs_root && !add_user_setting(value, found_)) lack(fmt::format("{}there is no user {}", where, value), "add that user here as on the other node");
        }
    }

    void command(std::string const& line, std::string const& where) {
        auto const words = split_words(line);
        if (!words || words->empty()) return;  // config/ refuses that
        std::string const& program = words->front();
        if (comes_with_it(program)) return;
        if (std::string const path = find_program(program); !path.empty()) return script(path, *words, where);
        bool const there = access(program.c_str(), F_OK) == 0;
        lack(fmt::format("{}{} {}", where, program, there ? "isn't executable" : "isn't there"), there ? "chmod +x " + program : "install it as on the other node");
    }

    // A script needs its interpreter, and an interpreter needs its script.
    void script(std::string const& path, std::vector<std::string> const& words, std::string const& where) {
        std::string head(256, '\0'), interpreter, argument;
        std::ifstream(path, std::ios::binary).read(head.data(), static_cast<std::streamsize>(head.size() - 1));
        if (head.starts_with("#!")) std::istringstream(head.substr(2, head.find_first_of(std::string_view("\n\0", 2)) - 2)) >> interpreter >> argument;
        if (interpreter.ends_with("/env") && !argument.empty() && !argument.starts_with('-')) interpreter = argument;
        if (!interpreter.empty() && !comes_with_it(interpreter) && find_program(interpreter).empty())
            lack(fmt::format("{}{} needs the interpreter {}, which is not installed", where, path, interpreter), "install it as on the other node");
        if (std::string const file = interpreted_script(words); !file.empty() && !comes_with_it(file) && access(file.c_str(), F_OK) != 0)
            lack(fmt::format("{}{} isn't there", where, file), "copy it from the other node");
    }

    void directory(std::string const& path, std::string const& what) {
        struct stat st {};
        if (stat(path.c_str(), &st) != 0) lack(fmt::format("{}{} isn't there", what, path), "mkdir -p " + path);
        else if (!S_ISDIR(st.st_mode)) lack(fmt::format("{}{} isn't a directory", what, path), "make it one, as on the other node");
    }

    void interface(std::string const& name) {
        ifreq request{};
        name.copy(request.ifr_name, IFNAMSIZ - 1);
        int const fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
        bool const there = fd >= 0 && ioctl(fd, SIOCGIFFLAGS, &request) == 0;
        if (fd >= 0) close(fd);
        auto const flags = static_cast<unsigned>(request.ifr_flags);
        if (!there) lack("there is no interface " + name, "interfaces need the same names on both nodes (systemd.link(5))");
        else if ((flags & IFF_UP) == 0) lack("interface " + name + " is down", "ip link set " + name + " up");
        else if ((flags & IFF_RUNNING) == 0) lack("interface " + name + " has no carrier", "look at its cable and switch port");
    }

    void disk() {
        std::string const path = of(r_.attributes, "device");
        bool const reserved = of(r_.attributes, "protection") == "reservation";
        device(path, of(r_.attributes, "uuid"), of(r_.attributes, "size"), reserved);
        if (!reserved || access(path.c_str(), F_OK) != 0) return;
        auto const disk = ReservationDevice::open(path);
        if (!disk) return;  // told above
        if (auto const seen = disk->read(); !seen) lack(seen.error(), "a disk without reservations has protection=\"permit\" at most");
    }

    // `or_file`: as block_reader.hpp has it.
    void device(std::string const& path, std::string const& uuid, std::string const& size, bool or_file = false) {
        if (std::error_code error; std::filesystem::canonical(path, error).string().starts_with("/dev/drbd")) return;  // mirror() looks at it
        int const fd = open(path.c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK);
        if (fd < 0 && device_is_inactive(errno)) return;
        if (fd < 0 && errno == ENOENT && request_.provided) return remark(path + " does not exist now; a resource that this one depends on is expected to provide it", "'clusterctl drill' tests that");
        if (fd < 0) return lack(fmt::format("{} can't be opened: {}", path, std::strerror(errno)), "is the disk connected to this node, and has it that name here?");
        struct stat st {};
        std::string first(identity_bytes, '\0');
        if (fstat(fd, &st) != 0 || !(S_ISBLK(st.st_mode) || (or_file && S_ISREG(st.st_mode)))) {
            lack(path + " isn't a block device", "name the disk by /dev/disk/by-id");
        } else if (ssize_t const n = pread(fd, first.data(), first.size(), 0); n < 0) {
            lack(fmt::format("{} can't be read: {}", path, std::strerror(errno)), "look at the disk's path: dmesg, multipath -ll");
        } else {
            std::uint64_t bytes = 0;
            if (!size.empty() && ioctl(fd, BLKGETSIZE64, &bytes) == 0 && std::to_string(bytes) != size) lack(fmt::format("{} has {} bytes, not {}", path, bytes, size), "it is another disk: correct the name");
            std::string const found = identify_disk(first).uuid;
            if (!uuid.empty() && found != uuid) lack(fmt::format("{} has the UUID {}, not {}", path, found.empty() ? "of no known kind" : found, uuid), "it is another disk: correct the name");
        }
        close(fd);
    }

    void filesystem() {
        device(of(r_.attributes, "device"), "", "");
        inspect_filesystem(r_, request_, found_);
        if (of(r_.attributes, "type") == "ext4" && of(r_.attributes, "fsck") != "never") needs_program("e2fsck", "the package e2fsprogs");
    }

    void mirror(std::string const& name) {
        if (find_program("drbdadm").empty()) return needs_program("drbdadm", "the package drbd-utils");
        InspectionOutput const dump = run_for_inspection({"drbdadm", "-d", "dump", name});
        if (dump.exit_code != 0)
            return lack(fmt::format("DRBD cannot load resource {} here: {}", name, dump.output.substr(0, std::min<std::size_t>(dump.output.find('\n'), 300))),
                        "copy its file in /etc/drbd.d from the other node. 'fencing' belongs in the section disk with DRBD 8.4, and in net with DRBD 9");
        for (Lack& each : what_mirror_lacks(dump.output)) found_.lacks.push_back(std::move(each));
        MirrorState const state = read_mirror_state(run_for_inspection({"drbdsetup", "events2", "--now", "--statistics", name}).output);
        if (!state.there && request_.provided) return;
        if (!state.there) lack(fmt::format("DRBD doesn't run {} here", name), "systemctl enable --now drbd, or drbdadm up " + name);
        else if (state.connection != "Connected" || state.disk != "UpToDate")
            lack(fmt::format("the copy of {} here is {}, and its connection is {}", name, state.disk, state.connection),
                 state.connection == "StandAlone" ? fmt::format("both copies may have been written to apart. To throw this one's changes away: drbdadm disconnect {0}; drbdadm connect --discard-my-data {0}", name) : "wait for the resync, or look at the network path of DRBD; drbdadm status " + name);
    }

    void unit(std::string const& name) {
        auto manager = SystemdManager::connect(boot_now() + systemd_patience);
        if (!manager) return lack("systemd doesn't answer: " + manager.error(), "systemctl status");
        (*manager)->deadline(boot_now() + systemd_patience);
        auto const state = (*manager)->state(name);
        if (!state) return lack(fmt::format("unit {} can't be looked at: {}", name, state.error()), "systemctl status " + name);
        if (state->load == "not-found") return lack(fmt::format("unit {} isn't installed", name), "install its package as on the other node");
        if (state->load == "masked") return lack(fmt::format("unit {} is masked", name), "systemctl unmask " + name);
        if (state->load != "loaded") return lack(fmt::format("unit {} can't be loaded ({})", name, state->load), "systemctl status " + name);
        if (unit_is_enabled(*state)) lack(fmt::format("unit {} is enabled: it starts at boot, without the cluster", name), how_to_disable_unit(*state));
        for (Lack& each : unit_problems(**manager, *state)) found_.lacks.push_back(std::move(each));
        for (std::string const& account : unit_account(**manager, name)) lack(fmt::format("unit {} runs as {}, which does not exist", name, account), "create it with the same number as on the other node");
        for (std::string const& program : (*manager)->relations(name).programs)
            if (!comes_with_it(program) && find_program(program).empty()) lack(fmt::format("unit {} runs {}, which is not installed", name, program), "install it as on the other node");
    }

    // Returns the accounts that the unit names and that do not exist.
    std::vector<std::string> unit_account(SystemdManager& manager, std::string const& name) {
        UnitAccount const account = manager.account(name);
        auto const is_name = [](std::string const& text) { return text.find_first_not_of("0123456789") != std::string::npos; };
        std::vector<std::string> missing;
        if (is_name(account.user) && !add_user_setting(account.user, found_)) missing.push_back("user " + account.user);
        if (is_name(account.group) && !add_group_setting(account.group, found_)) missing.push_back("group " + account.group);
        return missing;
    }

    void share() {
        if (of(r_.attributes, "protocol") == "smb") inspect_samba(r_, request_, found_);
        else if (of(r_.attributes, "server") == "kernel") inspect_kernel_nfs(r_, request_, found_);
        else inspect_ganesha(r_, request_, found_);
        if (std::string const path = of(r_.attributes, "path"); !request_.provided && !comes_with_it(path)) directory(path, "the shared directory ");
    }

    ResourceSpec const& r_;
    InspectionRequest const& request_;
    Inspection found_;
};

}  // namespace

Inspection inspect_resource(ResourceSpec const& resource, InspectionRequest const& request, DriverContext const* context) {
    return request.runs_here ? Look(resource, request).settings() : Look(resource, request).all(context);
}

}  // namespace clusterd
