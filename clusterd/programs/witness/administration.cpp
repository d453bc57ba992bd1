#include "clusterd/programs/witness/administration.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/witness/certificates.hpp"
#include "clusterd/programs/witness/directory.hpp"
#include "clusterd/wire/rfc3339.hpp"
#include "config/text/values.hpp"

#include <boost/json.hpp>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::witness {
namespace {

namespace fs = std::filesystem;
namespace json = boost::json;

constexpr std::size_t most_addresses = 32;
// A pair's directory has this name while it is being made or deleted. No pair can have this name.
constexpr char const* unfinished_pair = "/pairs/.unfinished";

// Only one command changes the directory at a time.
UniqueFd lock_for_change(std::string const& directory) {
    UniqueFd lock(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
    if (!lock || ::flock(lock.get(), LOCK_EX) != 0)
        throw Failure{Failure::failed, directory + " cannot be locked: " + errno_text() + ". Run this command as root"};
    return lock;
}

std::string pair_path(std::string const& directory, std::string const& name) {
    if (!is_pair_name(name))
        throw Failure{Failure::usage,
                      "the name of a pair has 1 to 64 letters, digits, '.', '_' and '-', and begins with a letter "
                      "or a digit. Use the cluster's name"};
    return directory + "/pairs/" + name;
}

std::vector<std::string> pair_names(std::string const& directory) {
    std::vector<std::string> names;
    for (auto const& entry : fs::directory_iterator(directory + "/pairs"))
        if (std::string name = entry.path().filename(); is_pair_name(name)) names.push_back(std::move(name));
    std::ranges::sort(names);
    return names;
}

json::array urls_of(WitnessSettings const& settings, std::string const& name) {
    json::array urls;
    for (std::string const& address : settings.addresses) {
        std::string url = "https://";
        url += address.find(':') == std::string::npos ? address : "[" + address + "]";
        url += ":" + std::to_string(settings.port) + "/" + name;
        urls.emplace_back(url);
    }
    return urls;
}

json::object description_of(std::string const& directory, WitnessSettings const& settings) {
    return {{"running", server_is_running(directory)},
            {"port", settings.port},
            {"addresses", json::array(settings.addresses.begin(), settings.addresses.end())}};
}

json::value last_write_in(std::string const& path) {
    std::int64_t newest = 0;
    for (auto const& entry : fs::directory_iterator(path)) {
        struct stat facts = {};
        if (object_limit(entry.path().filename().native()) > 0 && ::stat(entry.path().c_str(), &facts) == 0)
            newest = std::max<std::int64_t>(newest, facts.st_mtime);
    }
    return newest == 0 ? json::value() : json::value(rfc3339(newest * 1000));
}

}  // namespace

void check_init_changes(InitChanges const& changes) {
    if (changes.addresses.empty()) throw Failure{Failure::usage, "specify the address by which the nodes reach this machine"};
    for (std::string const& address : changes.addresses) {
        bool const numeric = address.find_first_not_of("0123456789.") == std::string::npos || is_ip_address(address);
        if (numeric ? !parse_address(address) : !parse_dns_zone(address) || address.ends_with('.'))
            throw Failure{Failure::usage, "'" + address.substr(0, 80) + "' is neither an IP address of a machine nor a host name"};
    }
    if (changes.listen && !is_ip_address(*changes.listen)) throw Failure{Failure::usage, "--listen needs an IPv4 or IPv6 address"};
}

json::object initialise(std::string const& directory, InitChanges const& changes) {
    UniqueFd const lock = lock_for_change(directory);
    bool const created = !is_set_up(directory);
    WitnessSettings const before = created ? WitnessSettings() : read_settings(directory);
    WitnessSettings settings = before;
    settings.port = changes.port.value_or(before.port);
    settings.listen = changes.listen.value_or(before.listen);
    for (std::string const& address : changes.addresses)
        if (std::ranges::count(settings.addresses, address) == 0) settings.addresses.push_back(address);
    if (settings.addresses.size() > most_addresses) throw Failure{Failure::refused, "a witness can have at most 32 addresses"};
    if (!created && settings.port != before.port && !pair_names(directory).empty())
        throw Failure{Failure::refused, "the port cannot be changed, because the witness's pairs use port " +
                                            std::to_string(before.port) + ". See 'clusterctl witness list'"};
    if (settings != before) {
        fs::create_directory(directory + "/pairs");
        issue_certificates(directory, settings.addresses);
        write_settings(directory, settings);
    }
    json::object result = description_of(directory, settings);
    result["created"] = created;
    result["changed"] = settings != before;
    return result;
}

json::object add_pair(std::string const& directory, std::string const& name) {
    std::string const path = pair_path(directory, name);
    WitnessSettings const settings = read_settings(directory);
    UniqueFd const lock = lock_for_change(directory);
    bool const created = !fs::exists(path);
    if (created) {
        if (pair_names(directory).size() >= most_pairs)
            throw Failure{Failure::refused,
                          "one witness serves at most " + std::to_string(most_pairs) + " pairs. Use another witness"};
        std::string const draft = directory + unfinished_pair;
        fs::remove_all(draft);
        fs::create_directory(draft);
        must(os::replace_file(draft + "/secret", random_hex(secret_length)));
        fs::rename(draft, path);
        must(os::sync_directory_of(path));
    }
    json::array const urls = urls_of(settings, name);
    return {{"pair", name},
            {"created", created},
            {"initialised", fs::exists(path + "/header")},
            {"url", urls.front()},
            {"urls", urls},
            {"header", "Authorization: Bearer " + must(os::read_file(path + "/secret", secret_length))},
            {"ca_certificate", must(os::read_file(directory + "/ca.crt", 64U << 10U))}};
}

json::object list_pairs(std::string const& directory) {
    WitnessSettings const settings = read_settings(directory);
    UniqueFd const lock = lock_for_change(directory);
    json::array pairs;
    for (std::string const& name : pair_names(directory)) {
        std::string const path = pair_path(directory, name);
        pairs.push_back(json::object{{"pair", name},
                                     {"url", urls_of(settings, name).front()},
                                     {"initialised", fs::exists(path + "/header")},
                                     {"last_write", last_write_in(path)}});
    }
    json::object result = description_of(directory, settings);
    result["pairs"] = std::move(pairs);
    return result;
}

json::object remove_pair(std::string const& directory, std::string const& name) {
    std::string const path = pair_path(directory, name);
    if (!is_set_up(directory)) return {{"pair", name}, {"removed", false}};
    UniqueFd const lock = lock_for_change(directory);
    if (!fs::exists(path)) return {{"pair", name}, {"removed", false}};
    std::string const remains = directory + unfinished_pair;
    fs::remove_all(remains);
    fs::rename(path, remains);
    must(os::sync_directory_of(path));
    std::error_code ignored;  // A write in progress can leave a file there, which the next command deletes.
    fs::remove_all(remains, ignored);
    return {{"pair", name}, {"removed", true}};
}

json::object erase_witness(std::string const& directory) {
    if (!is_set_up(directory)) return {{"erased", false}};
    UniqueFd const lock = lock_for_change(directory);
    if (auto const names = pair_names(directory); !names.empty())
        throw Failure{Failure::refused, "the witness still serves pairs, such as " + names.front() +
                                            ". First remove each pair with 'clusterctl witness remove PAIR'"};
    for (char const* const name : {"settings.json", "server.pem", "ca.crt", "authority.pem", "pairs"})
        fs::remove_all(fs::path(directory) / name);
    return {{"erased", true}};
}

}  // namespace clusterd::witness
