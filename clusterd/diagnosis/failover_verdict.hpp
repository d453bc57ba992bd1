// The one judgement of what happens to a group if its owner loses power. Status, `check-standby`, the plans, the console and the
// metrics show it. takeover_evidence.hpp has the evidence that the group would then start.
#pragma once

#include "clusterd/core/model/status.hpp"
#include "clusterd/core/model/third_vote.hpp"
#include "clusterd/wire/readiness.hpp"

namespace clusterd {

namespace failover_answer {
inline constexpr char const* automatic = "automatic";
inline constexpr char const* at_risk = "at-risk";  // The standby would try, but a known problem may spoil the result.
inline constexpr char const* unchecked = "unchecked";
inline constexpr char const* manual = "manual";  // The standby would wait for an operator.
inline constexpr char const* no = "no";
inline constexpr char const* offline = "offline";
inline constexpr std::array all{automatic, at_risk, unchecked, manual, no, offline};
}  // namespace failover_answer

namespace failover_loss {
inline constexpr char const* no_data = "no-data";
inline constexpr char const* nothing = "nothing";
inline constexpr char const* recent_writes = "recent-writes";
inline constexpr char const* unprotected_state = "unprotected-state";
inline constexpr char const* unknown = "unknown";
}  // namespace failover_loss

// What the configuration says about a group. A plan can fill it in before there is a configuration.
struct FailoverDesign {
    ThirdVote vote = ThirdVote::none;
    bool has_data = false;
    bool has_address = true;
    bool has_standby = true;
    std::string loss = failover_loss::no_data;
    std::int64_t max_loss_ms = -1;
    std::vector<std::string> unready = {};  // A node has reported that it may be unable to start these resources.
    std::vector<std::string> unasked = {};  // These nodes have not reported whether they could start the group.
    bool has_open_risks = false;            // Something would stay behind, and nobody has accepted that.

    // Adds data whose other copy may lag by so much.
    void add_data(Duration lag);
    // Adds a database of this type with the default settings.
    void add_database(std::string_view type);
};
FailoverDesign failover_design(ThirdVote vote, GroupSpec const& group);

// The verdict while nothing else is wrong.
FailoverVerdict planned_verdict(FailoverDesign const& design);
// Gives each group its planned verdict, or a worse one for the present state. Call it when the status is otherwise complete.
void add_failover_verdicts(Status& status, Spec const& spec, Readinesses const& inspections);

// An example is "manual failover only".
std::string_view verdict_label(FailoverVerdict const& verdict);
// False if there can be no failover.
bool loss_applies(FailoverVerdict const& verdict);
// It completes "A failover loses ...".
std::string loss_text(FailoverVerdict const& verdict);
// The label, the loss, the reason and the next step.
std::string verdict_sentences(FailoverVerdict const& verdict);

}  // namespace clusterd
