// The last step of everything that clusterctl prints: characters that could control a terminal are escaped, and failed writes are
// noticed. Commands keep using printf and stdout.
#pragma once

#include "clusterd/wire/json_builder.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd::tool {

enum class Escaping : std::uint8_t {
    line,      // every ASCII control character becomes '?'
    lines,     // the same, except line ends and tabs
    terminal,  // ASCII control characters are kept, because clusterctl's own colours consist of them
    json,      // \uXXXX, which does not change the meaning of the document
};

// Makes U+0080 to U+009F, bidirectional controls and invalid UTF-8 visible, as <U+009B> and <0x9B>.
std::string escape_controls(std::string_view text, Escaping escaping);

// Replaces stdout and stderr with streams that apply escape_controls(). Call it before anything is printed.
void filter_output();
void expect_json_on_stdout();
// Prints a configuration or an archive. Unless stdout is a terminal, the bytes are written unchanged.
void print_exactly(std::string_view bytes);
// Prints the object as one line.
void print_json(JsonObject const& object);
// Flushes stdout, and returns the errno of the first write that failed, or 0.
int finish_output();

// Returns 0 or an errno.
int write_completely(int fd, std::string_view bytes);

}  // namespace clusterd::tool
