// What became of one node's test alert.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct AlertDelivery {
    std::string receiver;
    std::string error;  // Empty if the receiver accepted the alert.
};

struct AlertTest {
    std::string node;
    std::vector<AlertDelivery> deliveries = {};
    std::string error = {};  // Why the node could not be asked.
};

std::string alert_test_json(AlertTest const& test);
Result<AlertTest> parse_alert_test(std::string_view json);

}  // namespace clusterd
