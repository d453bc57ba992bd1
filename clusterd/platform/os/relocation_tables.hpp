// The relocation tables of a program and of its libraries are read once, while the process is loaded. Their pages would stay
// mapped, and a process that locks its memory would keep the kernel from ever reclaiming them.
#pragma once

#include <cstddef>

namespace clusterd::os {

// Unmaps these pages, and returns their size in bytes. Call this before the memory is locked. The tables for lazy binding stay.
std::size_t release_relocation_tables();

}  // namespace clusterd::os
