// Where a test finds the project's files and the programs that were built. Both paths are absolute and have no trailing slash.
#pragma once

#include <string>

std::string source_dir();
std::string binary_dir();
