#include "resources/data/id_mapping.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/directory_accounts.hpp"
#include "clusterd/platform/os/files.hpp"
#include "config/resource_types/mount_restrictions.hpp"
#include "config/text/values.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <grp.h>
#include <pwd.h>
#include <sched.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <algorithm>
#include <csignal>
#include <map>
#include <optional>

namespace clusterd {
namespace {

using procedures::DataAccount;
using procedures::DataAccounts;

constexpr std::int64_t first_regular_id = 1000;
constexpr std::size_t most_other_accounts = 1000;  // Of each kind.
constexpr std::int64_t first_lent_id = 61184, last_lent_id = 65519;
constexpr std::int64_t id_count = 4294967295;

// From <linux/mount.h>, which conflicts with <sys/mount.h> in some versions of the C library.
constexpr unsigned clone_tree = 1, move_from_descriptor = 0x04, move_to_descriptor = 0x40;
constexpr std::uint64_t idmap_attribute = 0x00100000;
struct MountAttributes {
    std::uint64_t set = 0, clear = 0, propagation = 0, user_namespace = 0;
};

// Completes the name or the id, whichever is missing.
DataAccount looked_up(DataAccount account) {
    std::vector<char> buffer(1U << 20U);
    bool const by_id = account.name.empty();
    auto const id = static_cast<std::uint32_t>(account.id);
    if (account.is_group) {
        group entry{};
        group* found = nullptr;
        by_id ? ::getgrgid_r(id, &entry, buffer.data(), buffer.size(), &found)
              : ::getgrnam_r(account.name.c_str(), &entry, buffer.data(), buffer.size(), &found);
        return found != nullptr ? DataAccount{true, entry.gr_name, entry.gr_gid} : account;
    }
    passwd entry{};
    passwd* found = nullptr;
    by_id ? ::getpwuid_r(id, &entry, buffer.data(), buffer.size(), &found)
          : ::getpwnam_r(account.name.c_str(), &entry, buffer.data(), buffer.size(), &found);
    return found != nullptr ? DataAccount{false, entry.pw_name, entry.pw_uid} : account;
}

// A user namespace can only be created by a process. This one sends no signal when it ends, so no other thread collects it.
UniqueFd user_namespace_with(std::string const& user_map, std::string const& group_map) {
    auto const pid = static_cast<pid_t>(::syscall(SYS_clone, CLONE_NEWUSER, nullptr, nullptr, nullptr, nullptr));
    if (pid == 0) {
        ::prctl(PR_SET_PDEATHSIG, SIGKILL);
        ::sleep(10);
        ::_exit(0);
    }
    if (pid < 0) return {};
    auto const store = [pid](char const* name, std::string const& text) {
        UniqueFd const file(::open(fmt::format("/proc/{}/{}", pid, name).c_str(), O_WRONLY | O_CLOEXEC));
        return file && os::write_all(file.get(), text);
    };
    UniqueFd space;
    if (store("uid_map", user_map) && store("gid_map", group_map))
        space.reset(::open(fmt::format("/proc/{}/ns/user", pid).c_str(), O_RDONLY | O_CLOEXEC));
    int const error = errno;
    ::kill(pid, SIGKILL);
    ::waitpid(pid, nullptr, static_cast<int>(__WCLONE));
    errno = error;
    return space;
}

// It is empty after a failure, and errno tells why.
UniqueFd mount_with_maps(std::string const& directory, std::string const& user_map, std::string const& group_map) {
    UniqueFd const space = user_namespace_with(user_map, group_map);
    if (!space) return {};
    UniqueFd mount(static_cast<int>(::syscall(SYS_open_tree, AT_FDCWD, directory.c_str(), clone_tree | O_CLOEXEC)));
    MountAttributes attributes{.set = idmap_attribute, .user_namespace = static_cast<std::uint64_t>(space.get())};
    if (mount && ::syscall(SYS_mount_setattr, mount.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) != 0) mount.reset();
    return mount;
}

UniqueFd mount_with_accounts(std::string const& directory, AccountMap const& map) {
    return mount_with_maps(directory, id_map_text(map.stored, map.local, false), id_map_text(map.stored, map.local, true));
}

char const* noun_of(DataAccount const& account) {
    return account.is_group ? "group" : "user";
}

// A service's account that has been deleted matters only while it still has files. A person's files outlive the account.
AccountMap map_of_owners(std::string const& directory, DataAccounts const& owners) {
    AccountMap map;
    std::optional<TreeSummary> tree;
    for (DataAccount const& stored : owners) {
        if (DataAccount const local = local_accounts({stored}).front(); local.id >= 0) {
            map.stored.push_back(stored);
            map.local.push_back(local);
            continue;
        }
        if (stored.id >= first_regular_id) continue;
        if (!tree)
            tree = measure_local_tree(UniqueFd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)).get(), directory);
        if ((stored.is_group ? tree->groups : tree->users).contains(static_cast<std::uint32_t>(stored.id)))
            throw std::runtime_error(fmt::format("the {} {} owns some of the data, but does not exist on this node. Create it",
                                                 noun_of(stored), stored.name));
    }
    return map;
}

}  // namespace

DataAccounts accounts_of(TreeSummary const& tree) {
    DataAccounts accounts;
    for (bool const is_group : {false, true})
        for (std::int64_t const id : is_group ? tree.groups : tree.users)
            if (id != 0 && (id < first_lent_id || id > last_lent_id))
                accounts.push_back(os::is_directory_id(is_group, static_cast<std::uint32_t>(id)) ? DataAccount{is_group, "", id}
                                                                                                 : looked_up({is_group, "", id}));
    return accounts;
}

