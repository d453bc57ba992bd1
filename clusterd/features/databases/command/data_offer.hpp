// A server that clusterd cannot replicate can run as an ordinary service with <data>.
#pragma once

#include "clusterd/features/databases/command/adoption_survey.hpp"

namespace clusterd::tool {

// The commands that keep a server's data on a mirror in a running pair. `address` may be empty.
std::string mirror_command_for(PackagedDatabase const& server, std::string const& address);
// What a mirror means, with the command to run on `node`.
std::string mirror_offer(std::string const& node, std::string const& command);

// The server of the request is MySQL, or too old. Both throw Stop with the offer.
using MirrorCommand = std::function<std::string(AdoptionPlan const&)>;
void refuse_mysql(AdoptionOptions const& desired, std::array<std::string, 2> const& nodes, AskAboutDatabase const& ask,
                  MirrorCommand const& command);
void refuse_old_server(AdoptionPlan const& plan, MirrorCommand const& command);

}  // namespace clusterd::tool
