#include "clusterd/wire/database_step.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(DatabaseContent, empty, unknown, data)
BOOST_DESCRIBE_ENUM(DatabaseStep, inspect, admit, stop, set_aside, make_room, retire, release)
BOOST_DESCRIBE_STRUCT(PackagedDatabase, (),
                      (type, unit, series, cluster, config, data, port, socket, user, program, running, content, root_is_denied,
                       needs_password, obstacle, warnings, directories))
BOOST_DESCRIBE_STRUCT(DatabaseRequest, (), (step, server, root_password, password_file, own_addresses, peer_addresses))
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
