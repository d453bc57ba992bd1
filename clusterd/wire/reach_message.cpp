#include "clusterd/wire/reach_message.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {
namespace reach_wire {

struct Round {
    bool has_router = false, router_answers = false, router_is_prompt = false;
    std::vector<std::string> answered = {}, unanswered = {};
};
BOOST_DESCRIBE_STRUCT(Round, (), (has_router, router_answers, router_is_prompt, answered, unanswered))

}  // namespace reach_wire

std::string reach_json(event::ReachObserved const& round) {
    using Router = event::ReachObserved::Router;
    reach_wire::Round sent{.has_router = round.router != Router::none,
                           .router_answers = round.router == Router::answers,
                           .router_is_prompt = round.router_is_prompt};
    for (auto const& [resource, answered] : round.addresses) (answered ? sent.answered : sent.unanswered).push_back(resource);
    return json_fields::write(json_fields::object_of(sent));
}

Result<event::ReachObserved> parse_reach(std::string_view text) {
    return json_fields::read<event::ReachObserved>(text, "the peer's probes", [](json_fields::Fields const& all) {
        using Router = event::ReachObserved::Router;
        auto const sent = json_fields::read_struct<reach_wire::Round>(all);
        if (sent.answered.size() + sent.unanswered.size() > most_probed_addresses) throw json_fields::Bad("too many addresses");
        event::ReachObserved round{.router_is_prompt = sent.router_is_prompt};
        if (sent.has_router) round.router = sent.router_answers ? Router::answers : Router::silent;
        for (std::string const& resource : sent.unanswered) round.addresses[resource] = false;
        for (std::string const& resource : sent.answered) round.addresses[resource] = true;
        return round;
    });
}

}  // namespace clusterd
