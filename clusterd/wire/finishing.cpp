// See finishing.hpp.
#include "clusterd/wire/finishing.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd::finishing {

BOOST_DESCRIBE_ENUM(Step, places, open, ready, arrived, count, ended, broke)
BOOST_DESCRIBE_STRUCT(Place, (), (floating, mac, address))
BOOST_DESCRIBE_STRUCT(Message, (), (step, group, ticket, connections, text, lists, places))

std::string message_json(Message const& message) {
    return json_fields::write(json_fields::object_of(message));
}

Result<Message> parse_message(std::string_view text) {
    return json_fields::read<Message>(text, "a message about finishing connections", json_fields::read_struct<Message>);
}

}  // namespace clusterd::finishing
