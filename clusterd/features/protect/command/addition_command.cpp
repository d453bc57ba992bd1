#include "clusterd/features/protect/command/addition_command.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/features/data/command/encrypted_places.hpp"
#include "clusterd/features/protect/model/resource_addition.hpp"
#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/features/standby/command/closed_ports.hpp"
#include "clusterd/features/standby/command/compare_verb.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "config/parse.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool {

AdditionCommand::AdditionCommand(Options const& options, ApplyChoices const& choices, bool dry_run,
                                 protect::NewDirectories& directories)
    : options_(options),
      choices_(choices),
      directories_(directories),
      pair_(options, choices.yes),
      plan_{.source = pair_.nodes[0]->name, .target = pair_.nodes[1]->name} {
    settle_addition(pair_, dry_run);
}

void AdditionCommand::inspect_service(editing::Addition& addition) {
    plan_.unit = editing::unit_name(addition.subject);
    plan_.command = "add service " + addition.subject;
    if (!is_root_on_a_node(options_))
        return notes_.push_back("Only root on a node can find out where the unit runs, and disable it. Disable it on both nodes.");
    for (auto const& node : pair_.nodes) {
        UnitReply found;
        if (auto const failure = pair_.attempt([&] { found = node->perform(procedures::InspectService{plan_.unit}); }))
            notes_.push_back(fmt::format("It is not known whether {} runs on {} ({}). Disable the unit there.", plan_.unit,
                                         node->name, trim_end(failure->message, ". ")));
        if (!found.enabled.empty()) plan_.retiring.push_back(node->name);
        if (!found.running) continue;
        // The other node may still have the package's default configuration.
        if (running_on_.empty())
            for (auto const& [address, port] : found.listeners) addition.listeners.emplace_back(address, port);
        running_on_.push_back(node->name);
    }
    bool const runs_on_both = std::ranges::count(addition.attributes, editing::Attributes::value_type("runs", "both")) != 0;
    if (runs_on_both) running_on_.clear();
    if (running_on_.empty()) return;
    addition.preferred = running_on_.front();
    if (addition.preferred != plan_.source) std::swap(plan_.source, plan_.target);
}

Result<Done> AdditionCommand::check_placement(editing::Edit& edit) const {
    if (running_on_.empty()) return Done{};
    Status const status = pair_.nodes[0]->status();
    auto const group = std::ranges::find(status.groups, edit.group, &GroupStatus::name);
    NodeIndex const home = procedures::index_in(status, plan_.source);
    bool const is_new = group == status.groups.end();
    if (is_new ? !status.nodes[at(home)].paused : group->owner != other(home)) {
        edit.notes.push_back(fmt::format("{} stays on {}, where it may be restarted once{}.", plan_.unit, plan_.source,
                                         running_on_.size() == 1 ? "" : ". It will be stopped on " + plan_.target));
        return Done{};
    }
    std::string const fact = is_new ? plan_.source + " is paused" : fmt::format("the group {} is on {}", edit.group, plan_.target);
    std::string const remedy = is_new ? "resume " + plan_.source : fmt::format("move {} {}", edit.group, plan_.source);
    if (running_on_.size() == 1)
        return Error{
            fmt::format("{0} runs on {1}, but {2}, so it would be started on the other node without the data of {1}. First run "
                        "'clusterctl {3}', or stop the unit",
                        plan_.unit, plan_.source, fact, remedy)};
    edit.notes.push_back(
        fmt::format("{} will be stopped on {}, because {}. To keep this node's server instead, first run 'clusterctl {}'.",
                    plan_.unit, plan_.source, fact, remedy));
    return Done{};
}

// A service is as private as where it runs, and anything else as on the owner of its group.
procedures::Texts AdditionCommand::check_privacy(Spec const& present, editing::Edit const& edit) const {
    ParseResult const planned = parse_config(edit.xml, "the new configuration", Standing::counts);
    if (!planned.spec) return {};
    require_encrypted_places(pair_, plan_.source, present, *planned.spec);
    Status const status = pair_.nodes[0]->status();
    auto const group = std::ranges::find(status.groups, edit.group, &GroupStatus::name);
    bool const follows_group = running_on_.empty() && group != status.groups.end() && group->owner;
    return require_closed_ports(pair_, follows_group ? status.nodes[at(*group->owner)].name : plan_.source,
                                new_ports(present, *planned.spec));
}

Result<editing::Edit> AdditionCommand::edit(std::string const& xml, Spec const& spec, editing::Addition addition, bool with_files) {
    using Kind = editing::Addition::Kind;
    plan_.command = (addition.kind == Kind::share ? "add share " : "add database ") + addition.subject;
    if (addition.kind == Kind::service) inspect_service(addition);
    auto edit = files_.emplace(options_, choices_, plan_.source, plan_.target).edit(xml, spec, addition, with_files);
    if (!edit || edit->xml == xml) {
        plan_.retiring.clear();
        return edit;
    }
    plan_.resource = edit->resource;
    plan_.group = edit->group;
    if (auto const placed = check_placement(*edit); !placed) return placed.failure();
    if (is_root_on_a_node(options_)) edit->notes.append_range(check_privacy(spec, *edit));
    std::ranges::copy(notes_, std::back_inserter(edit->notes));
    std::ranges::copy(changes_of(addition_procedure(plan_)), std::back_inserter(edit->notes));
    return edit;
}

procedures::Procedure AdditionCommand::procedure(Spec const& proposed) const {
    procedures::ResourceAddition plan = plan_;
    plan.pushes = files_->pushes(proposed);
    return addition_procedure(plan);
}

int AdditionCommand::apply(std::string const& original, CheckedFile file) {
    files_->before_apply();
    procedures::Procedure const steps = procedure(file.spec);
    return apply_edit(options_, original, std::move(file), choices_, [&](std::function<int()> const& give) {
        directories_.keep();
        return steps.final_steps.empty() ? give() : perform(steps, give);
    });
}

// The command's own failure is reported as it is. A resource that fails to start stays in the configuration.
int AdditionCommand::perform(procedures::Procedure steps, std::function<int()> const& give) {
    std::optional<Stop> refusal;
    bool was_given = false;
    std::ranges::find(steps.steps, procedures::StepPhase::configure, &procedures::ProcedureStep::begins)->run =
        [&](procedures::MachinePair& pair) {
            was_given = true;
            refusal = procedures::failure_from(give);
            if (refusal) throw Stop{*refusal};
            if (options_.no_wait) await_earlier_commands(pair);
        };
    auto const failure = procedures::failure_from([&] { run_procedure(pair_, steps); });
    if (failure && !was_given) throw Stop{*failure};
    // The result of a successful command has been printed, and --json has only one.
    if (failure && (!refusal || !pair_.step.empty()))
        fmt::print(stderr, "clusterctl: {}\n", escape_controls(failure->message, Escaping::lines));
    if (refusal) throw Stop{*refusal};
    return failure ? failure->code : exit_done;
}

}  // namespace clusterd::tool
