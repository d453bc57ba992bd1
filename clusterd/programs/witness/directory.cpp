#include "clusterd/programs/witness/directory.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/wire/disk.hpp"

#include <fcntl.h>
#include <sodium.h>
#include <algorithm>

namespace clusterd::witness {

bool is_set_up(std::string const& directory) {
    if (::access((directory + "/settings.json").c_str(), R_OK) == 0) return true;
    if (errno == ENOENT) return false;
    throw Failure{Failure::failed, directory + " cannot be read: " + errno_text() + ". Run this command as root"};
}

WitnessSettings read_settings(std::string const& directory) {
    if (!is_set_up(directory))
        throw Failure{Failure::failed, "no witness is set up in " + directory + ". Run: clusterctl witness init ADDRESS"};
    std::string const path = directory + "/settings.json";
    auto const document = console::parse_json(must(os::read_file(path, 64U << 10U)));
    std::int64_t const port = console::number_member(document, "port");
    WitnessSettings settings{static_cast<std::uint16_t>(port), console::text_member(document, "listen"), {}};
    for (auto const& address : console::array_member(document, "addresses"))
        if (address.is_string()) settings.addresses.emplace_back(address.get_string());
    if (port < 1 || port > 65535 || settings.addresses.empty())
        throw Failure{Failure::failed, path + " is damaged. Rename the file, and run 'clusterctl witness init ADDRESS' again"};
    return settings;
}

void write_settings(std::string const& directory, WitnessSettings const& settings) {
    boost::json::object const document{{"port", settings.port},
                                       {"listen", settings.listen},
                                       {"addresses", boost::json::array(settings.addresses.begin(), settings.addresses.end())}};
    must(os::replace_file(directory + "/settings.json", boost::json::serialize(document) + "\n"));
}

UniqueFd try_server_lock(std::string const& directory) {
    std::string const path = directory + "/server.lock";
    UniqueFd file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0600));
    struct flock whole = {};
    whole.l_type = F_WRLCK;
    if (file && ::fcntl(file.get(), F_OFD_SETLK, &whole) == 0) return file;
    if (file && errno == EAGAIN) return {};
    throw Failure{Failure::failed, path + " cannot be locked: " + errno_text()};
}

// The lock is only queried, because taking the lock could make a starting server fail.
bool server_is_running(std::string const& directory) {
    UniqueFd const file(::open((directory + "/server.lock").c_str(), O_RDONLY | O_CLOEXEC | O_NONBLOCK));
    struct flock whole = {};
    whole.l_type = F_WRLCK;
    return file && ::fcntl(file.get(), F_OFD_GETLK, &whole) == 0 && whole.l_type != F_UNLCK;
}

bool is_pair_name(std::string_view name) {
    constexpr std::string_view allowed = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-";
    return !name.empty() && name.size() <= 64 && name.find_first_not_of(allowed) == std::string_view::npos &&
           name.find_first_of("._-") != 0;
}

std::size_t object_limit(std::string_view name) {
    constexpr std::size_t padding = 1000;  // A node appends up to this many zeros.
    constexpr std::string_view blocks[] = {"header", "slot-1", "slot-2", "probe-0", "probe-1", "probe-2"};
    if (std::ranges::count(blocks, name) > 0) return disk_block + padding;
    for (std::string const area : {"-1-1", "-1-2", "-2-1", "-2-2"}) {
        if (name == "decision" + area) return DiskGeometry().decision_area + padding;
        if (name == "configuration" + area) return DiskGeometry().config_area + padding;
    }
    return 0;
}

std::string random_hex(std::size_t digits) {
    std::vector<std::uint8_t> bytes(digits / 2);
    randombytes_buf(bytes.data(), bytes.size());
    return hex_text(bytes);
}

}  // namespace clusterd::witness
