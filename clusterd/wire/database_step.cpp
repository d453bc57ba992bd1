#include "clusterd/wire/database_step.hpp"

#include "clusterd/wire/actions/codec.hpp"
#include "clusterd/wire/actions/databases.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(DatabaseContent, empty, unknown, data)
BOOST_DESCRIBE_ENUM(DatabaseStep, inspect, admit, stop, set_aside, make_room, retire, release, equip, put_back, resume)
BOOST_DESCRIBE_STRUCT(PackagedDatabase, (),
                      (type, unit, series, cluster, config, data, port, socket, user, program, running, content, root_is_denied,
                       needs_password, obstacle, warnings, directories, missing_package))
BOOST_DESCRIBE_STRUCT(DatabaseRequest, (), (step, server, root_password, password_file, own_addresses, peer_addresses, aside))
BOOST_DESCRIBE_STRUCT(DatabaseReply, (), (error, servers, installed_series, notes))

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

}  // namespace clusterd

namespace clusterd::procedures {

CLUSTERD_PACKABLE(DatabaseReply);
CLUSTERD_MESSAGE(InspectDatabases, (type, root_password));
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
