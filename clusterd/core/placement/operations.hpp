// Operators' commands given on this node: each is sent to the leader once, and then watched until what it asked for is so.
// The outcome is read from the decision and both nodes' reports, so it doesn't matter which node leads or runs what.
#pragma once

#include "clusterd/core/placement/planner.hpp"

#include <map>

namespace clusterd {

class Operations {
public:
    struct View {
        Spec const& spec;
        Decision const* acting = nullptr;
        std::array<Report const*, 2> reports{};
        Now now;
        ConfigPtr const& config;  // that counts on this node
        bool quorum = true;       // this node has it
    };
    // `groups`: of `apply`, those that it changes.
    void given(Command command, std::set<std::string> groups = {}) {
        open_[command.id] = {command, false, false, {}, {}, {}, {}, std::move(groups)};
    }
    void abandoned(std::string const& id) { open_.erase(id); }
    void answered(sync::CommandAnswer const& answer, Effects& out);
    // Those that nobody was asked about yet: the caller sends them to the leader or refuses them.
    std::vector<Command> unsent() const;
    void sent(std::string const& id) { open_.at(id).sent = true; }
    void refuse(std::string const& id, std::string why, Effects& out, ReasonCode code = {});
    void fail(std::string const& id, std::string why, Effects& out, ReasonCode code = {});
    // The leader that was asked isn't any more: what has no answer may or may not be decided.
    void leader_lost(Effects& out);
    void observe(View const& view, Effects& out);
    std::vector<std::string> awaited_marks() const;  // The targets of the open commands that mark a copy as outdated.
    bool any() const { return !open_.empty(); }

private:
    struct Open {
        Command command;
        bool sent = false, accepted = false;
        DecisionId under;
        std::map<std::string, std::string> told;  // resource -> last state told
        std::optional<Instant> away, back;        // move: not wholly online any more, and again
        std::set<std::string> groups;             // apply: what it changes
        bool told_to_confirm = false;             // apply --confirm
        std::optional<Instant> silent_since;      // the group's owner says nothing: it isn't there, or just joins
        std::size_t awaited = 0;                  // its place in the file: the group that was last seen on its way
        std::optional<Instant> started = {};      // apply: since when a resource on probation is watched
    };
    struct Verdict {
        Outcome outcome = Outcome::running;
        Reason reason = {};
    };
    Verdict judge(View const& view, Open& o) const;
    static bool owner_is_away(View const& view, Report const* owners, Open& o);
    Verdict judge_online(View const& view, Open& o) const;
    Verdict judge_move(View const& view, Open& o) const;
    Verdict judge_offline(View const& view, Open& o) const;
    Verdict judge_drained(View const& view, Open& o) const;
    Verdict judge_applied(View const& view, Open& o) const;
    static bool watches_new_resources(View const& view, Open& o);
    template <class Is>
    static bool any_group(View const& view, Open& o, Is const& is);
    void tell_progress(View const& view, Open& o, Effects& out) const;

    std::map<std::string, Open> open_;
};

}  // namespace clusterd
