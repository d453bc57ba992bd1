// Turns the session's plan into the input of the steps. See session.hpp.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "clusterd/features/setup/command/file_copies.hpp"
#include "clusterd/features/setup/command/plan_output.hpp"
#include "clusterd/features/setup/command/port_offer.hpp"
#include "clusterd/features/setup/command/session.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/key.hpp"

namespace clusterd::tool::setup {

std::string host_like_the_peer(Answers const& answers, std::string const& address) {
    return answers.peer.substr(0, answers.peer.find('@') + 1) + address;
}

void order_pair(Session& session) {
    Plan const& plan = session.plan;
    Answers const& answers = session.answers;
    NewPair& order = session.order;
    order.link = {plan.links.back().ends[0].address, plan.links.back().ends[1].address};
    order.stored = {
        plan.cluster, {plan.nodes[0], plan.nodes[1]}, {host_like_the_peer(answers, order.link[0]), answers.peer}, answers.witness};
    if (session.peer_is_first) order.stored.hosts = {answers.peer, host_like_the_peer(answers, order.link[1])};
    order.vote = plan.vote;
    order.place = {plan.vote_target, plan.access};
    order.vote_description = vote_description(plan);
    order.overwrite = !answers.overwrite.empty();
    order.files = plan.files;
    order.key =
        session.facts[session.peer_is_first ? 1 : 0].key_id.empty() ? new_key_text() : value_or_stop(os::read_file(key_path, 4096));
    order.permit = plan.timing.permit;
    order.configuration = [&session] {
        session.plan.vote_target = session.order.place.path;
        return configuration_of(session.plan);
    };
    order.open_witness_port = [&session] { return offer_witness_port(session); };
}

void order_first_group(Session& session) {
    Plan const& plan = session.plan;
    FirstGroup& group = session.group;
    group.name = plan.group;
    group.units = {units_to_release(session.facts[0]), units_to_release(session.facts[1])};
    group.ran_on_both = !plan.shares_data && !plan.units.empty();
    for (MachineFacts const& machine : session.facts)
        for (UnitFacts const& unit : machine.units) group.ran_on_both = group.ran_on_both && unit.running;
    group.has_health_check = plan.port != 0;
    group.client = {format_address(plan.address.address), plan.port};
    group.unequal_sets = unequal_sets(plan.copy);
    if (!plan.copy.sets.empty())
        group.copy_description = fmt::format("Keep the files above equal on both nodes. {}",
                                             fmt::join(describe_first_copy(plan.copy, plan.nodes[0], plan.nodes[1]), " "));
    if (!session.answers.skip_test && session.state_left_behind.empty())
        group.test = tests_a_takeover(plan) ? SetupTest::takeover : SetupTest::move;
}

}  // namespace clusterd::tool::setup
