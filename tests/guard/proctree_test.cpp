// What the guard learns of other processes from /proc.
#include "clusterd/programs/guard/proctree.hpp"

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <string>
#include <unistd.h>

namespace {

using namespace clusterd::guard;

// A child of kthreadd without a program. Having none isn't enough: nor has a process that is just dying.
bool is_kernel_thread(std::string const& pid) {
    auto const first_line = [](std::string const& path) {
        std::string text;
        std::getline(std::ifstream(path), text);
        return text;
    };
    std::string const stat = first_line("/proc/" + pid + "/stat");
    bool const sleeping_child = stat.find(") S 2 ") != std::string::npos || stat.find(") I 2 ") != std::string::npos;
    return sleeping_child && first_line("/proc/2/comm") == "kthreadd" && first_line("/proc/" + pid + "/cmdline").empty();
}

TEST(HasVariable, FindsItAmongTheFirstOnesOnly) {
    EXPECT_EQ(has_variable(getpid(), "NO_SUCH=variable"), Has::no);
    std::ifstream file("/proc/self/environ");
    std::string first;
    std::getline(file, first, '\0');
    EXPECT_EQ(has_variable(getpid(), first.c_str()), Has::yes);
}

// They look as a program does amid an exec, but for ever: the guard's start would wait for each of them.
TEST(HasVariable, KnowsThatAKernelThreadHasNone) {
    int seen = 0;
    for (auto const& entry : std::filesystem::directory_iterator("/proc")) {
        std::string const name = entry.path().filename();
        if (name.find_first_not_of("0123456789") != std::string::npos || !is_kernel_thread(name)) continue;
        ++seen;
        EXPECT_EQ(has_variable(std::stoi(name), "NO_SUCH=variable"), Has::no) << name;
    }
    if (seen == 0) GTEST_SKIP() << "a container shows none";
}

}  // namespace
