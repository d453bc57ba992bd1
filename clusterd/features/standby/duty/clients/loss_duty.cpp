#include "clusterd/core/membership/cue.hpp"
#include "clusterd/core/model/cause.hpp"
#include "clusterd/core/node/node.hpp"
#include "clusterd/features/standby/duty/clients/heartbeat_loss.hpp"
#include "clusterd/features/standby/duty/duties.hpp"

#include <fmt/format.h>

#include <utility>

namespace clusterd::clients {
namespace {

class LossDuty final : public Duty {
public:
    LossDuty(DutyContext context, DutyPost& post) : context_(std::move(context)), post_(post) {}

    void before(Effect const& effect) override {
        if (auto const* const send = std::get_if<effect::SendHeartbeat>(&effect)) sent_.add(sent_ms(send->heartbeat));
    }

    void see(Event const& event) override {
        auto const* const heard = std::get_if<event::HeartbeatReceived>(&event);
        if (heard == nullptr) return;
        if (std::exchange(peer_, heard->heartbeat.incarnation) != heard->heartbeat.incarnation) received_ = {};
        received_.add(sent_ms(heard->heartbeat), to_ms(context_.node.timing().heartbeat),
                      cue_of(heard->heartbeat).announces_rest());
        if (!timer_ && received_.are_lasting(received_.gaps())) ask_soon();
    }

    void answer(DutyRequest const& request, DutyReply const& reply) override {
        if (request.verb != "confirm") return Duty::answer(request, reply);
        auto const gaps = parse_gaps(request.body);
        if (!gaps) return reply(gaps.failure());
        reply(gaps_json(sent_.with_losses(*gaps)));
    }

private:
    static std::int64_t sent_ms(Heartbeat const& heartbeat) { return to_ms(heartbeat.sent - Instant{0}); }

    void ask_soon() {
        timer_ = context_.loop.at(context_.loop.now().mono + std::chrono::seconds(3), [this] {
            post_.ask(other(context_.self), {"loss", "confirm", gaps_json(received_.gaps())}, std::chrono::seconds(20),
                      [this](Result<std::string> const& line) { judge(parse_gaps(line ? *line : "")); });
        });
    }

    void judge(Result<HeartbeatGaps> const& losses) {
        timer_.reset();
        if (!losses || !received_.are_lasting(*losses)) return post_.report({});
        auto const& nodes = context_.node.spec().nodes;
        post_.report({{Cause::link_flapping,
                       fmt::format("There is packet loss from {} to {}: heartbeats have been getting lost for more than 20 "
                                   "seconds. Clients and health checks may be affected too.",
                                   nodes[at(other(context_.self))].name, nodes[at(context_.self)].name),
                       "Check 'ip -s link', 'tc qdisc' and the firewall on both nodes, and the cables and switch ports."}});
        ask_soon();
    }

    DutyContext context_;
    DutyPost& post_;
    SentHeartbeats sent_;
    ReceivedHeartbeats received_;
    Incarnation peer_ = 0;
    Loop::HandlePtr timer_;  // It exists until the peer has answered.
};

}  // namespace

std::unique_ptr<Duty> make_loss_duty(DutyContext const& context, DutyPost& post) {
    return std::make_unique<LossDuty>(context, post);
}

}  // namespace clusterd::clients
