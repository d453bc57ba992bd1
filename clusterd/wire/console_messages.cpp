#include "clusterd/wire/console_messages.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(ConsoleSetup, (), (names, admins, port, read_only, administrators, revoked))
BOOST_DESCRIBE_STRUCT(ConsoleRequest, (), (resource, setup, xml, state_directory))
BOOST_DESCRIBE_STRUCT(LogExcerpt, (), (source, text))
BOOST_DESCRIBE_STRUCT(RunningService, (), (unit, description, ports, group, serves_machine))
BOOST_DESCRIBE_STRUCT(QueueState, (), (name, prints, accepts, reason, jobs))
BOOST_DESCRIBE_STRUCT(DiskRoom, (), (resource, free_bytes, total_bytes))
BOOST_DESCRIBE_STRUCT(ConsoleReply, (), (logs, units, address, port, fingerprint, notes, users, services, unknown, queues, disks))

std::string console_json(ConsoleRequest const& request) {
    return json_fields::with_valid_utf8(boost::json::serialize(json_fields::object_of(request)));
}

std::string console_json(ConsoleReply const& reply) {
    return json_fields::with_valid_utf8(boost::json::serialize(json_fields::object_of(reply)));
}

Result<ConsoleRequest> parse_console_request(std::string_view text) {
    return json_fields::read<ConsoleRequest>(text, "the request", json_fields::read_struct<ConsoleRequest>);
}

Result<ConsoleReply> parse_console_reply(std::string_view text) {
    return json_fields::read<ConsoleReply>(text, "the node's answer", json_fields::read_struct<ConsoleReply>);
}

}  // namespace clusterd
