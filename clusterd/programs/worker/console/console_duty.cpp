#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/console/standings_keeper.hpp"
#include "clusterd/programs/worker/duties/own_duties.hpp"
#include "clusterd/wire/console_messages.hpp"

#include <list>
#include <map>

namespace clusterd {
namespace {

class ConsoleDuty final : public Duty {
public:
    ConsoleDuty(DutyContext const& context, DutyPost& post)
        : node_(context.node), jobs_(context.jobs), state_directory_(context.paths.state_dir), standings_(context, post) {}

    void peer_connected() override { standings_.tell_peer(); }
    void from_peer(std::string_view payload) override { standings_.take_from_peer(payload); }

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "units" || verb == "services" || verb == "served") return api::Access::look;
        if (verb == "log") return api::Access::operate;  // A log can quote secrets.
        if (verb == "enable" || verb == "disable") return api::Access::all;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        auto const role = needs(request.verb);
        if (!role) return Duty::answer(request, reply);
        auto order = parse_console_request(request.body);
        if (!order) return reply(order.failure());
        order->xml = request.verb != "units" && role != api::Access::all && node_.config() ? node_.config()->xml : "";
        order->state_directory = state_directory_;
        auto& running = running_[*role];
        if (running.size() >= (role == api::Access::all ? 1U : 4U)) return reply(Error{"the node is busy. Try again in a moment"});
        auto const job = running.emplace(running.end());
        *job = jobs_.run("console", request.verb + " " + console_json(*order), std::chrono::minutes(3),
                         [this, role, &running, job, reply](Result<std::string> const& line) {
                             auto const send = [reply, line] { reply(!line || line->starts_with('{') ? line : Error{*line}); };
                             role == api::Access::all ? standings_.update(send) : send();
                             running.erase(job);
                         });
    }

private:
    Node const& node_;
    Jobs& jobs_;
    std::string const state_directory_;
    StandingsKeeper standings_;
    std::map<api::Access, std::list<std::unique_ptr<Job>>> running_;  // By role, so that readers cannot shut an operator out.
};

}  // namespace

std::unique_ptr<Duty> make_console_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<ConsoleDuty>(context, post);
}

}  // namespace clusterd
