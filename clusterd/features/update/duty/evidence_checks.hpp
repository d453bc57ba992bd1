// Gathers current evidence (model/evidence.hpp). A known failure is checked again, because it may just have been fixed.
#pragma once

#include "clusterd/duties/duty.hpp"
#include "clusterd/features/update/model/evidence.hpp"

#include <list>

namespace clusterd::ops {

View view_for_duty(DutyContext const& context, Status const& status);

class EvidenceChecks {
public:
    using Done = std::function<void(Evidence const&)>;

    EvidenceChecks(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}

    // If there is nothing to check again, `done` is called before this returns.
    void run(View const& view, std::vector<Arrival> arrivals, bool force, Done done);

private:
    struct Check {
        std::vector<Arrival> arrivals;
        Done done;
        Instant inspection_deadline;
        std::map<std::string, std::uint64_t> old_rounds = {};  // By node, for the inspections that are repeated.
        int awaited_answers = 0;
        std::vector<Finding> on_owner = {}, remarks = {};
    };
    void ask(Check& check, std::string const& node, DutyRequest request);
    void prove_data(Check& check, View const& view, GroupSpec const* group, std::string const& target);
    void compare_firewalls(Check& check, View const& view);
    void examine_mounts(Check& check, View const& view, GroupSpec const* group);
    void finish_checks();

    DutyContext const& context_;
    DutyPost& post_;
    std::list<Check> checks_;
    Loop::HandlePtr timer_;
};

}  // namespace clusterd::ops
