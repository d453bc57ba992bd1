#include "clusterd/features/standby/duty/clients/firewall_watch.hpp"

#include "clusterd/operations/procedures/performer.hpp"

namespace clusterd::clients {
namespace {

constexpr Duration firewall_patience = std::chrono::seconds(10);

}  // namespace

void FirewallWatch::compare(procedures::DescribeFirewall served, procedures::Texts virtual_addresses, DutyReply reply) {
    if (!next_) next_.emplace();
    next_->served = std::move(served);
    next_->virtual_addresses = std::move(virtual_addresses);
    if (reply) next_->replies.push_back(std::move(reply));
    if (!running_) begin();
}

void FirewallWatch::forget() {
    is_obsolete_ = true;
    tried_.reset();
    result_ = {};
}

// Without an answer, as from a peer of 0.7.0, the last result stays. An error of the job itself is a result.
template <class Action>
void FirewallWatch::ask_both(Action const& of_owner, Action const& of_standby,
                             std::function<void(std::array<typename Action::Reply, 2>)> done) {
    auto const answers = std::make_shared<std::array<std::optional<Result<std::string>>, 2>>();
    auto const take_both = [this, answers, done = std::move(done)] {
        auto const& [own, peers] = *answers;
        if (!own || !peers) return;
        if (!*own || !*peers || is_obsolete_) return finish();
        std::array<typename Action::Reply, 2> replies;
        auto const failure = procedures::failure_from([&] {
            replies = {procedures::unpack<typename Action::Reply>(procedures::reply_or_stop(**own)),
                       procedures::unpack<typename Action::Reply>(procedures::reply_or_stop(**peers))};
        });
        if (!failure) return done(std::move(replies));
        tried_.reset();
        result_.failure = failure->message;
        finish();
    };
    for (std::size_t const side : {0U, 1U}) {
        DutyRequest request{"data", "ask", procedures::pack(procedures::packed(side == 0 ? of_owner : of_standby))};
        post_.ask(side == 0 ? context_.self : other(context_.self), std::move(request), firewall_patience,
                  [answers, side, take_both](Result<std::string> answer) {
                      answers->at(side) = std::move(answer);
                      take_both();
                  });
    }
}

void FirewallWatch::begin() {
    running_ = std::exchange(next_, std::nullopt);
    is_obsolete_ = false;
    ask_both(running_->served, procedures::DescribeFirewall{}, [this](Outlines outlines) {
        if (outlines == tried_) return finish();
        try_both(std::move(outlines));
    });
}

void FirewallWatch::try_both(Outlines outlines) {
    procedures::TryFirewall const trial = firewalls::plan_trial(outlines[0], outlines[1], running_->virtual_addresses);
    ask_both(trial, trial, [this, trial, outlines = std::move(outlines)](std::array<procedures::Texts, 2> const& rows) {
        tried_ = outlines;
        result_ = {firewalls::compare_access(trial, outlines[0], rows[0], rows[1]), outlines[0].listing, outlines[1].listing};
        finish();
    });
}

void FirewallWatch::finish() {
    Order const done = *std::exchange(running_, std::nullopt);
    compared_();
    for (DutyReply const& reply : done.replies) reply(std::string("{}"));
    if (next_ && !running_) begin();
}

}  // namespace clusterd::clients
