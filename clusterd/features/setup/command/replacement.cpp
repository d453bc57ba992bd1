// The dialog and the result of a replacement. See replacement.hpp.
#include "clusterd/features/setup/command/replacement.hpp"

#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/tunnel_survey.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "clusterd/wire/json_builder.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

namespace clusterd::tool::setup {
namespace {

constexpr char const* danger_of_old_key =
    "The old machine still has the cluster's key. If it is started again, it can run the groups a second time.";

void print_replacement_outcome(Session& session) {
    NodeReplacement const& done = session.replacement;
    session.dialog.print("\n");
    session.dialog.say(fmt::format("{} has joined the cluster {}{}", done.stored.nodes.at(1), done.stored.cluster,
                                   done.ready ? "." : ", but cannot take over until the problems above are solved."),
                       "", done.ready ? Tone::good : Tone::warn);
    print_missing_software(session);
    if (!done.stored.replacement.rotates_key)
        session.warn(std::string(danger_of_old_key) + " 'clusterctl key rotate' locks it out.");
    session.say("If the old machine still exists, erase its disk before you connect it to the network again.");
    if (!done.remaining.empty())
        session.dialog.print(fmt::format("To finish, run:\n  clusterctl {}\n", fmt::join(done.remaining, "\n  clusterctl ")));
}

void confirm_replacement(Session& session) {
    if (session.answers.dry_run || !session.dialog.asks()) return;
    if (!session.answers.keep_key) {
        session.dialog.say(std::string(danger_of_old_key) + " A new key locks it out, and interrupts nothing.");
        session.answers.keep_key = !session.dialog.ask_yes_or_no("Rotate the key afterwards?", "yes");
    }
    session.confirm();
    // The old machine may have returned, or packages may have been installed, while the question was open.
    session.plan.warnings.clear();
    inspect_nodes(session, {});
    plan_replacement(session);
}

}  // namespace

int replace_peer(Session& session) {
    session.step.clear();
    prepare_procedure(session, session.command, [&] {
        RunningCluster const cluster = plan_replacement(session);
        print_replacement_plan(session);
        offer_ports_of_replacement(session, cluster);
        test_tunnel_of_replacement(session, cluster);
        confirm_replacement(session);
    });
    if (!session.answers.dry_run) run_procedure(session, replacement_procedure(session.replacement));
    return report_replacement(session);
}

int report_replacement(Session& session) {
    bool const dry_run = session.answers.dry_run;
    if (dry_run)
        session.say("This was a dry run. Nothing was changed.");
    else
        print_replacement_outcome(session);
    if (!session.options.json) return exit_done;
    NodeReplacement& done = session.replacement;
    ReplacementChoices const& choices = done.stored.replacement;
    done.warnings.insert(done.warnings.begin(), session.plan.warnings.begin(), session.plan.warnings.end());
    print_json({{"changed", !dry_run},
                {"dry_run", dry_run},
                {"cluster", done.stored.cluster},
                {"replaced", done.stored.nodes.at(1)},
                {"key_rotated", !dry_run && choices.rotates_key},
                {"ready", done.ready},
                {"missing_packages", choices.missing_packages},
                {"missing_files", choices.missing_programs},
                {"warnings", done.warnings},
                {"steps", JsonValue::encoded(steps_json(replacement_procedure(done)))}});
    return exit_done;
}

}  // namespace clusterd::tool::setup
