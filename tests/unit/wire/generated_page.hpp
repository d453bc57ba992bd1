// Compares a generated file of the source tree with what its table produces now. CLUSTERD_WRITE_PAGES=1 rewrites the file first.
#pragma once

#include "tests/paths.hpp"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

namespace clusterd::test {

inline std::string source_file_text(std::string const& name) {
    std::ifstream const in(source_dir() + "/" + name);
    std::stringstream text;
    text << in.rdbuf();
    return text.str();
}

inline void expect_generated_file(std::string const& name, std::string const& text) {
    if (std::getenv("CLUSTERD_WRITE_PAGES") != nullptr) std::ofstream(source_dir() + "/" + name) << text;
    EXPECT_EQ(source_file_text(name), text) << name << " is out of date. Run this test with CLUSTERD_WRITE_PAGES=1.";
}

}  // namespace clusterd::test
