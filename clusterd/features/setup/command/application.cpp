#include "clusterd/features/setup/command/application.hpp"

#include "clusterd/features/data/command/mirrors/creation.hpp"
#include "clusterd/features/protect/command/offer.hpp"
#include "clusterd/features/protect/command/review.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/tunnel_survey.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/api.hpp"

#include <fmt/format.h>

#include <algorithm>

namespace clusterd::tool::setup {
namespace {

protect::Request request_of(Answers const& answers) {
    return {protect::normalised_options({.units = answers.protect,
                                         .address = answers.address,
                                         .storage = answers.storage,
                                         .with = answers.with,
                                         .without = answers.without,
                                         .yes = answers.yes,
                                         .dry_run = answers.dry_run,
                                         .no_test = answers.skip_test}),
            answers.root_password_file,
            {},
            {},
            answers.replicate};
}

protect::Site planned_site(Session& session) {
    return {session, nullptr, parsed_configuration(configuration_of(session.plan))};
}

Texts running_units_of(MachineFacts const& machine) {
    Texts units;
    for (UnitFacts const& unit : machine.units)
        if (unit.running) units.push_back(unit.name);
    return units;
}

// Why the services cannot be used as they are, or nothing.
std::string lack_of_services(PairFacts const& facts) {
    for (UnitFacts const& unit : facts[1].units)
        if (!unit.installed && !unit.masked) return fmt::format("{} is not installed on {}.", unit.name, facts[1].name);
    for (UnitFacts const& unit : facts[0].units)
        if (!unit.wrapped_units.empty()) return unit.name + " only starts other units.";
    return {};
}

}  // namespace

void offer_protection(Session& session) {
    Answers& answers = session.answers;
    if (answers.services.empty()) return;
    inspect_nodes(session, answers.units());
    // A service stays on the node where it runs.
    std::size_t const home = running_units_of(session.facts[0]).empty() && !running_units_of(session.facts[1]).empty() ? 1 : 0;
    Texts const state = session.nodes[home]->perform(FindLeftState{answers.units()});
    Answers whole = answers;
    whole.protect = std::exchange(whole.services, {});
    std::string const reason = state.empty() ? lack_of_services(session.facts) : protect::state_sentence(answers.services, state);
    bool const can_offer = running_units_of(session.facts[0]).size() == answers.units().size() && !check_answers(whole);
    // If the other machine only lacks the service, the survey fails anyway, and names the cause.
    bool const has_question = !state.empty() || (!reason.empty() && session.dialog.asks());
    if (can_offer && has_question && protect::accepts_protection(session.dialog, reason, "use --protect in place of --service")) {
        answers = std::move(whole);
        return;
    }
    if (state.empty()) return;
    session.plan.warnings.push_back(protect::state_warning(answers.services, state, ""));
    session.state_left_behind = state;
}

std::optional<protect::Protection> plan_protection(Session& session) {
    if (session.answers.protect.empty()) return std::nullopt;
    session.step = "observe the application";
    protect::Protection protection = survey_application(planned_site(session), request_of(session.answers));
    session.step.clear();
    if (protection.storage.new_mirror_bytes > 0) offer_replication_port(session, first_mirror_port);
    if (auto const port = parse_service_port(protection.database_port); port && !protection.plan.databases.empty())
        offer_replication_port(session, *port);
    if (protection.storage.new_mirror_bytes > 0 || !protection.plan.databases.empty()) test_tunnel_port(session);
    bool const has_data = !protection.plan.data.empty() || !protection.plan.databases.empty();
    if (has_data && session.plan.vote == ThirdVote::gateway) session.plan.shares_data = true;
    return protection;
}

void confirm_with_protection(Session& session, protect::Protection& protection) {
    confirm_protection(planned_site(session), protection);
}

protect::Outcome protect_in_pair(Options const& options, Session const& session, protect::Protection const* agreed) {
    Options local = options;
    local.socket = Options().socket;
    try {
        return protect_application(local, agreed != nullptr ? agreed->request : request_of(session.answers), agreed);
    } catch (Stop& stop) {
        stop.message += "\nThe pair itself is set up.";
        stop.result = R"({"step":"protect the application"})";
        throw;
    }
}

std::int64_t duration_of_test_move(Session& session, protect::Outcome const& application) {
    std::vector<FailoverRecord> moves;
    if (application.tested)
        failure_from([&] { moves = value_or_stop(parse_failovers(session.nodes[0]->perform(QueryDaemon{"/v1/failovers"}))); });
    std::erase_if(moves, [&](FailoverRecord const& each) { return each.group != application.group; });
    auto const latest = std::ranges::max_element(moves, {}, &FailoverRecord::start_wall_ms);
    if (latest == moves.end() || !latest->may_have_succeeded()) return -1;
    std::int64_t total = 0;
    for (auto const& phase : latest->phases) total += std::max<std::int64_t>(phase.ms, 0);
    return total;
}

}  // namespace clusterd::tool::setup
