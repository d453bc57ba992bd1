// See trial.hpp and trial_records.hpp.
#include "clusterd/wire/trial.hpp"

#include "clusterd/wire/json_struct.hpp"
#include "clusterd/wire/trial_records.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(TrialStatus, (), (resource, outcome, message, node, at))
BOOST_DESCRIBE_STRUCT(TrialOrder, (), (xml, node, group, resources, state_dir))
BOOST_DESCRIBE_STRUCT(GroupTrial, (), (group, trials))
BOOST_DESCRIBE_STRUCT(TrialReport, (), (groups, postponed))
BOOST_DESCRIBE_ENUM(TrialReach, nothing, tested, started, passed)
BOOST_DESCRIBE_ENUM(TrialInputKind, place, data, folder, tree)
BOOST_DESCRIBE_STRUCT(TrialBaseline, (), (resource, reach, start_ms, is_limit, is_failing))
BOOST_DESCRIBE_STRUCT(TrialTask, (), (order, only_looks, with_copies, baselines))
BOOST_DESCRIBE_STRUCT(TrialAttempt, (), (status, reach, start_ms, is_explained, is_rejected, has_hung))
BOOST_DESCRIBE_STRUCT(LookedUpName, (), (name, v6, found))
BOOST_DESCRIBE_STRUCT(TrialResult, (),
                      (postponed, attempts, names, name_servers, files, written, has_changed, has_new_questions, is_disturbed,
                       newest_change_ms))
BOOST_DESCRIBE_STRUCT(GroupRecord, (),
                      (group, started_ms, ran_ms, ran_as, tried_as, is_running, is_compared, has_changed, baselines, names))
BOOST_DESCRIBE_STRUCT(GroupRecords, (), (since_ms, groups))
BOOST_DESCRIBE_STRUCT(GroupRun, (), (group, ran_ms, is_unchanged))
BOOST_DESCRIBE_STRUCT(StandbyReport, (), (groups, postponed, runs, since_ms, outdated))
BOOST_DESCRIBE_STRUCT(TrialInput, (), (path, kind, stamp))
BOOST_DESCRIBE_STRUCT(TrialInputs, (), (machine, questions, inputs))

template <class Document>
std::string trial_document_json(Document const& document) {
    return json_fields::write(json_fields::object_of(document));
}

template <class Document>
Result<Document> parse_trial_document(std::string_view json) {
    return json_fields::read<Document>(json, "a document about trials", json_fields::read_struct<Document>);
}

template std::string trial_document_json(TrialTask const&);
template Result<TrialTask> parse_trial_document(std::string_view);
template std::string trial_document_json(TrialResult const&);
template Result<TrialResult> parse_trial_document(std::string_view);
template std::string trial_document_json(GroupRecords const&);
template Result<GroupRecords> parse_trial_document(std::string_view);
template std::string trial_document_json(StandbyReport const&);
template Result<StandbyReport> parse_trial_document(std::string_view);
template std::string trial_document_json(TrialInputs const&);
template Result<TrialInputs> parse_trial_document(std::string_view);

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
