// Identifies the source that a program was built from. packaging/cmake/write-revision.cmake generates the definition.
#pragma once

extern "C" char const clusterd_revision[];
