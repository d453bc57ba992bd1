// This machine's mail transfer agent, as the script packaging/mail-agent describes and changes it. It blocks, and throws Stop.
#pragma once

#include "clusterd/features/protect/machine/found_paths.hpp"
#include "clusterd/features/protect/machine/inventory.hpp"

namespace clusterd::applications {

// Nothing if the machine has no `sendmail`.
std::optional<MailFacts> find_mail_agent(std::map<std::string, machine::Package> const& installed);

// The answer of DescribeParts to `mail_entry`: the agent's route, or why no mail would leave.
std::string state_of_mail(std::optional<MailFacts> const& agent);

// The unit that the cluster runs, if it has the agent. It need not be running here.
GroupSpec const* group_of_mail(MailFacts const& agent, Spec const& spec);

// Where the agent's aliases or transports deliver to the application, as a clause. Otherwise the text is empty.
std::string delivery_to(MailFacts const& agent, Facts const& facts, Names const& own_packages, MachineInventory const& inventory);

// Whether the application is seen or configured to send mail through this machine.
bool is_set_to_send_mail(ServiceDescription const& own, FoundPaths const& paths, Facts const& facts);

// The actions of the script, apart from `describe`:
//   pack ARCHIVE           stores the agent's settings, with their owners
//   adopt ARCHIVE REACH    takes another machine's settings under this machine's name, and enables and starts the agent
//   permit ADDRESS...      lets these addresses relay
//   forward SERVER SOURCE  makes `sendmail` hand its mail to that server while the queue is sealed
//   release                undoes `forward`
void run_mail_script(Texts const& arguments);

}  // namespace clusterd::applications
