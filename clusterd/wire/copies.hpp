// The bytes of the value types of replicated services. They are parts of decisions, reports and agent hosts' frames.
//
// A text is limited to max_copy_text bytes, and a map to max_copy_entries entries.
#pragma once

#include "clusterd/core/model/copies.hpp"
#include "clusterd/wire/bytes.hpp"

namespace clusterd::wire {

inline constexpr std::size_t max_copy_text = 1024;
inline constexpr std::size_t max_copy_entries = 32;

void write_copy(Writer& out, CopyState const& state);
void write_copy(Writer& out, CopyReport const& report);
void write_copy(Writer& out, CopyRecord const& record);
void write_copy(Writer& out, CopyView const& view);

void read_copy(Reader& in, CopyState& state);
void read_copy(Reader& in, CopyReport& report);
void read_copy(Reader& in, CopyRecord& record);
void read_copy(Reader& in, CopyView& view);

}  // namespace clusterd::wire
