// Any bytes as a password, header or environment file: nothing crashes, and no line can carry a second header or variable.
#include "config/secrets/secret_text.hpp"

#include <cstdint>
#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(std::uint8_t const* data, std::size_t size) {
    auto const text = clusterd::secret_text({reinterpret_cast<char const*>(data), size});
    if (!text) return 0;
    auto const lines = clusterd::secret_lines(*text);
    if (!lines) return 0;
    for (std::string const& line : *lines)
        if (line.empty() || line.find('\n') != std::string::npos || line.find('\0') != std::string::npos) std::abort();
    auto const environment = clusterd::environment_of_lines(*lines);
    if (!environment) return 0;
    for (std::string const& variable : *environment)
        if (variable.starts_with('=') || variable.find('=') == std::string::npos) std::abort();
    return 0;
}
