// Helpers for the tests of the platform layer.
#pragma once

#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <stdexcept>
#include <string>

namespace clusterd::test {

class ScratchDirectory {
public:
    ScratchDirectory() {
        if (::mkdtemp(path_.data()) == nullptr) throw std::runtime_error("cannot create " + path_);
    }
    ScratchDirectory(ScratchDirectory const&) = delete;
    ScratchDirectory& operator=(ScratchDirectory const&) = delete;
    ~ScratchDirectory() { std::filesystem::remove_all(path_); }

    std::string operator/(std::string const& name) const { return path_ + "/" + name; }

private:
    std::string path_ = testing::TempDir() + "os.XXXXXX";
};

inline std::string content_of(std::string const& path) {
    std::ifstream file(path);
    return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace clusterd::test
