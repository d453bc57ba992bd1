// Locates passwords and tokens in a command, a URL or a message. The warnings (inline_secrets.cpp) and the redaction (redact.hpp)
// share this search, so everything that `check` warns about is also redacted. Inside config/ only.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct SecretSpan {
    std::size_t at = 0, size = 0;
    std::string what;    // "a password in a URL"; never the secret itself
    bool likely = true;  // false: redacted as a precaution, but too uncertain for a warning
};

struct SecretSearch {
    bool arguments = true;       // also look for options that are followed by a secret, such as --password x
    std::string_view attribute;  // the attribute that holds the text, if there is one
};

// The spans are not sorted and may overlap.
std::vector<SecretSpan> find_secrets(std::string_view text, SecretSearch const& search = {});

}  // namespace clusterd
