// Passes a proposed configuration to a job on each node, and inspects the standby again when a configuration has become active.
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/duties.hpp"
#include "clusterd/features/standby/model/messages/start_checks.hpp"
#include "clusterd/programs/worker/standby/standby.hpp"

#include <algorithm>
#include <map>
#include <utility>

namespace clusterd {
namespace {

constexpr Duration preflight_patience = std::chrono::seconds(20);
constexpr Duration inspection_after_apply = std::chrono::seconds(3);
constexpr std::size_t most_preflights = 4;

class PreflightDuty final : public Duty {
public:
    PreflightDuty(DutyContext context, DutyPost& post)
        : context_(std::move(context)), post_(post), config_(context_.node.config()) {}

    void follow() override {
        if (std::exchange(config_, context_.node.config()) == context_.node.config()) return;
        inspection_ = context_.loop.at(context_.loop.now().mono + inspection_after_apply, [this] { context_.standby.look(); });
    }

    // The job runs the configuration's OCF agents as root.
    std::optional<api::Access> needs(std::string_view verb) const override {
        return verb == "both" ? std::optional(api::Access::all) : std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.body.size() > largest_preflight_request) return reply(Error{"the request is larger than 1 MiB"});
        if (request.verb == "both") return ask_both(request.body, reply);
        if (request.verb == "here") return inspect(request.body, reply);
        Duty::answer(request, reply);
    }

private:
    void ask_both(std::string const& body, DutyReply const& reply) {
        auto const both = std::make_shared<Preflight>();
        both->nodes.resize(2);
        for (NodeIndex const node : {NodeIndex::a, NodeIndex::b}) {
            auto const take = [both, node, reply, name = name_of(context_.node.spec(), node)](Result<std::string> const& text) {
                auto const found = text ? parse_start_check<PreflightOfNode>(*text) : text.failure();
                both->nodes[at(node)] = found ? *found : PreflightOfNode{.error = found.error()};
                both->nodes[at(node)].node = name;
                if (!both->nodes[at(other(node))].node.empty()) reply(start_check_json(*both));
            };
            post_.ask(node, {"preflight", "here", body}, preflight_patience, take);
        }
    }

    void inspect(std::string body, DutyReply const& reply) {
        if (jobs_.size() >= most_preflights) return reply(Error{"other configurations are being checked. Try again in a moment"});
        std::ranges::replace(body, '\n', ' ');
        std::uint64_t const id = ++last_id_;
        jobs_[id] = context_.jobs.run("preflight", body, preflight_patience, [this, id, reply](Result<std::string> result) {
            reply(std::move(result));
            auto const finished = jobs_.extract(id);
        });
        jobs_[id]->send(name_of(context_.node.spec(), context_.self));
    }

    DutyContext context_;
    DutyPost& post_;
    ConfigPtr config_;
    Loop::HandlePtr inspection_;
    std::map<std::uint64_t, std::unique_ptr<Job>> jobs_;
    std::uint64_t last_id_ = 0;
};

}  // namespace

std::unique_ptr<Duty> make_preflight_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<PreflightDuty>(context, post);
}

}  // namespace clusterd
