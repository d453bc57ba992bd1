// See alert_deliveries.hpp.
#include "clusterd/wire/alert_deliveries.hpp"

#include "clusterd/wire/json_struct.hpp"

namespace clusterd {

BOOST_DESCRIBE_STRUCT(AlertDelivery, (), (receiver, error))
BOOST_DESCRIBE_STRUCT(AlertTest, (), (node, deliveries, error))

std::string alert_test_json(AlertTest const& test) {
    return json_fields::write(json_fields::object_of(test));
}

Result<AlertTest> parse_alert_test(std::string_view json) {
    return json_fields::read<AlertTest>(json, "the result of a test alert", json_fields::read_struct<AlertTest>);
}

}  // namespace clusterd
