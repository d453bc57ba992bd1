#include "clusterd/features/data/duty/data_requests.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/model/messages/firewall_trial.hpp"
#include "clusterd/features/tunnel/model/messages/tunnel_messages.hpp"
#include "clusterd/operations/adoption_ledger.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

// The guard keeps a ban for five minutes if an interrupted start may still complete.
constexpr Duration longest_container_ban = std::chrono::seconds(310);

bool has_container(Spec const& spec, procedures::HandedContainer const& container) {
    return std::ranges::any_of(spec.groups, [&container](GroupSpec const& group) {
        return std::ranges::any_of(group.resources, [&container](ResourceSpec const& each) {
            Attributes const given(each.attributes);
            return given.text("engine") == container.engine && given.text("container") == container.name;
        });
    });
}

bool peer_owns_group_of(DutyContext const& context, std::string const& path) {
    ResourceSpec const* const data = data_at(context.node.spec(), path);
    DecisionPtr const decision = context.node.decision();
    if (data == nullptr || !decision) return true;
    auto const decided = decision->groups.find(find_by_name(context.node.spec(), data->name).group->name);
    return decided == decision->groups.end() || decided->second.owner != context.self;
}

// Whether the action would take the data or the unit away from a configured resource.
bool concerns_configured(Spec const& spec, procedures::PackedAction const& action) {
    using namespace procedures;
    if (action.name == RetireData::name) return data_at(spec, unpack<RetireData>(action.body).place.path) != nullptr;
    if (action.name == PrepareData::name) return data_at(spec, unpack<PrepareData>(action.body).place.path) != nullptr;
    if (action.name == TransferData::name) {
        auto const [place, stage] = unpack<TransferData>(action.body);
        ResourceSpec const* const data = data_at(spec, place.path);
        return data != nullptr && (stage == TransferStage::finish ? data->traits.copied : data_home_of(*data) == place.home);
    }
    if (action.name == ReleaseContainers::name)
        return std::ranges::any_of(unpack<ReleaseContainers>(action.body).containers,
                                   [&spec](HandedContainer const& each) { return has_container(spec, each); });
    return action.name == StartReleasedUnit::name &&
           ops::manages_server(spec, {.unit = unpack<StartReleasedUnit>(action.body).unit});
}

// The guard would kill a container that the action starts. The ban ends when the resource's driver has gone.
bool meets_ban(GuardClient& client, procedures::PackedAction const& action) {
    if (action.name != procedures::ReleaseContainers::name) return false;
    auto const release = procedures::unpack<procedures::ReleaseContainers>(action.body);
    return release.is_holder && std::ranges::any_of(release.containers, [&client](procedures::HandedContainer const& each) {
               auto const status = client.track_object(each.resource, guard::ObjectAction::query, {}, "");
               return status && status->banned;
           });
}

}  // namespace

ActionOrder order_data_action(DutyContext const& context, std::string const& body) {
    auto const request = procedures::unpack<procedures::DataRequest>(body);
    auto const may_begin = [&loop = context.loop, &client = context.guard, action = request.action,
                            deadline = context.loop.now().mono + longest_container_ban]() -> Result<bool> {
        if (!meets_ban(client, action)) return true;
        if (loop.now().mono > deadline) return Error{"clusterd would still kill the containers. Restart clusterd on that node"};
        return false;
    };
    bool const is_configured = concerns_configured(context.node.spec(), request.action);
    return {pack(request.action), is_configured ? "the resource is still in the cluster's configuration" : "", request.id,
            may_begin};
}

ActionOrder order_data_look(DutyContext const& /*context*/, std::string const& body) {
    return {pack(packed(procedures::LookAtData{procedures::unpack<procedures::DataPlace>(body)}))};
}

ActionOrder order_data_question(DutyContext const& /*context*/, std::string const& body) {
    using namespace procedures;
    constexpr std::array questions{DescribeFirewall::name, TryFirewall::name, InspectTunnel::name, FindEncryption::name};
    return {body, std::ranges::contains(questions, unpack<PackedAction>(body).name) ? "" : "the question is unknown"};
}

void describe_peer_data(DutyContext const& context, DutyPost& post, std::string const& body, DutyReply const& reply) {
    auto const place = procedures::unpack<procedures::DataPlace>(body);
    NodeIndex const peer = other(context.self);
    post.ask(peer, data_look_request(place), data_look_patience, [context, peer, place, reply](Result<std::string> const& line) {
        auto const facts = data_facts_in(line);
        if (!facts) return reply(facts.failure());
        reply(pack(procedures::DataPeer{name_of(context.node.spec(), peer), peer_owns_group_of(context, place.path), *facts}));
    });
}

DutyRequest data_look_request(procedures::DataPlace const& place) {
    return {"data", "look", pack(place)};
}

Result<procedures::DataFacts> data_facts_in(Result<std::string> const& answer) {
    using namespace procedures;
    if (!answer) return answer.failure();
    DataFacts facts;
    if (auto const failure = failure_from([&] { facts = unpack<DataFacts>(reply_or_stop(*answer)); }))
        return Error{failure->message};
    return facts;
}

}  // namespace clusterd
