// Any bytes as a configuration, a message and a JSON document: redaction does not crash, and text without secrets is unchanged.
#include "config/secrets/redact.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    std::string_view const input(reinterpret_cast<char const*>(data), size);
    clusterd::Redactor redactor;
    for (std::string const& output : {redactor.configuration(input), redactor.formatted_text(input), redactor.json(input)})
        if (output != input && output.find(clusterd::redaction_mark) == std::string::npos) std::abort();
    return 0;
}
