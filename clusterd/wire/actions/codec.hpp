// Defines pack() and unpack(). Only the files that list messages include it, and their unity batch must not use other messages.
#pragma once

#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/json_struct.hpp"

// Both belong in the namespace clusterd::procedures. A struct's parts need BOOST_DESCRIBE_STRUCT or BOOST_DESCRIBE_ENUM first.
#define CLUSTERD_PACKABLE(Type)                   \
    template std::string pack<Type>(Type const&); \
    template Type unpack<Type>(std::string_view)
#define CLUSTERD_MESSAGE(Type, members)      \
    BOOST_DESCRIBE_STRUCT(Type, (), members) \
    CLUSTERD_PACKABLE(Type)

namespace clusterd::procedures {

BOOST_DESCRIBE_STRUCT(PackedAction, (), (name, body))
BOOST_DESCRIBE_STRUCT(ActionCall, (), (action, journal, order))

boost::json::value parse_packed(std::string_view json);

template <class Value>
std::string pack(Value const& value) {
    return boost::json::serialize(json_fields::value_of(value));
}

template <class Value>
Value unpack(std::string_view json) {
    Value value{};
    try {
        json_fields::read_value(parse_packed(json), "message", value);
    } catch (json_fields::Bad const& bad) {
        throw Stop{exit_failed, bad.what()};
    }
    return value;
}

}  // namespace clusterd::procedures