DataAccounts local_accounts(DataAccounts accounts) {
    for (DataAccount& account : accounts)
        if (!account.name.empty()) account.id = looked_up({account.is_group, account.name}).id;
    return accounts;
}

std::string id_map_text(DataAccounts const& stored, DataAccounts const& local, bool of_groups) {
    std::map<std::int64_t, std::int64_t> shown_as;
    std::set<std::int64_t> taken;
    for (std::size_t index = 0; index < stored.size(); ++index)
        if (stored[index].is_group == of_groups && !stored[index].name.empty() && stored[index].id != local.at(index).id &&
            taken.insert(local[index].id).second)
            shown_as[stored[index].id] = local[index].id;
    // The map must be one-to-one, so each id whose place was taken gets a place that was given up.
    std::vector<std::int64_t> given_up;
    for (auto const& [id, shown] : shown_as)
        if (!taken.contains(id)) given_up.push_back(id);
    for (std::int64_t const id : taken) {
        if (shown_as.contains(id) || given_up.empty()) continue;
        shown_as[id] = given_up.back();
        given_up.pop_back();
    }
    std::string text;
    std::int64_t next = 0;
    for (auto const& [id, shown] : shown_as) {
        if (id > next) text += fmt::format("{0} {0} {1}\n", next, id - next);
        text += fmt::format("{} {} 1\n", id, shown);
        next = id + 1;
    }
    return text + fmt::format("{0} {0} {1}\n", next, id_count - next);
}

DataAccounts accounts_of_machine() {
    DataAccounts accounts;
    for (bool const is_group : {false, true}) {
        std::string const text = machine::text_of_file(is_group ? "/etc/group" : "/etc/passwd");
        std::set<std::int64_t> ids{0};
        for (std::string_view const line : split_lines(text)) {
            std::size_t const name_end = line.find(':');
            std::size_t const id_start = line.find(':', name_end + 1) + 1;
            auto const id = parse_integer(line.substr(id_start, line.find(':', id_start) - id_start));
            if (id && *id >= 0 && *id < first_lent_id && ids.size() <= most_other_accounts && ids.insert(*id).second)
                accounts.push_back({is_group, std::string(line.substr(0, name_end)), *id});
        }
    }
    return accounts;
}

AccountMap with_other_accounts(AccountMap const& owners, AccountMap const& others) {
    auto const has_id = [](DataAccounts const& accounts, DataAccount const& wanted) {
        return std::ranges::any_of(
            accounts, [&](DataAccount const& each) { return each.is_group == wanted.is_group && each.id == wanted.id; });
    };
    AccountMap map = owners;
    bool is_needed = owners.stored != owners.local;
    for (DataAccount const& stored : others.stored) {
        auto const local = std::ranges::find_if(
            others.local, [&](DataAccount const& each) { return each.is_group == stored.is_group && each.name == stored.name; });
        if (local == others.local.end() || has_id(map.stored, stored) || has_id(map.local, *local)) continue;
        is_needed = is_needed || (stored.id != local->id && stored.id >= first_regular_id);
        map.stored.push_back(stored);
        map.local.push_back(*local);
    }
    return is_needed ? map : owners;
}

UniqueFd mapped_mount(std::string const& directory, DataAccounts const& owners, DataAccounts const& others) {
    AccountMap const needed = map_of_owners(directory, owners);
    // The kernel limits the size of a map, and some filesystems take none.
    if (AccountMap const all = with_other_accounts(needed, {others, accounts_of_machine()}); all.stored != needed.stored)
        if (UniqueFd mount = mount_with_accounts(directory, all)) return mount;
    auto const [there, here] = std::ranges::mismatch(needed.stored, needed.local);
    if (there == needed.stored.end()) return {};
    UniqueFd mount = mount_with_accounts(directory, needed);
    if (mount) return mount;
    throw std::runtime_error(fmt::format(
        "the {0} {1} has the ID {2} in the data and {3} on this node, and an ID-mapped mount failed: {4}. Run '{0}mod -{5} "
        "{2} {1}' on this node",
        noun_of(*here), here->name, there->id, here->id, errno_text(), here->is_group ? 'g' : 'u'));
}

std::string obstacle_to_mapping(std::string const& directory, bool is_storage) {
    std::string const map = id_map_text({{false, "user", 1}}, {{false, "user", 2}}, false);
    if (mount_with_maps(directory, map, map)) return {};
    if (errno != EINVAL) return errno_text();
    return is_storage ? "the filesystem does not support them" : "";
}

UniqueFd detached_mount(std::string const& directory) {
    return UniqueFd(static_cast<int>(::syscall(SYS_open_tree, AT_FDCWD, directory.c_str(), clone_tree | O_CLOEXEC)));
}

UniqueFd restricted_mount(UniqueFd mapped, std::string const& directory, std::string const& options) {
    MountAttributes attributes{.set = attributes_of_restrictions(options)};
    if (attributes.set == 0) return mapped;
    bool const is_mapped = static_cast<bool>(mapped);
    if (!is_mapped) mapped = detached_mount(directory);
    if (::syscall(SYS_mount_setattr, mapped.get(), "", AT_EMPTY_PATH, &attributes, sizeof attributes) == 0) return mapped;
    require_call(!is_mapped, "set the mount options of", directory);
    return {};
}

void attach_mount(UniqueFd const& mount, int point, std::string const& shown) {
    require_call(::syscall(SYS_move_mount, mount.get(), "", point, "", move_from_descriptor | move_to_descriptor) == 0, "mount",
                 shown);
}

}  // namespace clusterd
