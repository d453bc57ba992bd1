// Finds the people whom a server, such as an FTP server, may log in with their Unix passwords. It blocks, and needs root.
#pragma once

#include "clusterd/features/protect/machine/facts.hpp"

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

}  // namespace clusterd::applications
