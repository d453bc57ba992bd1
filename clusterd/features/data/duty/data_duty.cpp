#include "clusterd/features/data/duty/data_duty.hpp"

#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/operations/adoption_ledger.hpp"
#include "clusterd/operations/procedures/performer.hpp"
#include "clusterd/platform/guard/client.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "config/attributes.hpp"
#include "config/resource_types/data.hpp"

#include <algorithm>
#include <list>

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

class DataDuty final : public Duty {
public:
    DataDuty(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    std::optional<api::Access> needs(std::string_view /*verb*/) const override { return api::Access::all; }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        auto const failure = procedures::failure_from([&] {
            if (request.verb == "look") return look(procedures::unpack<procedures::DataPlace>(request.body), reply);
            if (request.verb == "peer") return ask_peer(procedures::unpack<procedures::DataPlace>(request.body), reply);
            if (request.verb == "perform") return perform(procedures::unpack<procedures::DataRequest>(request.body), reply);
            Duty::answer(request, reply);
        });
        if (failure) reply(Error{failure->message});
    }

private:
    // A look does not wait for the action in progress.
    void look(procedures::DataPlace const& place, DutyReply const& reply) {
        auto const job = looks_.emplace(looks_.end());
        *job = context_.jobs.run("data", pack(packed(procedures::LookAtData{place})), data_look_patience,
                                 [this, job, reply](Result<std::string> const& line) {
                                     reply(line);
                                     looks_.erase(job);
                                 });
    }

    bool peer_owns_group_of(std::string const& path) const {
        ResourceSpec const* const data = data_at(context_.node.spec(), path);
        DecisionPtr const decision = context_.node.decision();
        if (data == nullptr || !decision) return true;
        auto const decided = decision->groups.find(find_by_name(context_.node.spec(), data->name).group->name);
        return decided == decision->groups.end() || decided->second.owner != context_.self;
    }

    void ask_peer(procedures::DataPlace const& place, DutyReply const& reply) {
        NodeIndex const peer = other(context_.self);
        post_.ask(peer, data_look_request(place), data_look_patience, [this, peer, place, reply](Result<std::string> const& line) {
            auto const facts = data_facts_in(line);
            if (!facts) return reply(facts.failure());
            reply(pack(procedures::DataPeer{name_of(context_.node.spec(), peer), peer_owns_group_of(place.path), *facts}));
        });
    }

    // Whether the action would take the data or the unit away from a configured resource.
    bool concerns_configured(procedures::PackedAction const& action) const {
        using namespace procedures;
        Spec const& spec = context_.node.spec();
        if (action.name == RetireData::name) return data_at(spec, unpack<RetireData>(action.body).place.path) != nullptr;
        if (action.name == PrepareData::name) return data_at(spec, unpack<PrepareData>(action.body).place.path) != nullptr;
        if (action.name == ReleaseContainers::name)
            return std::ranges::any_of(unpack<ReleaseContainers>(action.body).containers,
                                       [&spec](HandedContainer const& each) { return has_container(spec, each); });
        return action.name == StartReleasedUnit::name &&
               ops::manages_server(spec, {.unit = unpack<StartReleasedUnit>(action.body).unit});
    }

    // The guard would kill a container that the action starts. The ban ends when the resource's driver has gone.
    bool meets_ban(procedures::PackedAction const& action) const {
        if (action.name != procedures::ReleaseContainers::name) return false;
        auto const release = procedures::unpack<procedures::ReleaseContainers>(action.body);
        return release.is_holder && std::ranges::any_of(release.containers, [this](procedures::HandedContainer const& each) {
                   auto const status = context_.guard.track_object(each.resource, guard::ObjectAction::query, {}, "");
                   return status && status->banned;
               });
    }

    void begin(procedures::PackedAction const& action, Instant deadline) {
        auto const finish = [this](Result<std::string> const& line) {
            outcome_ = line;
            tell(line);
            job_.reset();
        };
        Instant const now = context_.loop.now().mono;
        if (!meets_ban(action))
            job_ = context_.jobs.run("data", pack(action), std::chrono::hours(24 * 7), finish);
        else if (now > deadline)
            finish(Error{"clusterd would still kill the containers. Restart clusterd on that node"});
        else
            ban_timer_ =
                context_.loop.at(now + std::chrono::milliseconds(100), [this, action, deadline] { begin(action, deadline); });
    }

    // A new request ends the action of an earlier one, whose runner has died or is undoing it.
    void perform(procedures::DataRequest const& request, DutyReply const& reply) {
        if (request.id != id_ || id_.empty()) {
            if (concerns_configured(request.action)) return reply(Error{"the resource is still in the cluster's configuration"});
            tell(Error{"another command has interrupted the action"});
            id_ = request.id;
            outcome_.reset();
            job_.reset();
            ban_timer_ = {};
            begin(request.action, context_.loop.now().mono + longest_container_ban);
        }
        if (outcome_) return reply(*outcome_);
        waiting_ = reply;
        timer_ = context_.loop.at(context_.loop.now().mono + std::chrono::seconds(2),
                                  [this] { tell(pack(procedures::ActionAnswer{})); });
    }

    void tell(Result<std::string> const& answer) {
        if (waiting_) std::exchange(waiting_, nullptr)(answer);
    }

    DutyContext const context_;
    DutyPost& post_;
    std::list<std::unique_ptr<Job>> looks_;
    std::string id_;  // Of the newest request. The members below belong to it.
    std::unique_ptr<Job> job_;
    std::optional<Result<std::string>> outcome_;
    DutyReply waiting_;
    Loop::HandlePtr timer_, ban_timer_;
};

}  // namespace

DutyRequest data_look_request(procedures::DataPlace const& place) {
    return {"data", "look", pack(place)};
}

Result<procedures::DataFacts> data_facts_in(Result<std::string> const& answer) {
    using namespace procedures;
    if (!answer) return answer.failure();
    DataFacts facts;
    auto const failure = failure_from([&] {
        auto const outcome = unpack<ActionAnswer>(*answer);
        if (!outcome.error.empty()) throw Stop{exit_failed, outcome.error};
        facts = unpack<DataFacts>(outcome.reply);
    });
    if (failure) return Error{failure->message};
    return facts;
}

std::unique_ptr<Duty> make_data_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<DataDuty>(context, post);
}

}  // namespace clusterd
