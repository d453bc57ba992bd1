// Where an <alert> sends mail.
#pragma once

#include <string>

namespace clusterd {

struct MailSpec {
    std::string to;  // Addresses, separated by spaces. It is empty for another kind of alert.
    std::string from, server, user, password_file, ca_file;
    bool operator==(MailSpec const&) const = default;
};

}  // namespace clusterd
