// What the duties of the two workers exchange: a header as one line of JSON, followed by a body of any bytes.
#pragma once

#include "clusterd/core/model/finding.hpp"
#include "clusterd/core/model/result.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

inline constexpr std::size_t largest_duty_body = 7U << 20U;

enum class DutyKind : std::uint8_t { hello, findings, message, request, answer, error };

struct DutyHeader {
    DutyKind kind = DutyKind::hello;
    std::string duty = {};
    std::int64_t id = 0;  // Connects an answer or error with its request.
    std::string verb = {};
    std::string user = {};
    std::vector<Finding> findings = {};
};

struct DutyMessage {
    DutyHeader header;
    std::string_view body;  // Refers to the bytes that were read.
};

std::string duty_message(DutyHeader const& header, std::string_view body);
Result<DutyMessage> read_duty_message(std::string_view bytes);

}  // namespace clusterd
