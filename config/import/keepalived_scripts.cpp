// Turns keepalived's track_... blocks into health checks of the group, and its notify scripts into hooks.
#include "config/import/keepalived_node.hpp"
#include "config/secret_spans.hpp"
#include "config/words.hpp"

#include <algorithm>
#include <cstdlib>

namespace clusterd::importing {
namespace {

struct TrackWeight {
    std::int64_t value = 0;
    bool reversed = false;

    void read(std::vector<std::string> const& words) {
        for (std::string const& word : words) {
            value = whole_number(word).value_or(value);
            if (word == "reverse" || word == "noreverse") reversed = word == "reverse";
        }
    }
};

std::vector<std::string> process_command(Statement& definition) {
    Statement const* const process = definition.take("process");
    std::vector<std::string> const words = process != nullptr ? process->words : definition.words;
    bool const whole_line = definition.take("full_command") != nullptr || words.size() > 1;
    std::string pattern;
    for (std::string const& word : words) {
        if (!pattern.empty()) pattern += ' ';
        for (char const character : word) {
            if (std::string_view(".[]()*+?{}|^$\\").find(character) != std::string_view::npos) pattern += '\\';
            pattern += character;
        }
    }
    std::vector<std::string> command{"pgrep", whole_line ? "-f" : "-x", whole_line ? "^" + pattern + "( |$)" : pattern};
    std::string const quorum = definition.take_word("quorum", "1");
    if (quorum == "1") return command;
    return {"sh", "-c", R"sh(test "$(pgrep -c "$1" "$2")" -ge "$3")sh", "sh", command[1], command[2], quorum};
}

bool is_shell_operator(std::string const& word) {
    return is_one_of(word, "| || && ; < > >> 2>&1 &> >/* 2>/* &>/*");
}

// Word processors and web pages put typographic quotes in the place of " and ', sometimes only at the end of the command.
bool has_typographic_quoting(std::string_view text) {
    constexpr std::string_view closing = "”";
    bool const only_closed = text.ends_with(closing) && text.find("“") == std::string_view::npos;
    return only_closed || is_one_of(text, "“* ”* „* ‘* ’* ‚* «* »*");
}

// Whether a part of the command line looks like `systemctl stop keepalived` or `pkill keepalived`.
bool stops_keepalived(std::string const& line) {
    for (std::string const& command : split_at(line, ";|&\n")) {
        std::vector<std::string> words = split_at(command, " \t\"'`()<");
        for (std::string& word : words) word.erase(0, word.rfind('/') + 1);
        auto const has = [&](std::string_view list) {
            return std::any_of(words.begin(), words.end(), [&](std::string const& word) { return is_one_of(word, list); });
        };
        if (!has("keepalived keepalived.service keepalived.pid keepalived@*")) continue;
        if (has("stop restart") || (has("disable mask") && has("--now"))) return true;
        bool const harmless_signal = has("-0 0 -s0 -1 -HUP -SIGHUP HUP SIGHUP -USR* -SIGUSR* USR* SIGUSR*");
        if (has("kill killall pkill") && !harmless_signal) return true;
    }
    return false;
}

// Whether the command seems to run a script of the administrator, and not only programs of the distribution.
bool runs_own_script(std::vector<std::string> const& command) {
    if (command.empty()) return false;
    if (command[0].starts_with('/') && !is_one_of(command[0], "/bin/* /sbin/* /usr/bin/* /usr/sbin/*")) return true;
    return std::any_of(command.begin(), command.end(),
                       [](std::string const& word) { return word.ends_with(".sh") || word.ends_with(".py"); });
}

// Whether the word after a notify script is clearly an argument or shell syntax, and not the name of a user.
bool is_misplaced_argument(std::string const& word) {
    return word.find_first_of(";|&/= ") != std::string::npos || is_one_of(word, "-* MASTER BACKUP FAULT STOP");
}

}  // namespace

std::vector<std::string> KeepalivedNode::script_command(Statement& statement) {
    if (has_typographic_quoting(statement.word())) {
        draft_.list(statement, Level::note,
                    "keepalived does not accept typographic quotes, and never runs this command. The command is left out. "
                    "To use it, write straight quotes (\") and import again");
        return {};
    }
    if (stops_keepalived(statement.word())) {
        draft_.remark(statement, Level::differs,
                      "the command stops or restarts keepalived, which moves no group under clusterd. Remove that part. To cause "
                      "a failover, let a check exit with a status other than 0");
    }
    std::vector<std::string> command = split_keepalived_command(statement.word());
    if (command.empty()) {
        draft_.list(statement, Level::ignored, "the command is empty");
        return {};
    }
    // keepalived passes this form to a shell, and /dev/tcp works only in Bash.
    if (command[0].starts_with('<')) return {"bash", "-c", statement.word()};
    if (std::any_of(command.begin(), command.end(), is_shell_operator)) {
        draft_.remark(statement, Level::note,
                      "the command has shell syntax, so clusterd runs it with sh -c, as old versions of keepalived did. Current "
                      "versions pass | and > to the program as arguments");
        return {"sh", "-c", statement.word()};
    }
    return command;
}

std::vector<std::string> KeepalivedNode::as_user(std::vector<std::string> command, Statement const* user) const {
    if (user == nullptr) user = script_user_;
    if (command.empty() || user == nullptr || user->words.empty() || user->word() == "root") return command;
    std::vector<std::string> prefix{"runuser", "-u", user->word()};
    std::string const group = user->word(1).substr(user->word(1).starts_with(':') ? 1 : 0);
    if (!group.empty()) prefix.insert(prefix.end(), {"-g", group});
    prefix.emplace_back("--");
    command.insert(command.begin(), prefix.begin(), prefix.end());
    return command;
}

// Also sets the timing attributes of `check`.
std::vector<std::string> KeepalivedNode::check_command(Statement& definition, Element& check) {
    draft_.spend(10 * definition.children.size());
    if (definition.keyword == "vrrp_track_process") return process_command(definition);
    if (definition.keyword != "vrrp_script")
        return {"sh", "-c", R"sh(test ! -s "$1" || test "$(cat "$1")" -eq 0)sh", "sh", definition.take_word("file")};
    std::string const interval = keepalived_seconds(definition.take_word("interval", "1"));
    std::string const timeout = definition.take_word("timeout", "0");
    check.set("every", interval).set("timeout", timeout == "0" ? interval : keepalived_seconds(timeout));
    check.set("failures", definition.take_word("fall", "1")).set("rise", definition.take_word("rise"));
    Statement* const script = definition.take("script");
    if (script == nullptr) return {};
    std::vector<std::string> const command = script_command(*script);
    if (!command.empty() && script->words.size() > 1)
        draft_.remark(*script, Level::note,
                      "keepalived ignores the arguments because the command has no quotes, and so does the import");
    if (runs_own_script(command))
        draft_.remark(*script, Level::note,
                      "the import does not read this script. If the script stops keepalived to force a failover, change the script "
                      "to exit with 1 instead, or the group will not fail over");
    return as_user(command, definition.take("user"));
}

void KeepalivedNode::add_check(Statement& entry, std::string const& kind, Tracking const& tracking) {
    Element check = draft_.element("health", entry.place).set("type", "command").set("label", valid_name(entry.keyword));
    // The placeholder keeps the command in front of the timing attributes.
    check.set("command", "?").set("failures", "1");
    std::vector<std::string> command = carrier_command(entry.keyword);
    TrackWeight weight{kind == "track_file" ? 1 : 0};
    if (kind != "track_interface") {
        auto const found = definitions_.find(kind + " " + entry.keyword);
        if (found == definitions_.end())
            return draft_.list(entry, Level::note, "no check of this name is defined, so keepalived ignores the line too");
        found->second.used = true;
        command = check_command(*found->second.statement, check);
        if (Statement const* const written = found->second.statement->take("weight")) weight.read(written->words);
    }
    weight.read(entry.words);
    if (command.empty()) return draft_.list(entry, Level::ignored, "the check has no command");
    if (weight.value != 0 && !tracking.weights_apply)
        return draft_.list(entry, Level::note,
                           "keepalived ignores a weighted check of an instance in a sync group, and so does the import");
    if (kind == "track_file" && weight.value != 0) {
        if ((weight.value > 0) != weight.reversed)
            return draft_.list(entry, Level::differs, "a file whose number raises the priority has no translation");
        weight.reversed = false;
        draft_.remark(entry, Level::note, "any number other than 0 counts as one failure; the number does not multiply the weight");
    }
    if (weight.reversed) command.insert(command.begin(), {"sh", "-c", "! \"$@\"", "sh"});
    check.set("command", draft_.command(command, entry));
    check.set("weight", weight.value == 0 ? "" : std::to_string(std::abs(weight.value)));
    if (weight.value == 0)
        draft_.remark(entry, Level::note, "if the check fails on both nodes, clusterd keeps the group online, unlike keepalived");
    std::vector<Element>& members = tracking.group.members;
    draft_.spend(members.size());
    auto const same = [&](Element const& member) { return member.attributes == check.attributes; };
    if (std::none_of(members.begin(), members.end(), same)) members.push_back(check);
}

void KeepalivedNode::add_checks(Statement& owner, Tracking const& tracking) {
    for (char const* const kind : {"track_script", "track_process", "track_file"})
        for (Statement* const entry : owner.take_entries(kind)) add_check(*entry, kind, tracking);
    std::string const own_interface = owner.keyword == "vrrp_instance" ? owner.take_word("interface") : "";
    for (Statement* const entry : owner.take_entries("track_interface")) {
        if (entry->keyword == own_interface)
            draft_.list(*entry, Level::ignored, "this is the instance's own interface, so keepalived ignores the line too");
        else
            add_check(*entry, "track_interface", tracking);
    }
}

std::optional<Element> KeepalivedNode::hook_for(Statement& notify, char const* events) {
    std::vector<std::string> command = script_command(notify);
    if (command.empty()) return std::nullopt;
    Statement user = script_user_ != nullptr ? *script_user_ : Statement();
    if (notify.words.size() > 1) user.words.assign(notify.words.begin() + 1, notify.words.end());
    if (is_misplaced_argument(user.word()) || has_typographic_quoting(user.word())) {
        draft_.list(notify, Level::note,
                    "the second word must be a user name, so keepalived never runs this script. It is left out. To pass "
                    "arguments, put the whole command in straight quotes (\") and import again");
        return std::nullopt;
    }
    if (notify.words.size() > 1 && user.word() != "root") {
        draft_.remark(notify, Level::note,
                      "the second word names the user who runs the script, and is not an argument. If that user does not exist, "
                      "keepalived never runs the script, and the hook fails");
    }
    // The attribute `user` names no group, and only root can read the file into which a command with a secret is moved.
    if (user.words.size() > 1 || !find_secrets(join_words(command)).empty()) {
        command = as_user(command, &user);
        user.words.clear();
    }
    // keepalived sets no time limit for a notify script, so the hook gets a generous one.
    Element hook = draft_.element("hook", notify.place).set("on", events).set("command", draft_.command(command, notify));
    return hook.set("timeout", "1min").set("user", user.word() == "root" ? "" : user.word());
}

void KeepalivedNode::add_hooks(Statement& owner, VrrpGroup& group) {
    bool const is_group = owner.keyword == "vrrp_sync_group";
    std::pair<char const*, char const*> const transitions[] = {
        {"notify_master", "start"},
        {"notify_backup", "stop"},
        {"notify_fault", "fail"},
        {"notify_stop", "shutdown"},
        {"notify", is_group ? "start stop fail" : "start stop fail shutdown"}};
    for (auto const& [keyword, events] : transitions) {
        Statement* const notify = owner.take(keyword);
        std::optional<Element> hook = notify != nullptr ? hook_for(*notify, events) : std::nullopt;
        if (!hook) continue;
        if (notify->keyword == "notify") {
            hook->set("arguments", is_group ? "keepalived-group" : "keepalived").set("instance", owner.word());
            hook->set("priority", is_group ? "" : owner.take_word("priority"));
        }
        group.members.push_back(*hook);
    }
}

}  // namespace clusterd::importing
