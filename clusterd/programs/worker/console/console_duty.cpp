#include "clusterd/programs/worker/console/console_duty.hpp"

#include "clusterd/core/node/node.hpp"
#include "clusterd/wire/console_messages.hpp"

#include <list>
#include <map>

namespace clusterd {
namespace {

class ConsoleDuty final : public Duty {
public:
    explicit ConsoleDuty(DutyContext const& context) : node_(context.node), jobs_(context.jobs) {}

    std::optional<api::Access> needs(std::string_view verb) const override {
        if (verb == "units" || verb == "services") return api::Access::look;
        if (verb == "log") return api::Access::operate;  // A log can quote secrets.
        if (verb == "enable" || verb == "disable") return api::Access::all;
        return std::nullopt;
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        auto const role = needs(request.verb);
        if (!role) return Duty::answer(request, reply);
        auto order = parse_console_request(request.body);
        if (!order) return reply(order.failure());
        order->xml = (request.verb == "log" || request.verb == "services") && node_.config() ? node_.config()->xml : "";
        auto& running = running_[*role];
        if (running.size() >= (role == api::Access::all ? 1U : 4U)) return reply(Error{"the node is busy. Try again in a moment"});
        auto const job = running.emplace(running.end());
        *job = jobs_.run("console", request.verb + " " + console_json(*order), std::chrono::minutes(3),
                         [&running, job, reply](Result<std::string> const& line) {
                             reply(!line || line->starts_with('{') ? line : Error{*line});
                             running.erase(job);
                         });
    }

private:
    Node const& node_;
    Jobs& jobs_;
    std::map<api::Access, std::list<std::unique_ptr<Job>>> running_;  // By role, so that readers cannot shut an operator out.
};

}  // namespace

std::unique_ptr<Duty> make_console_duty(DutyContext const& context, DutyPost& /*post*/) {
    return std::make_unique<ConsoleDuty>(context);
}

}  // namespace clusterd
