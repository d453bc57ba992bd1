// `apply FILE`, `edit`, `confirm`, and of `plan` what is about a file: another configuration, compared with the one that counts, agreed to, and given to the daemon.
//
// The command names the configuration that the operator's eyes were on: where it was changed meanwhile it is refused.
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/features/data/command/mirrors/mirror_commands.hpp"
#include "clusterd/programs/clusterctl/commands/apply_precautions.hpp"
#include "clusterd/programs/clusterctl/text/change_text.hpp"
#include "clusterd/programs/clusterctl/commands/config_file.hpp"
#include "clusterd/programs/clusterctl/client/daemon.hpp"
#include "clusterd/programs/clusterctl/client/give.hpp"
#include "clusterd/programs/clusterctl/commands/former_addresses.hpp"
#include "clusterd/programs/clusterctl/commands/new_quorum_disk.hpp"
#include "clusterd/programs/clusterctl/commands/own_addresses.hpp"
#include "clusterd/programs/clusterctl/commands/renumber_verb.hpp"
#include "clusterd/programs/clusterctl/commands/share_credentials.hpp"
#include "clusterd/programs/clusterctl/commands/unseen_changes.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/programs/clusterctl/text/questions.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "clusterd/diagnosis/status.hpp"
#include "config/default_access.hpp"
#include "config/defaults_marker.hpp"
#include "config/edit/command_stamp.hpp"
#include "config/parse.hpp"
#include "config/secrets/redact.hpp"
#include "config/text/standard_text.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <unistd.h>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>

