// One node's local accounts, from the texts of its files. Domain users are not in those files. Pure.
#pragma once

#include "clusterd/features/data/machine/accounts/record.hpp"

#include <set>
#include <vector>

namespace clusterd::accounts {

inline constexpr std::size_t longest_table = 8U << 20U;

using Names = std::set<std::string>;

struct LocalUser {
    // `usermod --lock` does not change a password that was `never_set`, so it would go unnoticed.
    enum class Password : std::uint8_t { never_set, none, usable };
    std::int64_t id = 0, group_id = 0;
    std::string home = {}, shell = {};
    Password password = Password::usable;  // Apart from its lock.
    bool is_locked = false;
    std::int64_t expires = -1;
    bool lacks_shadow = false;  // Its lock and expiry date are unknown, as while that file is being restored.

    bool has_shell() const;
    bool has_login() const { return has_shell() || password == Password::usable; }
};

struct LocalGroup {
    std::int64_t id = 0;
    Names members = {};
};

struct Tables {
    std::map<std::string, LocalUser> users = {};
    std::map<std::string, LocalGroup> groups = {};
    Names sudoers = {};  // As sudoers writes them: ann, #1000, %staff or %#50.

    // Both also answer for an account that does not exist yet. A system account counts too.
    bool is_privileged_user(std::string const& name, std::int64_t id) const;
    bool is_privileged_group(std::string const& name, std::int64_t id) const;
    // Here the private group of a privileged user counts as well.
    bool is_privileged(Key const& account, std::int64_t id) const;
    // -1 if there is no such account.
    std::int64_t id_of(Key const& account) const;
    // Empty if the ID is free.
    std::string holder_of(bool is_group, std::int64_t id) const;
};

// Lines that are not understood are left out.
Tables parse_tables(std::string_view passwd, std::string_view group, std::string_view shadow);

struct Sudoers {
    Names names = {};
    std::vector<std::string> files = {}, directories = {};  // Those that it includes.
};
// It errs on the side of naming too much.
Sudoers parse_sudoers(std::string_view text);

// The facts about the ordinary accounts, without versions.
Record facts_of(Tables const& tables);

}  // namespace clusterd::accounts
