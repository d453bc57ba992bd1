#include "clusterd/programs/worker/permit/gates_duty.hpp"

#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/model/names.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/programs/worker/permit/enforcement.hpp"

#include <utility>

namespace clusterd {
namespace {

class GatesDuty final : public Duty {
public:
    GatesDuty(std::string node, DutyPost& post, Enforcement const& enforcement)
        : node_(std::move(node)), post_(post), enforcement_(enforcement) {}

    // Every heartbeat is an event, so no timer is needed. Without a problem, nothing is allocated or sent.
    void see(Event const& /*event*/) override {
        std::vector<Finding> found;
        for (std::string const& problem : {enforcement_.gate_problem(), enforcement_.port_gate().problem()})
            if (!problem.empty()) found.push_back({.cause = Cause::address_gate, .message = "On " + node_ + ": " + problem});
        post_.report(std::move(found));
    }

private:
    std::string node_;
    DutyPost& post_;
    Enforcement const& enforcement_;
};

}  // namespace

std::unique_ptr<Duty> make_gates_duty(DutyContext const& context, DutyPost& post, Enforcement const& enforcement) {
    return std::make_unique<GatesDuty>(name_of(context.node.spec(), context.self), post, enforcement);
}

}  // namespace clusterd
