// What the planner is asked about, set up by hand, and the decisions that come of its answers.
#pragma once

#include "tests/unit/core/policy_world.hpp"

#include "clusterd/core/placement/planner.hpp"

#include <gtest/gtest.h>

namespace clusterd::policy {

// What a leader (alpha, joined with beta) knows. Reports are as of the present decision unless a test makes them old.
struct Table {
    explicit Table(Spec s = web_spec()) : spec(std::move(s)) {
        decision.id = {3, 7};
        for (auto n : {a, b}) {
            reports[at(n)].node = n;
            say(n, n == a ? ResourceState::online : ResourceState::offline);
        }
        decision.groups["web"] = {};
    }
    GroupSpec& group() { return spec.groups[0]; }
    GroupDecision& web() { return decision.groups.at("web"); }
    void say(NodeIndex n, ResourceState s) {
        reports[at(n)].under = decision.id;
        for (auto const& g : spec.groups)
            for (auto const& r : g.resources) reports[at(n)].resources[r.name] = {s, s == ResourceState::offline};
    }
    void fails_on(NodeIndex n, std::string const& resource = "server") { reports[at(n)].failed_groups["web"] = resource; }
    void alone(NodeIndex n, bool may_take) {
        joined = false;
        self = n;
        may_take_over = may_take;
        known[at(other(n))] = false;
    }
    Plan look() const {
        PlanView const view{spec, {known[0] ? &reports[0] : nullptr, known[1] ? &reports[1] : nullptr}, self, joined, may_take_over, now, false, &let_go, &released};
        return plan(view, decision);
    }
    // The plan becomes the decision, committed; both nodes say what they said, under it.
    GroupDecision& go() {
        Plan p = look();
        if (p.changed) {
            decision = std::move(p.next);
            ++decision.id.index;
            for (auto& r : reports) r.under = decision.id;
        }
        reasons = std::move(p.reasons);
        return web();
    }
    // Plans until nothing changes; each node does at once what it is told.
    GroupDecision& go_on() {
        for (int i = 0; i < 50; ++i) {
            auto const before = decision.id;
            go();
            if (decision.id == before) return web();
            for (auto n : {a, b}) {
                bool const runs = web().owner == n && !web().draining_to && web().wanted_online;
                say(n, runs ? ResourceState::online : ResourceState::offline);
                if (!runs) reports[at(n)].failed_groups.clear();
            }
        }
        ADD_FAILURE() << "the planner never comes to rest";
        return web();
    }

    Spec spec;
    Decision decision;
    std::array<Report, 2> reports;
    std::array<bool, 2> known{true, true};
    NodeIndex self = a;
    bool joined = true, may_take_over = false;
    Now now = at_time(0s);
    std::set<std::string> let_go, released;
    std::vector<PlannedEvent> reasons;
};

}  // namespace clusterd::policy
