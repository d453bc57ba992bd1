// See duty_message.hpp.
#include "clusterd/wire/duty_message.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_ENUM(DutyKind, hello, findings, message, request, answer, error)
BOOST_DESCRIBE_STRUCT(DutyHeader, (), (kind, duty, id, verb, user, findings))

std::string duty_message(DutyHeader const& header, std::string_view body) {
    return json_fields::write(json_fields::object_of(header)).append("\n").append(body);
}

Result<DutyMessage> read_duty_message(std::string_view bytes) {
    std::size_t const end = bytes.find('\n');
    if (end == std::string_view::npos) return Error{"a duty's message has no header"};
    auto header = json_fields::read<DutyHeader>(bytes.substr(0, end), "a duty's message", json_fields::read_struct<DutyHeader>);
    if (!header) return header.failure();
    return DutyMessage{std::move(*header), bytes.substr(end + 1)};
}

}  // namespace clusterd
