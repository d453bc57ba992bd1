// Keeps this node's half of one mirror in line with the cluster's decision. It connects a MirrorCourse with the core, the peer and
// the job that talks to DRBD. Unlike a driver, it also runs on the standby, and during an emergency stop.
#pragma once

#include "clusterd/core/copies/mirror_course.hpp"
#include "clusterd/duties/duty.hpp"

namespace clusterd {

class MirrorKeeper : public std::enable_shared_from_this<MirrorKeeper> {
public:
    // `findings_changed` must not destroy the keeper.
    MirrorKeeper(DutyContext const& context, DutyPost& post, std::string mirror, std::function<void()> findings_changed);

    void follow();
    // The owner asks before it lets this node rejoin.
    void test_for_peer(DutyReply const& reply);
    // The tunnel moves the mirror's connection to any link that works.
    void set_tunnelled(bool is_tunnelled) { is_tunnelled_ = is_tunnelled; }
    [[nodiscard]] std::vector<Finding> const& findings() const { return findings_; }

private:
    void start_job();
    void order(MirrorAct act);
    void take(std::string const& line);
    void note(Severity severity, std::string const& text) const;
    void advance();
    MirrorFacts facts_of(GroupSpec const& group) const;
    bool is_link_silent() const;
    void give_command(bool marks, std::string const& to);
    void test_standby();
    Finding describe_settings(GroupSpec const& group) const;
    std::vector<Finding> describe(GroupSpec const& group) const;

    DutyContext const& context_;
    DutyPost& post_;
    std::string const mirror_;
    std::function<void()> const findings_changed_;
    MirrorCourse course_;
    MirrorSight sight_;
    Instant suspended_since_ = forever;
    bool is_tunnelled_ = false;
    std::optional<MirrorAct> ordered_;
    std::string last_error_;
    DutyReply peers_test_;
    std::vector<Finding> findings_;
    std::unique_ptr<Job> job_;
    Loop::HandlePtr timer_, restart_;
};

}  // namespace clusterd
