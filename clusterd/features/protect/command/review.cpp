#include "clusterd/features/protect/command/review.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/protect/command/plan_form.hpp"
#include "clusterd/features/protect/command/stages.hpp"
#include "clusterd/features/protect/command/test_moves.hpp"
#include "clusterd/programs/clusterctl/text/console_reports.hpp"

#include <fmt/format.h>

namespace clusterd::tool::protect {
namespace {

constexpr char unanswered_result[] = R"({"unanswered":true})";

std::string downtime_of(Protection const& protection) {
    if (!protection.restarts()) return "Nothing is restarted.";
    return std::string("The application will be down for one restart") +
           (protection.tests() ? ", and for two test moves." : ". No test move will be made.");
}

Texts read_edits(setup::Dialog const& dialog) {
    dialog.say("Type +PATH to add a path, a job or a unit, or -PATH to leave one out. An empty line ends the list.");
    Texts edits;
    for (std::string line; !(line = trim(dialog.read_answer({.text = ">", .prompt_end = " "}))).empty();) edits.push_back(line);
    return edits;
}

// After a mistake, the plan stays as it was.
void edit_protection(Site const& site, Protection& protection, Texts const& edits) {
    auto const failure = site.pair.attempt([&] {
        Request request = protection.request;
        for (std::string const& edit : edits) request.requested = edited_options(request.requested, edit);
        if (!edits.empty()) protection = survey_application(site, request);
    });
    if (failure) return site.pair.warn(fmt::format("{}. The plan is unchanged.", trim_end(failure->message, ". \n")));
    show_protection(site.pair.dialog, protection);
}

bool report_plan(Protection const& protection, std::string const& summary) {
    if (!console_takes_reports()) return false;
    JsonObject form = plan_form(protection.plan, protection.facts, protection.surroundings, protection.request.requested);
    Texts changes = protection.changes() ? planned_changes(protection) : Texts();
    if (protection.tests()) changes.emplace_back(test_moves_step);
    return report_to_console("plan", form.add("summary", summary).add("changes", changes));
}

}  // namespace

void show_plan_rows(setup::Dialog const& dialog, Protection const& protection) {
    if (report_plan(protection, "")) return;
    auto rows = plan_rows(protection.plan, protection.facts, protection.surroundings);
    if (Texts const& without = protection.request.requested.without; !without.empty())
        rows.push_back({"Left out", listed(without) + ". This is remembered, until you name it with --with."});
    if (!protection.facts.named.empty()) rows.push_back({"Parts", parts_in_words(protection.parts, protection.surroundings.peer)});
    dialog.print("\n");
    std::string last;
    for (PlanRow const& row : rows) {
        dialog.say(row.text, fmt::format("{:<9} ", row.label == last ? "" : row.label));
        last = row.label;
    }
    if (!rows.empty()) dialog.print("\n");
}

void show_protection(setup::Dialog const& dialog, Protection const& protection) {
    std::string const address = protection.address.empty() ? "no address" : "the address " + protection.address;
    std::string const summary =
        fmt::format("The group {} will have {}. {}", protection.plan.group, address, downtime_of(protection));
    if (report_plan(protection, summary)) return;
    show_plan_rows(dialog, protection);
    dialog.say(summary);
}

Stop for_lack_of_answer(Stop stop) {
    stop.result = unanswered_result;
    return stop;
}

bool lacks_answer(Stop const& stop) {
    return stop.result == unanswered_result;
}

void confirm_protection(Site const& site, Protection& protection) {
    setup::Dialog const& dialog = site.pair.dialog;
    if (protection.request.requested.yes) return;
    if (!dialog.asks()) throw for_lack_of_answer(data_refusal("without a terminal, this command needs --yes"));
    while (true) {
        std::string const answer(trim(dialog.read_answer({"Continue?", QuestionKind::plan, "", " [y/N/edit]: "})));
        if (answer == "y" || answer == "Y" || answer == "yes") return;
        if (answer.empty() || answer == "n" || answer == "N" || answer == "no")
            throw Stop{exit_failed, "the command was cancelled"};
        if (answer == "e" || answer == "edit")
            edit_protection(site, protection, read_edits(dialog));
        else if (answer[0] == '+' || answer[0] == '-')
            edit_protection(site, protection, {answer});
        else if (answer[0] == '[' && console_takes_reports())
            edit_protection(site, protection, procedures::unpack<Texts>(answer));
        else
            dialog.say("Answer y, n or edit.", "  ", Tone::warn);
    }
}

}  // namespace clusterd::tool::protect
