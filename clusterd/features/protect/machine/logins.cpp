#include "clusterd/features/protect/machine/logins.hpp"

#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/run_program.hpp"

#include <grp.h>
#include <pwd.h>
#include <shadow.h>
#include <algorithm>

namespace clusterd::applications {

std::vector<Person> people_with_passwords() {
    Names candidates;
    ::setspent();
    while (spwd const* const entry = ::getspent())
        if (entry->sp_pwdp[0] == '$') candidates.insert(entry->sp_namp);
    ::endspent();
    for (char const* const name : {"sudo", "wheel", "admin"})
        if (group const* const administrators = ::getgrnam(name))
            for (char* const* member = administrators->gr_mem; *member != nullptr; ++member) candidates.erase(*member);
    std::vector<Person> people;
    for (std::string const& name : candidates)
        if (passwd const* const user = ::getpwnam(name.c_str()); user != nullptr && user->pw_uid >= 1000)
            people.push_back({name, user->pw_dir, user->pw_uid});
    return people;
}

std::string login_rules_of(Names const& packages, Names const& units, Names const& unused) {
    Texts files = machine::paths_matching("/etc/pam.d/*");
    std::erase_if(files, [&unused](std::string const& file) { return unused.contains(file_name_of(file)); });
    auto owners = machine::package_manager().owners({files.begin(), files.end()}).value_or(std::map<std::string, std::string>());
    for (std::string const& file : files)
        if (packages.contains(owners[file]) ||
            std::ranges::any_of(units, [&file](std::string const& unit) { return stem_of_unit(unit) == file_name_of(file); }))
            return file;
    return {};
}

bool has_pam_switched_off(std::string const& listing) {
    auto const settings = os::output_of(machine::words_between(listing, " "), os::system_query);
    return settings && std::ranges::none_of(machine::effective_lines("", *settings), [](std::string const& line) {
               return std::ranges::any_of(machine::words_between(line, " \t={}"),
                                          [](std::string const& word) { return word == "pam" || word == "shadow"; });
           });
}

bool borrows_login_rules(Names const& programs, MachineInventory const& inventory) {
    auto const has = [&programs](Texts const& patterns) {
        return std::ranges::any_of(programs, [&patterns](std::string const& path) { return matches_any(patterns, path); });
    };
    if (!has({"*/libpam.so*"}) || has({"*/su", "*/runuser", "*/sudo", "*/systemd/systemd*"})) return false;
    auto const owners = machine::package_manager().owners(programs);
    return owners && std::ranges::none_of(*owners, [&inventory](auto const& owner) {
               auto const package = inventory.packages.find(owner.second);
               return package != inventory.packages.end() && !owner.second.starts_with("libpam") &&
                      std::ranges::any_of(package->second.depends,
                                          [](std::string const& name) { return name == "libpam0g" || name == "pam"; });
           });
}

}  // namespace clusterd::applications
