// The error document that an S3 server sends with a refusal. Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr std::size_t max_s3_error_field = 300;

// Printable ASCII, cut at max_s3_error_field. A field that the body lacks is empty.
struct S3Error {
    std::string code, message, region;
};
S3Error read_s3_error(std::string_view body);

// The server's reason and the next step, as the end of a sentence. Empty if there is no code.
std::string explain_s3_error(S3Error const& error, bool reading);

}  // namespace clusterd
