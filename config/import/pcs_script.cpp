// Reads a script of pcs or `crm configure` commands as if they were given to an empty cluster. See pacemaker_syntax.hpp.
#include "config/import/pacemaker_syntax.hpp"
#include "config/import/pcs_command.hpp"
#include "config/import/shell_script.hpp"

#include <algorithm>
#include <utility>

namespace clusterd::importing {
namespace {

// Whether the command only shows something, or operates the cluster without configuring it.
bool configures_nothing(PcsCommand const& command) {
    constexpr std::string_view queries = "show config list status describe help ref";
    std::string const topic = command.peek();
    std::string const verb = command.peek(1);
    if (verb.empty() || is_one_of(verb, queries) || command.options.contains("--help") || command.options.contains("-h"))
        return true;
    if (topic == "cluster") return !is_one_of(verb, "setup node edit");
    if (topic == "config") return verb != "restore" && command.peek(2) != "restore";
    if (topic == "node") return verb != "attribute";
    if (topic == "constraint" || verb == "group") return command.peek(2).empty() || is_one_of(command.peek(2), queries);
    return is_one_of(topic, "status host pcsd client qdevice quorum help") ||
           is_one_of(
               verb,
               "cleanup refresh restart failcount debug-* standards providers agents relocate relations fence confirm history");
}

class CommandScript {
public:
    explicit CommandScript(Draft& draft) : draft_(draft) {}

    void add(ShellCommand const& shell) {
        draft_.spend(root.children.size() * (1 + shell.words.size() / 16) / 8);
        std::string const program = shell.words[0].substr(shell.words[0].rfind('/') + 1);
        if (is_one_of(program, "pcs crm") && shell.may_follow_exit && !std::exchange(was_after_exit_, true))
            draft_.report(shell.place, Level::differs,
                          "from here on, commands follow an 'exit'. The import assumes that they ran. If not, remove them");
        if (program == "pcs") return add_pcs(shell);
        auto const has = [&](std::string_view list) {
            return std::ranges::any_of(shell.words, [&](std::string const& word) { return is_one_of(word, list); });
        };
        if (program == "crm" && has("configure")) {
            add_crm({std::ranges::find(shell.words, "configure"), shell.words.end()}, shell);
        } else if (is_one_of(program, "op meta params primitive group colocation order location --group --clone --master") ||
                   (has("op") && has("monitor") && program != "echo")) {
            draft_.report(shell.place, Level::differs,
                          "this line is not a pcs command, and is left out. Check for a missing \\ at the end of the line above");
        } else if ((is_one_of(program, "cibadmin crm_attribute crm_resource crm") && !has("-Q --query -G --cleanup status")) ||
                   (has("resource constraint stonith property") && has("create colocation order location set") &&
                    program != "echo")) {
            draft_.report(shell.place, Level::differs,
                          "this command may change the configuration, but the import does not read it");
        } else if (!std::exchange(has_other_commands_, true)) {
            draft_.report(shell.place, Level::note, "this line and all others that do not call pcs or crm are left out");
        }
    }

    Statement root;
    std::map<std::string, Place> unpushed;  // The key is a file that `pcs -f` has changed.

    void refuse_unknown_values() const {
        if (unknown_.empty()) return;
        std::string names;
        for (std::string const& name : unknown_) names += (names.empty() ? "" : ", ") + name;
        throw Refusal{first_unknown_, (unknown_.size() == 1 ? "the value of " + names + " is" : "the values of " + names + " are") +
                                          " not known, because the import runs nothing. Add --set NAME=VALUE for each variable, "
                                          "or import the output of 'cibadmin --query'"};
    }

private:
    void note_unknown_values(std::string_view word, Place const& place) {
        constexpr std::size_t most_names = 50;
        for (std::size_t mark = word.find(unknown_value_mark); mark != std::string_view::npos;
             mark = word.find(unknown_value_mark)) {
            word.remove_prefix(mark + 1);
            std::string_view const name = word.substr(0, word.find(unknown_value_mark));
            if (name.empty()) throw Refusal{place, "a quotation mark is not closed"};
            if (unknown_.empty()) first_unknown_ = place;
            if (unknown_.size() < most_names) unknown_.emplace(name.substr(0, 64));
            word.remove_prefix(std::min(name.size() + 1, word.size()));
        }
    }

    // After the first unknown value, the commands are only searched for further ones.
    bool check_values(std::span<std::string const> words, ShellCommand const& shell) {
        for (std::string const& word : words) note_unknown_values(word, shell.place);
        if (!std::exchange(was_conditional_, shell.conditional) && shell.conditional)
            draft_.report(
                shell.place, Level::differs,
                "from here on, commands depend on a condition or on a variable's default. The import assumes that they all ran");
        return unknown_.empty();
    }

