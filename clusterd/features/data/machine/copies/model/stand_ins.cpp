#include "clusterd/features/data/machine/copies/model/stand_ins.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <algorithm>
#include <array>
#include <filesystem>

namespace clusterd::copying {
namespace {

// Neither useradd nor systemd gives out these IDs. An unprivileged container has only the first range.
constexpr std::uint32_t first_stand_in = 60706, last_small_stand_in = 61183, first_large_stand_in = 0x7000'0000;

std::string owners_folder(Homes const& homes, std::string const& home) {
    return homes.path_of(home) + "/owners";
}

// Each is a symbolic link, such as u60706 -> anna.
std::string stand_in_key(bool is_group, std::uint32_t id) {
    return fmt::format("{}{}", is_group ? 'g' : 'u', id);
}

std::string account_behind(std::string const& folder, std::string const& key) {
    std::error_code absent;
    return std::filesystem::read_symlink(files::joined(folder, key), absent);
}

std::map<std::string, std::string> stand_ins_in(std::string const& folder) {
    std::map<std::string, std::string> accounts;
    for (std::string const& key : names_in_folder(folder)) accounts[key] = account_behind(folder, key);
    return accounts;
}

// Files may be moved from one directory to another with their IDs.
bool stands_for_another(std::string const& folder, std::string const& key, std::string const& account) {
    Homes const homes(files::parent_of(files::parent_of(folder)));
    return std::ranges::any_of(names_in_folder(homes.directory()), [&](std::string const& home) {
        std::string const other = account_behind(owners_folder(homes, home), key);
        return !other.empty() && other != account;
    });
}

std::uint32_t stand_in_for(std::string const& folder, bool is_group, std::string const& account) {
    for (auto const& [key, name] : stand_ins_in(folder))
        if (name == account && key.starts_with('g') == is_group)
            return static_cast<std::uint32_t>(std::strtoul(key.c_str() + 1, nullptr, 10));
    make_private_directories(folder);
    files::Metadata accounts;
    for (std::uint32_t id = first_stand_in;; id = id == last_small_stand_in ? first_large_stand_in : id + 1) {
        if (!accounts.account_name(is_group, id).starts_with('#') ||
            stands_for_another(folder, stand_in_key(is_group, id), account))
            continue;
        if (::symlink(account.c_str(), files::joined(folder, stand_in_key(is_group, id)).c_str()) == 0) return id;
        if (errno != EEXIST) files::fail_to("create a link in", folder);
    }
}

files::StandIns stand_ins_of(std::string const& folder) {
    return {[folder](bool is_group, std::string const& name) { return stand_in_for(folder, is_group, name); },
            [folder](bool is_group, std::uint32_t id) { return account_behind(folder, stand_in_key(is_group, id)); }};
}

}  // namespace

files::Metadata& HomeMetadata::of(std::string const& path) {
    std::string const home = path.substr(0, path.find('/'));
    if (auto const found = by_home_.find(home); found != by_home_.end()) return found->second;
    return by_home_.try_emplace(home, homes_.numeric().contains(home), stand_ins_of(owners_folder(homes_, home))).first->second;
}

std::vector<std::string> missing_accounts(Homes const& homes, std::string const& home) {
    std::vector<std::string> accounts;
    for (auto const& [key, name] : stand_ins_in(owners_folder(homes, home)))
        accounts.push_back((key.starts_with('g') ? "group " : "user ") + name);
    return accounts;
}

bool has_needless_stand_ins(Homes const& homes, std::string const& home) {
    HomeMetadata metadata(homes);
    return std::ranges::any_of(stand_ins_in(owners_folder(homes, home)), [&](auto const& each) {
        return metadata.of(home).own_id(each.first.starts_with('g'), each.second).has_value();
    });
}

void replace_stand_ins(Homes const& homes, std::string const& home) {
    std::string const folder = owners_folder(homes, home);
    auto needless = stand_ins_in(folder);
    if (needless.empty()) return;
    bool const by_number = homes.numeric().contains(home), has_new_accounts = has_needless_stand_ins(homes, home);
    auto const still_needed = [&](bool is_group, std::string const& name) {
        std::uint32_t const id = stand_in_for(folder, is_group, name);
        needless.erase(stand_in_key(is_group, id));
        return id;
    };
    files::Metadata plain(by_number), named(by_number, {still_needed, stand_ins_of(folder).account});
    homes.walk(root_of_home(home), [&](WalkedEntry const& each) {
        files::Entry const entry = named.read_any(each.fd, each.path);
        if (entry == plain.read_any(each.fd, each.path)) return;
        named.check_accounts(entry, each.path, files::UnnamedIds::allowed);
        if (!has_new_accounts) return;
        named.write(each.fd, entry, homes.path_of(each.path));
        std::array const times{each.status.st_atim, each.status.st_mtim};
        if (entry.is_file()) ::utimensat(AT_FDCWD, files::path_of_descriptor(each.fd).c_str(), times.data(), 0);
    });
    flush_filesystem(homes.directory());
    for (auto const& [key, name] : needless) ::unlink(files::joined(folder, key).c_str());
}

}  // namespace clusterd::copying
