// Finds the people whom a server, such as an FTP server, may log in with their Unix passwords. It blocks, and needs root.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"

namespace clusterd::applications {

struct Person {
    std::string name, home;
    std::uint32_t id = 0;
};

// The local accounts from ID 1000 on that have a password. Administrators are left out, since they have an account on each node.
std::vector<Person> people_with_passwords();

// The file in /etc/pam.d that one of the packages has, or that is named after one of the units. Otherwise the text is empty.
// The files with the names in `unused` do not count.
std::string login_rules_of(Names const& packages, Names const& units, Names const& unused);

// Whether the output of a profile's <pam listing> shows that the server checks no Unix password.
bool has_pam_switched_off(std::string const& listing);

// Whether a service has loaded PAM although no packaged program needs it, as a Python server does. It then has no file of its own
// in /etc/pam.d, and borrows that of `login`.
bool borrows_login_rules(Names const& programs, MachineInventory const& inventory);

}  // namespace clusterd::applications