namespace clusterd::tool {
namespace {

struct Counts : Configuration {
    std::string xml;
};

Counts what_counts(Options const& options) {
    Daemon daemon(options.socket);
    Counts counts;
    counts.xml = daemon.get("/v1/config");
    auto result = parse_config(counts.xml, "the active configuration", Standing::counts);
    if (!result.spec) throw Stop{exit_failed, "this clusterctl cannot read the active configuration. Check that clusterctl and clusterd have the same version"};
    counts.spec = std::move(*result.spec);
    counts.telling = std::move(result.telling);
    return counts;
}

// What `apply` was told besides the configuration.
struct How {
    bool yes = false;
    Duration confirm{};  // the configuration before comes back after that, unless it is confirmed; 0 = it stays
    std::optional<std::uint64_t> only_over;  // the revision that has to count now
    bool init_quorum = false;  // a new quorum disk or witness is initialised for this cluster
    std::string force = {};    // its path once more, if it may be overwritten
    std::optional<Hash> edited_from = {};  // The configuration that has to be active now.
    AroundApply around = {};
    enum class Source : std::uint8_t { command, editor, file, revision } source = Source::command;
};

// An operator, and the console, see REDACTED in place of each secret.
CheckedFile checked_file_with_secrets(Options const& options, std::string const& path) {
    CheckedFile file = checked_file(path);
    if (!file.xml.contains(redaction_mark)) return file;
    auto whole = with_secrets_of(Daemon(options.socket).get("/v1/config"), file.xml);
    if (!whole) throw Stop{exit_refused, "refused: " + whole.error()};
    return *whole == file.xml ? file : checked_text(std::move(*whole), path);
}

CheckedFile kept_revision(Options const& options, std::uint64_t number) {
    Daemon daemon(options.socket);
    CheckedFile file;
    file.xml = daemon.get(fmt::format("/v1/config/revisions/{}", number));
    auto result = parse_config(file.xml, fmt::format("revision {}", number));
    if (!result.spec) throw Stop{exit_failed, fmt::format("this version of clusterctl cannot read revision {}. Save the revision to a file with 'clusterctl show config --revision {}', correct the file, and apply the file", number, number)};
    file.spec = std::move(*result.spec);
    file.telling = std::move(result.telling);
    return file;
}

void expect_revision(Options const& options, std::uint64_t number) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    if (status->origin.revision != number)
        throw Stop{exit_refused, fmt::format("refused: the active revision is {}, not {}. See 'clusterctl show config --history'", status->origin.revision, number)};
}

// It counts, and is taken back unless somebody says that it is to stay.
bool on_trial(Options const& options) {
    Daemon daemon(options.socket);
    auto const status = parse_status(daemon.get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    return status->confirm_until != 0;
}

int nothing_to_do(Options const& options) {
    std::printf("%s\n", options.json ? outcome_json("", "done", "this configuration is already active").c_str() : "this configuration is already active; nothing to do");
    return exit_done;
}

[[noreturn]] void refuse_to_undo(Options const& options, std::string const& undone) {
    auto const status = parse_status(Daemon(options.socket).get("/v1/status"));
    if (!status) throw Stop{exit_failed, status.error()};
    throw Stop{exit_refused, fmt::format("refused: the file would undo the changes to {}. To apply it anyway, add --revision {}", undone, status->origin.revision)};
}

int apply_checked(Options const& options, CheckedFile file, std::string const& shown_as, How const& how) {
    if (how.only_over) expect_revision(options, *how.only_over);
    Counts const counts = what_counts(options);
    Hash const base = hash_config(counts.xml);
    if (how.edited_from && *how.edited_from != base) throw Stop{exit_refused, "refused: the configuration has just been changed by another command. Run your command again"};
    bool const is_written_by_hand = how.source == How::Source::file || how.source == How::Source::editor;
    std::string const written = is_written_by_hand ? file.xml : std::string();
    if (how.source == How::Source::command || how.source == How::Source::editor) file.xml = editing::with_stamp(file.xml, counts.xml);
    if (stored_text(file.xml, true) == stored_text(counts.xml, true) && (how.confirm.count() != 0 || !on_trial(options))) return nothing_to_do(options);
    if (auto const change = compare(counts.spec, file.spec); !change.fixed.empty())
        throw Stop{exit_refused, fmt::format("refused: these settings cannot be changed while the cluster is running: {}", fmt::join(change.fixed, ", "))};
    if (auto const objection = objection_to_omission(counts.spec, file.spec, file.xml)) throw Stop{exit_refused, "refused: " + *objection};
    advise_renumbering(options, counts.spec, file.spec);
    if (is_written_by_hand) require_encrypted_places(options, counts.spec, file.spec);
    bool const asks = !how.yes && user_can_answer();  // A script has agreed by calling the command.
    // Whoever names the active revision has seen it.
    std::string const undone = is_written_by_hand && !how.only_over ? warn_about_unseen_changes(options, counts.xml, written) : "";
    if (!undone.empty() && !asks) refuse_to_undo(options, undone);
    auto const share_secrets = [&] { share_credentials(options, credential_files(file.spec, file.telling), credential_files(counts.spec, counts.telling)); };
    if (!asks) share_secrets();
    std::optional<NewQuorumDisk> disk;
    if (file.spec.quorum_disk && (file.spec.quorum_disk != counts.spec.quorum_disk || file.spec.witness != counts.spec.witness))
        disk.emplace(options, counts.spec, file.spec, NewQuorumDisk::Wishes{how.init_quorum, how.force, how.confirm.count() != 0});
    Preflight const preflight = ask_both_nodes(options, {counts.xml, counts.spec}, {file.xml, file.spec, file.disables_units});
    if (!options.json) std::printf("Changes that %s makes to cluster %s:\n\n%s", shown_as.c_str(), counts.spec.cluster.c_str(),
                                   change_text(counts, file, node_answers(preflight), stdout_paint()).c_str());
    if (!options.json && disk && disk->needs_initialising()) std::printf("%s will be initialised for this cluster.\n", printable(*file.spec.quorum_disk).c_str());
    warn_about_own_addresses(options, file.spec);
    bool const keeps_former_address = warn_about_former_addresses(counts.spec, file.spec);
    bool const drops_jobs = how.source != How::Source::command && warn_about_dropped_jobs(counts.spec, file.spec);
    bool const risky = show_preflight(options, preflight) || keeps_former_address || drops_jobs;
    if (asks && !user_agrees(!undone.empty() ? "This undoes the changes to " + undone + ". Apply it anyway?" : risky ? "Apply it anyway?" : "Apply it?")) throw Stop{exit_failed, "not applied; nothing was changed"};
    if (asks) share_secrets();
    if (disk) disk->prepare(file.xml.size());
    Command command;
    command.verb = Verb::apply;
    command.config = unread_config(std::move(file.xml));
    command.base = base;
    command.confirm_ms = to_ms(how.confirm);
    auto const give_it = [&] { return give_or_stop(options, command); };
    if (how.around) return how.around(give_it);
    if (!disk) return give_it();
    try {
        int const code = give_it();
        if (code == exit_refused) disk->undo();
        return code == exit_done ? disk->await_vote() : code;
    } catch (Stop const& stop) {
        if (stop.code == exit_refused) disk->undo();  // after any other failure it may be decided yet
        throw;
    }
}

// A copy that is taken away again, unless it holds work that was not applied.
class Draft {
public:
    explicit Draft(std::string const& text) {
        char name[] = "/tmp/cluster-XXXXXX.xml";
        UniqueFd const fd(mkstemps(name, 4));
        if (!fd) throw Stop{exit_failed, fmt::format("cannot create a temporary file for the editor in /tmp: {}", std::strerror(errno))};
        path_ = name;
        if (auto const written = os::write_all(fd.get(), text); !written) throw Stop{exit_failed, fmt::format("cannot write {}: {}", path_, written.error())};
    }
    ~Draft() {
        if (!kept_) unlink(path_.c_str());
    }
    Draft(Draft const&) = delete;
    Draft& operator=(Draft const&) = delete;
    std::string const& path() const { return path_; }
    void keep() { kept_ = true; }

private:
    std::string path_;
    bool kept_ = false;
};

void run_editor(std::string const& path) {
    char const* editor = std::getenv("VISUAL");
    if (!editor || !*editor) editor = std::getenv("EDITOR");
    if (!editor || !*editor) editor = "editor";
    // As git and crontab do: the variable may hold options.
    // A Ctrl-C in it is its own affair, or that of what runs in it.
    auto* const interrupt = std::signal(SIGINT, SIG_IGN);
    auto* const quit = std::signal(SIGQUIT, SIG_IGN);
    auto child = os::ChildProcess::start({.argv = {"sh", "-c", std::string(editor) + " \"$1\"", "sh", path}, .program = "/bin/sh"});
    bool const edited = child && child->reap().success();
    std::signal(SIGINT, interrupt);
    std::signal(SIGQUIT, quit);
    if (!edited)
        throw Stop{exit_failed, fmt::format("the editor ('{}', from VISUAL or EDITOR) failed; nothing was changed", editor)};
}

int edit(Options const& options, How how) {
    how.source = How::Source::editor;
    std::string const before = what_counts(options).xml;
    Draft draft(before);
    run_editor(draft.path());
    try {
        CheckedFile file = checked_file(draft.path());
        if (file.xml == standard_text(before)) return nothing_to_do(options);  // nor is it a word for a configuration on trial
        return apply_checked(options, std::move(file), "the edited configuration", how);
    } catch (Stop& stop) {
        draft.keep();
        stop.message += "\nYour edits were saved. To apply the edits, run: clusterctl apply " + draft.path();
        throw;
    }
}

}  // namespace

int plan_apply(Options const& options, std::string const& path) {
    CheckedFile file = checked_file_with_secrets(options, path);
    Counts const counts = what_counts(options);
    if (counts.xml.find(redaction_mark) != std::string::npos) {  // Not root: compare like with like.
        auto redacted = parse_config(Redactor().configuration(file.xml), path, Standing::counts);
        if (redacted.spec) static_cast<Configuration&>(file) = {std::move(*redacted.spec), std::move(redacted.telling)};
        std::fputs("clusterctl: warning: only root sees secrets, so a changed secret is not shown\n", stderr);
    }
    Preflight const preflight = preview_on_both_nodes(options, {counts.xml, counts.spec}, {file.xml, file.spec});
    std::printf("%s\n", options.json ? with_preflight(change_json(counts, file), preflight).text().c_str()
                                     : fmt::format("Changes that {} would make to cluster {}:\n\n{}", path, counts.spec.cluster,
                                                   change_text(counts, file, node_answers(preflight), stdout_paint())).c_str());
    warn_about_own_addresses(options, file.spec);
    warn_about_former_addresses(counts.spec, file.spec);
    warn_about_dropped_jobs(counts.spec, file.spec);
    warn_about_unseen_changes(options, counts.xml, file.xml);
    if (!options.json) show_preflight(options, preflight);
    auto const objection = objection_to_omission(counts.spec, file.spec, file.xml);
    if (objection) fmt::print(stderr, "clusterctl: apply would refuse the file: {}\n", printable(*objection));
    return compare(counts.spec, file.spec).fixed.empty() && !objection ? exit_done : exit_refused;
}

namespace {

Duration confirm_time(std::string const& text) {
    if (text.empty()) return {};
    auto const parsed = parse_timeout(text);
    if (!parsed || *parsed < std::chrono::seconds(1) || *parsed > std::chrono::hours(24)) throw Stop{exit_usage, fmt::format("--confirm {}: a duration from 1s to 24h is expected", text)};
    return *parsed;
}

}  // namespace

int apply_edit(Options const& options, std::string const& original, CheckedFile file, ApplyChoices const& choices, AroundApply const& around) {
    How how;
    how.around = around;
    how.yes = choices.yes;
    how.init_quorum = choices.init_quorum;
    how.confirm = confirm_time(choices.confirm);
    how.only_over = choices.revision;
    how.edited_from = hash_config(original);
    return apply_checked(options, std::move(file), "this command", how);
}

void add_apply(Syntax const& app, Options const& options, Chosen& chosen) {
    struct Asked {
        std::string path, confirm, force;
        std::optional<std::uint64_t> revision;
        bool yes = false, init_quorum = false, new_defaults = false;
        How how() const { return {yes, confirm_time(confirm), path.empty() ? std::nullopt : revision, init_quorum, force}; }
    };
    auto const asked = std::make_shared<Asked>();
    auto const common = [asked](Syntax const& verb) {
        verb.add_flag("--yes", asked->yes, "Do not ask for confirmation. There is never a prompt if standard input is not a terminal");
        verb.add_option("--confirm", asked->confirm, "Roll back to the previous configuration after DURATION unless you run `clusterctl confirm`. Use this option if the change could cut your own access to the nodes").type_name("DURATION");
        verb.add_flag("--init-quorum", asked->init_quorum, "If the configuration names a new quorum disk or witness, initialise it for this cluster first");
        verb.add_option("--force", asked->force, "With --init-quorum: overwrite existing data. To confirm, give the path of the new quorum disk as the value").type_name("PATH");
    };
    auto const apply = app.add_subcommand("apply", "Apply a new configuration: show the differences, ask for confirmation, and change only the parts that differ");
    apply.add_option("FILE", asked->path, "The XML file; use - for standard input");
    apply.add_option("--revision", asked->revision, "Without FILE: restore revision N (see `show config --history`). With FILE: apply the file only if revision N is still active, even if it undoes changes of commands").type_name("N");
    apply.add_flag("--new-defaults", asked->new_defaults, "").internal();
    common(apply);
    apply.callback([&options, &chosen, asked] {
        chosen = [&options, asked] {
            if (asked->new_defaults && (!asked->path.empty() || asked->revision)) throw Stop{exit_usage, "--new-defaults takes no FILE or --revision"};
            if (asked->new_defaults) return nothing_to_do(options);
            if (asked->path.empty() && !asked->revision) throw Stop{exit_usage, "specify a FILE or --revision N"};
            std::string const shown_as = asked->path.empty() ? fmt::format("revision {}", *asked->revision) : asked->path;
            How how = asked->how();
            how.source = asked->path.empty() ? How::Source::revision : How::Source::file;
            return apply_checked(options, asked->path.empty() ? kept_revision(options, *asked->revision) : checked_file_with_secrets(options, asked->path), shown_as, how);
        };
    });

    auto const edit_verb = app.add_subcommand("edit", "Open the active configuration in your editor (VISUAL or EDITOR), then apply the result");
    common(edit_verb);
    edit_verb.callback([&options, &chosen, asked] { chosen = [&options, asked] { return edit(options, asked->how()); }; });

    auto const confirm = app.add_subcommand("confirm", "Keep the configuration that was applied with --confirm, and cancel its automatic rollback");
    confirm.callback([&options, &chosen] {
        chosen = [&options] {
            Command command;
            command.verb = Verb::confirm;
            return give(options, command);
        };
    });
    add_renumber(app, options, chosen);
}

}  // namespace clusterd::tool
