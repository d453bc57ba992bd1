#include "clusterd/features/setup/command/inspection.hpp"

#include "clusterd/adapters/quorum/signatures.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/setup/command/unit_inspection.hpp"
#include "clusterd/features/setup/machine/offers.hpp"
#include "clusterd/platform/net/netlink.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/key_file.hpp"
#include "clusterd/platform/os/run_program.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "clusterd/programs/clusterctl/procedures/system_tools.hpp"
#include "clusterd/revision.hpp"
#include "clusterd/wire/disk.hpp"

#include <fmt/format.h>
#include <sodium.h>

#include <fcntl.h>
#include <net/if.h>
#include <pwd.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <algorithm>
#include <cstring>
#include <thread>

namespace clusterd::tool::setup {
namespace {

std::string small_file(std::string const& path) {
    auto const text = os::read_file(path, 1U << 20U);
    return text ? *text : std::string();
}

// The same choice as in clusterd.service.
std::string node_name() {
    std::string name;
    std::string const defaults = small_file("/etc/default/clusterd");
    for (std::string_view const line : split_lines(defaults))
        if (trim(line).starts_with("NODE=")) name = trim(trim(line).substr(5), "\"' ");
    if (!name.empty()) return name;
    std::array<char, 256> host{};
    ::gethostname(host.data(), host.size() - 1);
    name = host.data();
    return name.substr(0, name.find('.'));
}

int interface_mtu(std::string const& interface) {
    UniqueFd const fd(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ifreq request{};
    interface.copy(request.ifr_name, IFNAMSIZ - 1);
    return ::ioctl(fd.get(), SIOCGIFMTU, &request) == 0 ? request.ifr_mtu : 1500;
}

std::vector<OwnAddress> own_addresses() {
    std::vector<OwnAddress> addresses;
    for (net::AddressOnLink const& entry : value_or_stop(net::list_addresses())) {
        auto const link = value_or_stop(net::find_link(entry.link));
        std::string const text = format_address(entry.address);
        if (!link || !link->up || link->name == "lo" || !parse_address(text)) continue;
        addresses.push_back({link->name, text, entry.prefix, interface_mtu(link->name), entry.lasts});
    }
    return addresses;
}

std::string default_router() {
    std::string const table = small_file("/proc/net/route");
    for (std::string_view const line : split_lines(table)) {
        auto const columns = split_blanks(line);
        if (columns.size() < 8 || columns[1] != "00000000" || columns[7] != "00000000" || columns[2] == "00000000") continue;
        auto const number = static_cast<std::uint32_t>(std::strtoul(columns[2].c_str(), nullptr, 16));
        IpAddress router;
        std::memcpy(router.bytes.data(), &number, sizeof number);
        return format_address(router);
    }
    return {};
}

std::string id_of_key() {
    if (!std::filesystem::exists(key_path)) return {};
    Key const derived = subkey(value_or_stop(load_keys(key_path)).key, Purpose::name);
    std::array<std::uint8_t, 16> digest{};
    crypto_generichash(digest.data(), digest.size(), derived.bytes.data(), derived.bytes.size(), nullptr, 0);
    return hex_text(digest);
}

std::string find_cluster_remnant() {
    constexpr char const* configuration = "/etc/clusterd/cluster.xml";
    if (has_cluster_state()) return usual_state_directory;
    return std::filesystem::exists(std::filesystem::symlink_status(configuration)) ? configuration : "";
}

UnitAccount account_of(std::string const& name) {
    passwd const* const entry = ::getpwnam(name.c_str());
    return entry == nullptr ? UnitAccount{name} : UnitAccount{name, entry->pw_uid, entry->pw_gid};
}

template <class Work>
Duration worst_time_of(int rounds, Work const& work) {
    Duration worst{};
    for (int round = 0; round < rounds; ++round) {
        Instant const start = boot_now();
        work();
        worst = std::max<Duration>(worst, boot_now() - start);
    }
    return worst;
}

}  // namespace

MachineFacts inspect_machine(std::vector<std::string> const& units, std::vector<std::string> const& users) {
    MachineFacts facts;
    facts.name = node_name();
    facts.version = CLUSTERD_VERSION;
    facts.revision = clusterd_revision;
    facts.boot_id = small_file("/proc/sys/kernel/random/boot_id");
    facts.has_systemd = std::filesystem::is_directory("/run/systemd/system");
    os::ProgramResult const hypervisor = os::run_program({"systemd-detect-virt", "--vm"}, {.timeout = std::chrono::seconds(10)});
    if (hypervisor.failure.empty()) facts.hypervisor = trim(hypervisor.out);
    facts.router = default_router();
    char const* const connection = std::getenv("SSH_CONNECTION");
    if (auto const words = split_blanks(connection == nullptr ? "" : connection); words.size() == 4) facts.ssh_address = words[2];
    facts.addresses = own_addresses();
    for (std::string const& unit : units)
        if (facts.has_systemd) facts.units.push_back(inspect_unit(unit));
    for (std::string const& user : users) facts.accounts.push_back(account_of(user));
    facts.key_id = id_of_key();
    facts.cluster_remnant = find_cluster_remnant();
    return facts;
}

Delays measure_machine_delays() {
    Delays delays;
    char const* const directory = std::filesystem::is_directory(usual_state_directory) ? usual_state_directory : "/var/lib";
    // The file has no name, so nothing remains of it. A filesystem that does not support such files is not measured.
    if (UniqueFd const file(::open(directory, O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600)); file)
        delays.disk_sync = worst_time_of(5, [&] {
            if (!os::write_all(file.get(), std::string(4096, 'x')) || ::fsync(file.get()) != 0)
                throw Stop{exit_failed, fmt::format("{} cannot be written: {}", directory, errno_text())};
        });
    constexpr std::chrono::milliseconds nap{5};
    delays.scheduling = worst_time_of(60, [&] { std::this_thread::sleep_for(nap); }) - nap;
    return delays;
}

DiskFacts inspect_quorum_disk(std::string const& path) {
    // A file on a shared filesystem is created when the vote is initialised.
    std::filesystem::path const parent = std::filesystem::path(path).parent_path();
    if (!path.starts_with("/dev/") && !std::filesystem::exists(path) && std::filesystem::is_directory(parent)) return {};
    auto const disk = value_or_stop(open_disk(path, DiskAccess::read));
    DiskFacts facts{disk->facts().bytes, {}, {}};
    if (facts.bytes < disk_block) return facts;
    BlockBuffer block(disk_block);
    facts.read_time = worst_time_of(5, [&] { value_or_stop(disk->read(0, block)); });
    Contents const contents = value_or_stop(look_at(*disk));
    if (auto const header = decode_disk_header(block.view()))
        facts.content = "the quorum disk of the cluster " + header->cluster;
    else if (!contents.signatures.empty())
        facts.content = contents.signatures.front().name;
    else if (contents.data_at)
        facts.content = "data of an unknown kind";
    return facts;
}

void check_fence_device(std::string const& agent, std::vector<std::string> const& parameters) {
    std::string const path = agent.starts_with('/') ? agent : "/usr/sbin/" + agent;
    if (::access(path.c_str(), X_OK) != 0) throw Stop{exit_failed, path + " is not installed. Install the package fence-agents"};
    std::string input;
    for (std::string const& parameter : parameters) input += parameter + "\n";
    constexpr std::chrono::seconds limit{60};
    constexpr int powered_off = 2;
    // An agent that has no action `status` lists no such action in its metadata.
    os::ProgramResult const metadata = os::run_program({path}, {.timeout = limit, .input = "action=metadata\n"});
    bool const has_status = metadata.out.empty() || metadata.out.find("name=\"status\"") != std::string::npos;
    os::ProgramResult const result =
        os::run_program({path}, {.timeout = limit, .input = input + (has_status ? "action=status\n" : "action=monitor\n")});
    if (result.failure.empty()) return;
    if (has_status && result.code == powered_off && result.out.find("OFF") != std::string::npos)
        throw Stop{exit_failed, "the device reports that its machine is off, so it controls another machine. Check the parameters"};
    std::string cause = result.failure;
    for (std::string_view const line : split_lines(result.err))
        if (std::size_t const mark = line.find("ERROR: "); mark != std::string_view::npos && cause == result.failure)
            cause = line.substr(mark + 7, 300);
    throw Stop{exit_failed,
               fmt::format("{} failed: {}. '{} -o metadata' lists the parameters", agent, trim_end(cause, ". "), agent)};
}

}  // namespace clusterd::tool::setup