    void add_crm(std::vector<std::string> const& words, ShellCommand const& shell) {
        if (!check_values(words, shell) || words.size() < 2) return;
        if (is_one_of(words[1], "edit load erase rename modgroup set cib"))
            return draft_.report(shell.place, Level::differs,
                                 "crm configure " + words[1] + ": the import does not apply this command");
        if (words[1] != "delete") return add_crm_statement(words, shell.place, root);
        PcsCommand deletion(shell.place, std::span(words).subspan(1));
        // Unlike pcs, crm keeps the members of a group or clone that it deletes.
        std::erase_if(root.children, [&](Statement const& each) {
            return each.keyword != "primitive" && std::ranges::count(deletion.rest(), each.word()) > 0;
        });
        apply_pcs_resource(deletion, false, root, draft_);
    }

    void add_pcs(ShellCommand const& shell) {
        PcsCommand command(shell.place, std::span(shell.words).subspan(1));
        if (is_one_of(command.peek(1), "cib-push push")) return push(command);
        if (configures_nothing(command)) return;
        std::string const topic = command.next();
        if (topic == "cluster" && command.accept("setup")) return set_up(command);
        if (command.options.contains("--group")) note_unknown_values(command.options["--group"], shell.place);
        if (!check_values(command.rest(), shell)) return;
        if (command.options.contains("-f")) unpushed.emplace(command.options["-f"], shell.place);
        std::string const name = "pcs " + valid_name(topic) + (command.at_pair() ? "" : " " + valid_name(command.peek()));
        if (!apply(topic, command))
            draft_.report(shell.place, Level::differs, name + ": this form of the command has no translation, and is left out");
        else if (!command.done())
            draft_.report(
                shell.place, Level::differs,
                name + ": the end of the command is not understood. Words left out: " + std::to_string(command.rest().size()));
    }

    void push(PcsCommand const& command) {
        std::size_t known = 0;
        for (std::string const& word : command.rest()) known += unpushed.erase(word);
        if (known == 0) draft_.report(command.place, Level::differs, "the import does not read the file that this command pushes");
    }

    bool apply(std::string const& topic, PcsCommand& command) {
        if (is_one_of(topic, "resource stonith")) return apply_pcs_resource(command, topic == "stonith", root, draft_);
        if (topic == "constraint") return apply_pcs_constraint(command, root, draft_);
        if (is_one_of(topic, "alert tag acl")) {
            root.add(command.place, topic == "acl" ? "acl_role" : topic);
            while (!command.done()) command.next();
            return true;
        }
        if (topic != "property" || command.options.contains("--node")) return false;
        Statement& properties = only_child(root, "cluster_property_set", command.place);
        if (command.accept("set")) {
            command.read_pairs(properties);
            return true;
        }
        if (!command.accept("unset")) return false;
        while (!command.done()) PcsCommand(command.place, std::vector{command.next() + "="}).read_pairs(properties);
        return true;
    }

    // The options --node and --cluster can supply what is not known here.
    void set_up(PcsCommand& command) {
        auto const is_known = [](std::string const& word) { return word.find(unknown_value_mark) == std::string::npos; };
        std::string const name = command.options.contains("--name") ? command.options["--name"] : command.next();
        if (is_known(name)) only_child(root, "cluster_property_set", command.place).add(command.place, "cluster-name", {name});
        if (!std::ranges::all_of(command.rest(), is_known)) return;
        while (!command.done() && !command.at_pair() && !command.accept("transport totem quorum")) {
            std::string const names = command.next();
            if (whole_number(names)) continue;  // This is the value of one of Corosync's options.
            Statement& node = root.add(command.place, "node", {names.substr(0, names.find(','))});
            while (command.peek().starts_with("addr=")) node.add(command.place, "addr", {command.next().substr(5)});
        }
    }

    Draft& draft_;
    std::set<std::string> unknown_;
    Place first_unknown_;
    bool was_conditional_ = false;
    bool was_after_exit_ = false;
    bool has_other_commands_ = false;
};

}  // namespace

Statement parse_commands(InputFile const& file, Draft& draft) {
    CommandScript script(draft);
    for (ShellCommand const& command : read_shell_script(file, draft)) script.add(command);
    script.refuse_unknown_values();
    for (auto const& [name, place] : script.unpushed)
        draft.report(place, Level::note, "no cib-push follows this 'pcs -f', but the import assumes that the file was pushed");
    return std::move(script.root);
}

}  // namespace clusterd::importing
