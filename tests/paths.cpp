#include "tests/paths.hpp"

std::string source_dir() {
    return SOURCE_DIR;
}

std::string binary_dir() {
    return BINARY_DIR;
}
