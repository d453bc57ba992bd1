#include "clusterd/features/data/model/messages/files_messages.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd::json_fields {
template <>
inline constexpr FindingForm finding_form<files::JobNote> = FindingForm::file_set;
}  // namespace clusterd::json_fields

namespace clusterd::files {

BOOST_DESCRIBE_STRUCT(SetSetup, (), (name, path, group, validate, exclude, reloads, reload_unit, addresses, mounts))
BOOST_DESCRIBE_STRUCT(JobSetup, (), (state_directory, is_first_node, nodes, sets))
BOOST_DESCRIBE_STRUCT(JobRoles, (), (session, owned))
BOOST_DESCRIBE_STRUCT(Order, (), (name, from, paths, version, force, confirm))
BOOST_DESCRIBE_STRUCT(JobRequest, (), (id, verb, user, order))
BOOST_DESCRIBE_ENUM(NoteKind, findings, writing, whole, event, reload, answer)
BOOST_DESCRIBE_STRUCT(JobNote, (), (kind, name, id, text, findings))
BOOST_DESCRIBE_STRUCT(ShownDifference, (), (path, reason, diff))
BOOST_DESCRIBE_STRUCT(ShownVersion, (), (version, time, origin, changed))
BOOST_DESCRIBE_ENUM(SetState, unknown, equal, different, done, failed)
BOOST_DESCRIBE_STRUCT(SetReport, (), (name, path, group, state, message, token, differences, omitted, versions))
BOOST_DESCRIBE_STRUCT(SetReports, (), (sets))

template <class Message>
std::string json_of(Message const& message) {
    return json_fields::write(json_fields::object_of(message));
}

template <class Message>
Result<Message> from_json(std::string_view text) {
    try {
        boost::system::error_code error;
        boost::json::value const document = boost::json::parse(text.substr(0, json_fields::largest), error);
        if (error) return Error{"a message about files is not JSON: " + error.message()};
        return json_fields::read_struct<Message>(json_fields::Fields(document, "files"));
    } catch (json_fields::Bad const& bad) {
        return Error{bad.what()};
    }
}

template std::string json_of(JobSetup const&);
template Result<JobSetup> from_json(std::string_view);
template std::string json_of(JobRoles const&);
template Result<JobRoles> from_json(std::string_view);
template std::string json_of(Order const&);
template Result<Order> from_json(std::string_view);
template std::string json_of(JobRequest const&);
template Result<JobRequest> from_json(std::string_view);
template std::string json_of(JobNote const&);
template Result<JobNote> from_json(std::string_view);
template std::string json_of(SetReport const&);
template Result<SetReport> from_json(std::string_view);
template std::string json_of(SetReports const&);
template Result<SetReports> from_json(std::string_view);

}  // namespace clusterd::files
