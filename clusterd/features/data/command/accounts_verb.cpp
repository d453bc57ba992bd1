#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/commands.hpp"
#include "clusterd/features/data/machine/accounts/account_files.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/programs/clusterctl/commands/editing_verbs.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"
#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "config/edit/accounts_edit.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

namespace clusterd::tool {
namespace {

struct AccountsRequest {
    editing::AccountsAddition addition;
    bool dry_run = false;
    ApplyChoices choices;
};

std::string group_for_accounts(Spec const& spec) {
    accounts::AccountSelections const present = accounts::selections_in(spec);
    if (present.size() == 1) return present.front().group;
    if (spec.groups.size() == 1) return spec.groups.front().name;
    throw Stop{exit_usage, "--group is missing. Name the cluster's group whose services rely on the accounts"};
}

// A name that could never follow is a mistake. One that does not exist yet may be created later.
void check_selected_names(editing::AccountsAddition const& addition) {
    accounts::Tables const tables = accounts::look_at_accounts().tables;
    for (accounts::Kind const kind : {accounts::Kind::uid, accounts::Kind::gid})
        for (std::string const& name : kind == accounts::Kind::uid ? addition.users : addition.groups) {
            std::int64_t const id = tables.id_of({kind, name});
            std::string const subject = (kind == accounts::Kind::uid ? "user " : "Unix group ") + printable(name);
            if (id >= 0 && tables.is_privileged({kind, name}, id))
                throw Stop{exit_refused, fmt::format("refused: the {} is {}, and such accounts never follow. Keep it on each node",
                                                     subject, accounts::is_ordinary_id(id) ? "privileged" : "a system account")};
            if (id < 0 && accounts::is_account_name(name))
                fmt::print(stderr, "clusterctl: note: this node has no local {}. It follows once it is created on the owner.\n",
                           subject);
        }
}

void print_following(accounts::Record const& record, Spec const& spec, std::string const& group) {
    accounts::Keys covered;
    for (accounts::AccountSelection const& selection : accounts::selections_in(spec))
        if (selection.group == group) covered.merge(accounts::covered_by(selection, record));
    for (accounts::Kind const kind : {accounts::Kind::uid, accounts::Kind::gid}) {
        procedures::Texts names;
        for (accounts::Key const& account : covered)
            if (account.kind == kind && !accounts::is_removed(record, account)) names.push_back(account.name);
        fmt::print("{} that follow: {}\n", kind == accounts::Kind::uid ? "Users" : "Unix groups",
                   names.empty() ? "none yet" : listed(names));
    }
}

void show_settled_accounts(Options const& options, std::string const& group) {
    Daemon daemon(options.socket);
    Spec const spec = parsed_configuration(daemon.get("/v1/config")).spec;
    std::optional<accounts::Record> record;
    for (NodeSpec const& node : spec.nodes) {
        auto const failure = procedures::failure_from([&] {
            auto const report =
                procedures::unpack<procedures::AccountsReport>(ask_duty(daemon, "accounts/settle", "{}", node.name));
            record = procedures::value_or_stop(accounts::parse_record(report.record));
            for (procedures::AccountProblem const& problem : report.problems)
                fmt::print(stderr, "clusterctl: {}: {}\n",
                           problem.weight == procedures::AccountProblem::Weight::note ? "note" : "warning",
                           printable(problem.message + " " + problem.next));
        });
        if (failure) fmt::print(stderr, "clusterctl: note: {} will catch up later: {}\n", node.name, printable(failure->message));
    }
    if (record) print_following(*record, spec, group);
}

int add_accounts(Options const& options, AccountsRequest request) {
    editing::AccountsAddition& addition = request.addition;
    for (std::vector<std::string>* const names : {&addition.users, &addition.groups, &addition.except}) {
        std::string text = fmt::format("{}", fmt::join(*names, " "));
        std::ranges::replace(text, ',', ' ');
        *names = split_blanks(text);
        for (std::string const& name : *names) {
            std::string plain = name;
            std::ranges::replace_if(plain, [](char letter) { return letter == '*' || letter == '?'; }, 'x');
            if (!accounts::is_account_name(plain))
                throw Stop{exit_usage, fmt::format("'{}': expected the name of a local user or group", printable(name))};
        }
    }
    for (std::string const& name : addition.except)
        if (std::ranges::count(addition.users, name) + std::ranges::count(addition.groups, name) > 0)
            throw Stop{exit_usage, fmt::format("--except {}: the command also selects that name", printable(name))};
    if (is_root_on_a_node(options)) check_selected_names(addition);
    int const code = apply_change(options, request.dry_run, request.choices, [&addition](std::string const& xml, Spec const& spec) {
        if (addition.group.empty()) addition.group = group_for_accounts(spec);
        auto edit = editing::with_accounts(xml, spec, addition);
        if (edit && edit->xml == xml) edit->notes.push_back(fmt::format("{} has this selection already.", edit->resource));
        return edit;
    });
    if (code == exit_done && !request.dry_run && !options.json) show_settled_accounts(options, addition.group);
    return code;
}

}  // namespace

void add_accounts_addition(Syntax const& add, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<AccountsRequest>();
    editing::AccountsAddition& addition = request->addition;
    Syntax const verb = add.add_subcommand("accounts", "Let Unix users and groups follow a group (default: all ordinary ones)");
    verb.add_option("--group", addition.group, "The cluster's group whose services rely on the accounts").type_name("NAME");
    verb.add_option("--user", addition.users, "Select this user; can be repeated").type_name("NAME");
    verb.add_option("--members-of", addition.groups, "Select this Unix group and its members; can be repeated").type_name("NAME");
    verb.add_option("--except", addition.except, "Each node keeps its own user or group of this name; can be repeated")
        .type_name("NAME");
    verb.add_option("--ids", addition.ids, "equal, or any if an account may get another ID where its own is taken")
        .type_name("RULE");
    verb.add_flag("--yes", request->choices.yes,
                  "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
    verb.add_flag("--dry-run", request->dry_run, "Show the changes without making them");
    verb.callback([&options, &chosen, request] { chosen = [&options, request] { return add_accounts(options, *request); }; });
}

}  // namespace clusterd::tool
