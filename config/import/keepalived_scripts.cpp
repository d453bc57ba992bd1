// Turns keepalived's track_... blocks into health checks of the group, and its notify scripts into hooks.
#include "config/import/keepalived_node.hpp"
#include "config/import/keepalived_stops.hpp"
#include "config/secrets/secret_spans.hpp"
#include "config/text/words.hpp"

#include <fmt/format.h>
#include <algorithm>
#include <cstdlib>

namespace clusterd::importing {
namespace {

constexpr std::size_t max_script_bytes = 64U << 10;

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

// A sync group and its instances may track the same thing. A use without a weight wins, and otherwise the later one.
void add_or_replace_check(std::string const& key, Element const& check, VrrpGroup& group) {
    auto const weight_of = [](Element const& each) { return whole_number(each.get("weight")).value_or(0); };
    auto const [entry, is_new] = group.tracked.try_emplace(key, group.members.size());
    Element& member = is_new ? group.members.emplace_back() : group.members[entry->second];
    if (!is_new && weight_of(member) == 0) return;
    group.priority_range += weight_of(check) - weight_of(member);
    member = check;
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
    } else if (tests_keepalived(statement.word())) {
        draft_.remark(statement, Level::differs,
                      "the command looks for keepalived, which no longer runs, so it will always fail. Remove it, or let it test "
                      "the service itself");
    }
    std::vector<std::string> command = split_keepalived_command(statement.word());
    if (command.empty()) {
        draft_.list(statement, Level::ignored, "the command is empty");
        return {};
    }
    // keepalived passes this form to a shell, and /dev/tcp works only in Bash.
    if (command[0].starts_with('<')) return {"bash", "-c", statement.word()};
    if (std::any_of(command.begin(), command.end(), is_shell_operator)) {
        draft_.remark(statement, Level::differs,
                      "the command has shell syntax, so clusterd runs it with sh -c, as old versions of keepalived did. Current "
                      "versions pass | and > to the program as arguments. Put the command into a script");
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
    Statement const* const user = definition.take("user");
    if (runs_own_script(command) && !script_text(command))
        draft_.remark(*script, Level::note,
                      "the import cannot read this script, and assumes that the nodes have it. If the script stops keepalived to "
                      "force a failover, run the import as "
                      "root on a node that has the script, or the group will not fail over");
    report_if_disabled(*script, command, user);
    bool const runs_as_root = as_user(command, user) == command;
    return as_user(follow_script(command, *script, runs_as_root), user);
}

// The result is empty if the command names no file, or if the file cannot be read or is not text.
std::optional<std::string> KeepalivedNode::script_text(std::vector<std::string> const& command) {
    auto const index = script_file_index(command);
    if (!index) return std::nullopt;
    auto const [entry, is_new] = scripts_.try_emplace(command[*index]);
    if (is_new) {
        draft_.spend(1000);
        auto const text = files_.read(entry->first);
        if (text) draft_.spend(text->size() / 64);
        if (text && text->size() <= max_script_bytes && text->find('\0') == std::string::npos) entry->second = *text;
    }
    if (entry->second) draft_.spend(entry->second->size() / 64);
    return entry->second;
}

// Looks for commands that control keepalived in the script file that `command` runs, and returns the command to run instead.
std::vector<std::string> KeepalivedNode::follow_script(std::vector<std::string> const& command, Statement const& statement,
                                                       bool may_replace_stops) {
    auto const text = script_text(command);
    if (!text) return command;
    auto const [known, is_new] = keepalived_uses_.try_emplace(command[script_file_index(command).value_or(0)]);
    if (is_new) {
        draft_.spend(text->size());
        known->second = find_keepalived_use(*text);
    }
    KeepalivedUse const& use = known->second;
    auto const remark = [&](Level level, int line, std::string const& rest) {
        if (line != 0) draft_.remark(statement, level, fmt::format("line {} of the script {}", line, rest));
    };
    if (use.untranslatable_line != 0 && text->find("\r\n") != std::string::npos) {
        remark(Level::differs, use.untranslatable_line,
               "controls keepalived, but the script has Windows line endings, which a shell misreads. Convert the script, and "
               "import again");
        return command;
    }
    std::vector<std::string> const replaced =
        may_replace_stops && !use.stops.empty() ? with_stops_replaced(command, *text, use) : std::vector<std::string>();
    for (int const line : {use.untranslatable_line, replaced.empty() ? use.first_stop_line : 0}) {
        remark(Level::differs, line,
               "stops or starts keepalived, which moves no group under clusterd. Remove that command. To cause a failover, let a "
               "check exit with a status other than 0");
    }
    remark(Level::note, use.unclear_line, "names keepalived. Check that the script works when keepalived does not run");
    if (replaced.empty()) return command;
    remark(Level::note, use.first_stop_line,
           fmt::format("stops keepalived. Under clusterd, that command creates {0} instead, and all groups leave the node. After a "
                       "repair, run 'rm {0}' where you used to start keepalived. Unlike keepalived, such a node still takes over "
                       "if the other node is lost",
                       stopped_marker));
    first_stop_ = first_stop_.value_or(statement.place);
    return replaced;
}

// A stopped keepalived gives up all its instances, whichever of them tracks the script, and whatever the script's weight is.
void KeepalivedNode::add_marker_checks() {
    if (!first_stop_) return;
    for (VrrpGroup& group : groups) {
        Element check = draft_.element("health", *first_stop_).set("type", "command").set("label", "keepalived-stopped");
        group.members.push_back(check.set("command", join_words(marker_command())).set("failures", "1"));
    }
}

void KeepalivedNode::add_check(Statement& entry, std::string const& kind, Tracking const& tracking) {
    Element check = draft_.element("health", entry.place).set("type", "command").set("label", valid_name(entry.keyword));
    // The placeholder keeps the command in front of the timing attributes.
    check.set("command", "?").set("failures", "1");
    std::vector<std::string> command = carrier_command(entry.keyword);
    TrackWeight weight{kind == "track_file" ? 1 : 0};
    if (kind != "track_interface") {
        Definition& definition = definitions_.at(kind + " " + entry.keyword);
        definition.used = true;
        command = check_command(*definition.statement, check);
        for (Statement const* const written : definition.statement->take_all("weight")) weight.read(written->words);
    }
    weight.read(entry.words);
    if (tracking.clears_weights) weight.value = 0;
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
    draft_.spend(tracking.group.members.size());
    add_or_replace_check(kind + " " + entry.keyword, check, tracking.group);
    // keepalived multiplies the weight of a file by the number in the file.
    if (kind == "track_file" && weight.value != 0) tracking.group.priority_range += address_owner_priority;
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
    std::vector<std::string> command = follow_script(script_command(notify), notify, false);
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
    report_if_disabled(notify, command, &user);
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
        std::optional<Element> hook;
        for (Statement* const notify : owner.take_all(keyword)) {
            if (hook)
                draft_.list(*notify, Level::note, "keepalived uses only the first such script, and so does the import");
            else
                hook = hook_for(*notify, events);
        }
        if (!hook) continue;
        if (std::string_view(keyword) == "notify") {
            hook->set("arguments", is_group ? "keepalived-group" : "keepalived").set("instance", owner.word());
            hook->set("priority", is_group ? "" : owner.take_word("priority"));
        }
        group.members.push_back(*hook);
    }
}

}  // namespace clusterd::importing
