// See trial.hpp.
#include "clusterd/wire/trial.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(TrialStatus, (), (resource, outcome, message, node, at))
BOOST_DESCRIBE_STRUCT(TrialOrder, (), (xml, node, group, resources, state_dir))
BOOST_DESCRIBE_STRUCT(GroupTrial, (), (group, trials))
BOOST_DESCRIBE_STRUCT(TrialReport, (), (groups, postponed))

TrialReport uniform_report(TrialOrder const& order, char const* outcome, std::string const& message) {
    GroupTrial group{order.group};
    for (std::string const& resource : order.resources) group.trials.push_back({resource, outcome, message});
    return {.groups = {group}};
}

std::string trial_order_json(TrialOrder const& order) {
    return json_fields::write(json_fields::object_of(order));
}

std::string trial_report_json(TrialReport const& report) {
    return json_fields::write(json_fields::object_of(report));
}

std::string trials_json(std::vector<TrialStatus> const& trials) {
    return json_fields::write(json_fields::value_of(trials));
}

Result<TrialOrder> read_trial_order(std::string_view text) {
    return json_fields::read<TrialOrder>(text, "the order for a trial", json_fields::read_struct<TrialOrder>);
}

Result<TrialReport> read_trial_report(std::string_view text) {
    return json_fields::read<TrialReport>(text, "the report of a trial", json_fields::read_struct<TrialReport>);
}

TrialStatus read_trial_status(json_fields::Fields const& in) {
    return json_fields::read_struct<TrialStatus>(in);
}

}  // namespace clusterd
