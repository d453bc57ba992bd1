// Sends an alert by SMTP.
#pragma once

#include "clusterd/wire/host_message.hpp"

namespace clusterd {

// Blocks for the alert's timeout at most. A recipient whom the server refuses does not keep the mail from the others.
host::Alerted send_mail(host::Alert const& alert);

}  // namespace clusterd
