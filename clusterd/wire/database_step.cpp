#include "clusterd/wire/database_step.hpp"

#include "clusterd/wire/actions/codec.hpp"
#include "clusterd/wire/actions/databases.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(DatabaseContent, empty, unknown, data)
BOOST_DESCRIBE_ENUM(DatabaseStep, inspect, admit, stop, set_aside, make_room, retire, release, equip, put_back, resume, audit, tidy)
BOOST_DESCRIBE_ENUM(AuditWeight, note, risk, obstacle)
BOOST_DESCRIBE_ENUM(NeedKind, library, file, content, directory, program, locale, collation, icu, time_zone, architecture, option,
                    plugin, filter)
BOOST_DESCRIBE_ENUM(ProvisionState, unknown, missing, unusable, present)
BOOST_DESCRIBE_STRUCT(AuditFinding, (),
                      (kind, weight, statement, remedy, suits_mirror, hinders_takeover, objects, count, checksum, resource,
                       acknowledged))
BOOST_DESCRIBE_STRUCT(MachineNeed, (), (kind, name, purpose, vital, package))
BOOST_DESCRIBE_STRUCT(Provision, (), (state, value, shown))
BOOST_DESCRIBE_STRUCT(AuditAcknowledgement, (), (in, values))
BOOST_DESCRIBE_STRUCT(DatabaseAudit, (),
                      (error, findings, needs, provisions, allows_row_logging, acknowledged, reach, admits_anybody))
BOOST_DESCRIBE_STRUCT(AuditOrder, (), (resource, needs, xml))
BOOST_DESCRIBE_STRUCT(PackagedDatabase, (),
                      (type, unit, series, cluster, config, data, port, socket, user, program, running, content, root_is_denied,
                       needs_password, obstacle, warnings, directories, missing_package))
BOOST_DESCRIBE_STRUCT(DatabaseRequest, (),
                      (step, server, root_password, password_file, own_addresses, peer_addresses, aside, needs))
BOOST_DESCRIBE_STRUCT(DatabaseReply, (), (error, servers, installed_series, notes, audit))

namespace {

template <class Message>
Result<Message> parse_database_message(std::string_view text, std::string_view what) {
    if (text.size() > (1U << 20U)) return Error{std::string(what) + " is longer than 1 MiB"};
    return json_fields::read<Message>(text, what, json_fields::read_struct<Message>);
}

}  // namespace

std::string database_json(DatabaseRequest const& request) {
    return json_fields::write(json_fields::object_of(request));
}

std::string database_json(DatabaseReply const& reply) {
    return json_fields::write(json_fields::object_of(reply));
}

Result<DatabaseRequest> parse_database_request(std::string_view text) {
    return parse_database_message<DatabaseRequest>(text, "the request");
}

Result<DatabaseReply> parse_database_reply(std::string_view text) {
    return parse_database_message<DatabaseReply>(text, "the answer about the database");
}

std::string audit_json(DatabaseAudit const& audit) {
    return json_fields::write(json_fields::object_of(audit));
}

std::string audit_json(AuditOrder const& order) {
    return json_fields::write(json_fields::object_of(order));
}

Result<DatabaseAudit> parse_database_audit(std::string_view text) {
    return parse_database_message<DatabaseAudit>(text, "the result of the audit");
}

// The configuration in it may be longer than the other messages.
Result<AuditOrder> parse_audit_order(std::string_view text) {
    return json_fields::read<AuditOrder>(text, "the request", json_fields::read_struct<AuditOrder>);
}

}  // namespace clusterd

namespace clusterd::procedures {

CLUSTERD_PACKABLE(DatabaseReply);
CLUSTERD_MESSAGE(InspectDatabases, (type, root_password));
CLUSTERD_MESSAGE(AuditDatabase, (server, root_password, needs));
CLUSTERD_MESSAGE(TidyDatabase, (server));
CLUSTERD_MESSAGE(EquipDatabase, (server));
CLUSTERD_MESSAGE(AdmitToDatabase, (server, root_password, password_file));
CLUSTERD_MESSAGE(MakeRoomForDatabase, (server));
CLUSTERD_MESSAGE(RetireDatabase, (server));
CLUSTERD_MESSAGE(ReleaseDatabase, (server, password_file, own_addresses, peer_addresses));
CLUSTERD_MESSAGE(StopDatabase, (server));
CLUSTERD_MESSAGE(ResumeDatabase, (stopped));
CLUSTERD_MESSAGE(SetDatabaseAside, (server, aside));
CLUSTERD_MESSAGE(PutDatabaseBack, (server, aside));
CLUSTERD_MESSAGE(DatabaseAdoption, (primary, replica, resource, adopted, revision, proposed, copies_files, timeout));
CLUSTERD_MESSAGE(DatabaseHandBack, (name, primary, replica, resource, release, was_serving, timeout));

}  // namespace clusterd::procedures
