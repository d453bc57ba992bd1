// Lets a node use files whose owners have other ids on the node that wrote them, through an ID-mapped mount.
#pragma once

#include "clusterd/platform/os/unique_fd.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "resources/data/local_copy.hpp"

namespace clusterd {

// The owners in a tree. The ids that systemd lends to units with DynamicUser= are left out, because it changes such owners itself.
procedures::DataAccounts accounts_of(TreeSummary const& tree);
// The same names with this node's ids.
procedures::DataAccounts local_accounts(procedures::DataAccounts accounts);

// The text of uid_map or gid_map. It exchanges the stored ids for the local ones, and leaves all other ids as they are.
std::string id_map_text(procedures::DataAccounts const& stored, procedures::DataAccounts const& local, bool of_groups);

// The accounts in /etc/passwd and /etc/group, without root.
procedures::DataAccounts accounts_of_machine();

struct AccountMap {
    procedures::DataAccounts stored = {}, local = {};
};

// Adds the accounts that both machines have, because they may get files later. The lists of `others` need not correspond. If only
// system accounts without files differ, nothing is added, since the kernel's NFS server cannot export a mapped mount.
AccountMap with_other_accounts(AccountMap const& owners, AccountMap const& others);

// A detached bind mount of the directory that shows this node's ids. It is empty if the ids agree. Throws runtime_error if an
// owner is missing, or if the kernel or the filesystem cannot map ids.
UniqueFd mapped_mount(std::string const& directory, procedures::DataAccounts const& owners, procedures::DataAccounts const& others);

// Why ids cannot be mapped in that directory, or empty. Unless it `is_storage`, only the kernel is tested, and not the filesystem.
std::string obstacle_to_mapping(std::string const& directory, bool is_storage);

// Gives `mapped`, or else a new detached mount of the directory, these options. If the result is empty, mount(8) has to set them,
// which does not reach the mount's copies in other namespaces.
UniqueFd restricted_mount(UniqueFd mapped, std::string const& directory, std::string const& options);

// A detached bind mount of the directory. It is empty if the kernel cannot make one.
UniqueFd detached_mount(std::string const& directory);
void attach_mount(UniqueFd const& mount, int point, std::string const& shown);

}  // namespace clusterd
