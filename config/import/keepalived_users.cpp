// Finds the user as whom keepalived runs a script, and the scripts that it disables because of a user or a file's mode.
// The import may be running on another machine than keepalived, so such a script is kept and reported.
#include "config/import/keepalived_node.hpp"

namespace clusterd::importing {

void KeepalivedNode::read_users() {
    if (auto const text = files_.read("/etc/passwd"))
        for (std::string const& line : split_at(*text, "\n")) users_.insert(line.substr(0, line.find(':')));
    static Statement const default_user{{}, "script_user", {"keepalived_script"}, {}};
    if (script_user_ == nullptr && users_.contains(default_user.word())) script_user_ = &default_user;
}

void KeepalivedNode::report_if_disabled(Statement const& statement, std::vector<std::string> const& command,
                                        Statement const* user) {
    if (command.empty()) return;
    if (user == nullptr) user = script_user_;
    std::string const name = user != nullptr ? user->word() : "";
    auto const file = files_.permissions && command[0].starts_with('/') ? files_.permissions(command[0]) : std::nullopt;
    std::string reason;
    if (name.empty() && script_security_)
        reason = "enable_script_security needs the user keepalived_script, which is not in /etc/passwd";
    else if (!name.empty() && !users_.empty() && !users_.contains(name))
        reason = "the script's user is not in /etc/passwd";
    else if (file && !file->executable)
        reason = "the script is not executable";
    else if (file && script_security_ && name == "root" && !file->only_root_writes)
        reason = "enable_script_security forbids a script that other users than root can change";
    if (reason.empty()) return;
    draft_.remark(statement, Level::differs,
                  reason +
                      ". If that is so on the nodes, keepalived never runs the script, but clusterd would try to. Correct "
                      "the cause or remove the script, and import again on a node");
}

}  // namespace clusterd::importing
