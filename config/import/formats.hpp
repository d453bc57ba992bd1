// Recognises the format of an input by its content.
#pragma once

#include "config/import/import.hpp"

namespace clusterd::importing {

enum class Format : std::uint8_t { unknown, keepalived, cib, crm, commands, pcs_config };

// The result is an error if the file is not text, or has a known format that cannot be imported. The error names that format.
Result<Format> recognise_format(InputFile const& file);

}  // namespace clusterd::importing
