// Sends an alert by SMTP.
#pragma once

#include "clusterd/wire/host_message.hpp"

#include <string>

namespace clusterd {

// Blocks for the alert's timeout at most. Returns the error, or an empty string if the server accepted the mail.
std::string send_mail(host::Alert const& alert);

}  // namespace clusterd
