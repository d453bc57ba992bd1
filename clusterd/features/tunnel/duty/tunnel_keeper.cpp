#include "clusterd/features/tunnel/duty/tunnel_keeper.hpp"

namespace clusterd::tunnel {

using procedures::TunnelOrder;
using procedures::TunnelReport;

TunnelKeeper::TunnelKeeper(DutyContext const& context, bool may_exist, Reported reported)
    : context_(context), reported_(std::move(reported)), task_(context.scheduler, {}, [this] { run(); }) {
    wanted_.node = static_cast<std::uint16_t>(at(context.self));
    if (!may_exist) done_ = wanted_;
}

void TunnelKeeper::want(TunnelOrder order) {
    wanted_ = std::move(order);
    if (!is_settled()) repeat();
}

void TunnelKeeper::run() {
    if (is_settled() && wanted_.links.empty()) return task_.finish();
    TunnelOrder sent = wanted_;
    sent.has_new_key = done_ && !done_->key.empty() && done_->key != sent.key;
    job_ = context_.jobs.run("tunnel", procedures::pack(sent), std::chrono::seconds(30),
                             [this, order = wanted_](Result<std::string> const& line) { finish(order, line); });
}

void TunnelKeeper::finish(TunnelOrder const& order, Result<std::string> const& line) {
    auto const answer = tunnel_message_in<TunnelReport>(line);
    TunnelReport const report = answer ? *answer : TunnelReport{.error = answer.error()};
    // WireGuard follows the peer's packets, so those that were still on the old link may have undone the change.
    bool const has_moved = done_ && !done_->links.empty() && done_->carrier != order.carrier;
    bool const has_failed = !report.error.empty();
    // A repetition that a busy machine has not finished says nothing about the tunnel, which is in the kernel.
    bool const is_no_news = !answer && has_worked_ && done_ == order;
    has_worked_ = is_no_news || !has_failed;
    done_ = order;
    if (order.links.empty())
        task_.set_interval({});
    else if (has_moved || (has_failed && !order.routed.empty()))
        task_.set_interval(std::chrono::seconds(has_moved ? 1 : 10));
    else
        task_.set_interval(std::chrono::minutes(has_failed ? 10 : 1));
    task_.finish();
    if (!is_no_news) reported_(report);
    job_.reset();
}

}  // namespace clusterd::tunnel
