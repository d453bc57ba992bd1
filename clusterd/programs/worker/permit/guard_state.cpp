#include "clusterd/programs/worker/permit/guard_state.hpp"

#include <utility>

namespace clusterd {
namespace {

char const* service_status_line(Role role) {
    if (role == Role::joined) return "joined with the other node";
    if (role == Role::alone) return "alone: running without the other node";
    return "seeking: no quorum, trying to reach the other node or to get the third vote";
}

}  // namespace

GuardState::GuardState(GuardClient& guard, guard::Shared* shared, std::function<void(Role)> role_changed)
    : guard_(guard), shared_(shared), role_changed_(std::move(role_changed)) {}

void GuardState::publish_step(Node const& node) {
    if (shared_ == nullptr) return;
    ResumeState const resume = node.resume_state();
    shared_->write_resume(&resume, sizeof resume);
    if (published_role_ != resume.role) {
        published_role_ = resume.role;
        role_changed_(resume.role);
        guard_.status_line(service_status_line(resume.role));
    }
    shared_->idle.store(node.idle() ? 1 : 0);
    shared_->alive.fetch_add(1);
}

void GuardState::publish_timing(Timing const& timing) {
    if (shared_ != nullptr) shared_->kill_ns.store(timing.kill.count());
}

void GuardState::publish_stop_deadline() {
    if (shared_ != nullptr) shared_->stops_until_s.store(pending_stops_.last_deadline());
}

void GuardState::forget_resume_state() {
    if (shared_ != nullptr) shared_->forget_resume();
}

}  // namespace clusterd
