#include "clusterd/core/node/operator_events.hpp"

#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/core/model/names.hpp"

namespace clusterd {

std::string operator_name(std::string const& user) {
    return user.empty() ? "an operator" : user;
}

namespace {

std::string hold_in_words(Command const& command) {
    if (command.to.empty()) return (command.on ? "pin " : "unpin ") + command.target;
    return (command.on ? "stop the server of " : "start the server of ") + command.target + " on " + command.to;
}

}  // namespace

Reason command_event(Command const& command) {
    std::string const user = operator_name(command.user);
    std::string const comment = because(command);
    if (command.verb == Verb::outdate) {
        return command.on ? reasons::replica_marked_outdated(command.target, command.to, comment)
                          : reasons::replica_mark_cleared(command.target, user, comment);
    }
    if (command.verb == Verb::accept_loss) return reasons::operator_accepted_loss(user, command.target, command.to, comment);
    if (command.verb == Verb::hold) return reasons::operator_gave_command(user, hold_in_words(command), comment);
    if (is_copy_verb(command.verb)) {
        std::string const typed = "copy " + std::string(word(command.verb)) + " " + command.target;
        return reasons::operator_gave_command(user, command.to.empty() ? typed : typed + " --node " + command.to, comment);
    }
    std::string const arguments = command.target + (command.to.empty() ? "" : " to " + command.to);
    if (command.verb == Verb::move) return reasons::operator_moved_group(user, arguments, comment);
    std::string verb(word(command.verb));
    if (command.verb == Verb::maintenance) verb += command.on ? " on" : " off";
    std::string const option = command.drain ? " --drain" : command.failback ? " --failback" : "";
    return reasons::operator_gave_command(user, verb + (arguments.empty() ? "" : " " + arguments) + option, comment);
}

Reason apply_began_event(Command const& command, std::set<std::string> const& stopping) {
    return reasons::operator_began_apply(operator_name(command.user), listed(stopping), because(command));
}

Reason apply_finished_event(Command const& command) {
    return reasons::operator_applied_config(operator_name(command.user), because(command));
}

}  // namespace clusterd
