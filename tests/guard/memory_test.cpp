// The guard releases the free entries of its tables, and an emergency stop needs none of the released pages.
#include "tests/guard/world.hpp"

#include <gtest/gtest.h>

#include <sstream>

namespace clusterd::guard_test {
namespace {

struct ReleasedMemory {
    long size_kib = 0;
    long resident_kib = 0;
};

// The released ranges are the only ones that are locked on a fault, which the kernel shows as the flag "lf".
ReleasedMemory released_memory_of(pid_t pid) {
    ReleasedMemory total;
    ReleasedMemory mapping;
    std::istringstream lines(text_of("/proc/" + std::to_string(pid) + "/smaps"));
    for (std::string line; std::getline(lines, line);) {
        if (line.starts_with("Size:")) mapping.size_kib = std::stol(line.substr(5));
        if (line.starts_with("Rss:")) mapping.resident_kib = std::stol(line.substr(4));
        if (!line.starts_with("VmFlags:") || line.find(" lo ") == std::string::npos) continue;
        bool const on_fault = line.find(" lf ") != std::string::npos || line.find(" ?? ") != std::string::npos;  // "??" is older.
        if (!on_fault) continue;
        total.size_kib += mapping.size_kib;
        total.resident_kib += mapping.resident_kib;
    }
    return total;
}

TEST(GuardMemory, AnEmergencyStopWritesToNoReleasedPage) {
    if (!is_root() || SANITIZED != 0) GTEST_SKIP() << "needs locked memory";
    World world;
    world.start();
    ChildPtr const worker = world.worker();
    ChildPtr const agent = world.agent(*worker);
    if ((worker->shared->granted.load() & guard::granted_mlock) == 0) GTEST_SKIP() << "needs locked memory";
    ReleasedMemory const at_start = released_memory_of(world.pid);
    if (at_start.size_kib == 0) GTEST_SKIP() << "this kernel does not show which memory is locked on a fault";
    EXPECT_EQ(at_start.resident_kib, 0);

    grant(*worker, 600s);
    for (int i = 0; i < 24; ++i) {
        std::string const name = "resource" + std::to_string(i);
        ASSERT_TRUE(agent->guard->spawn(world.sleeper(name)));
        ASSERT_TRUE(
            agent->guard->track_object(name, guard::ObjectAction::start, guard::ObjectKind::machine, world.dir + "/m" + name));
    }
    long const before_stop = released_memory_of(world.pid).resident_kib;
    ASSERT_TRUE(worker->guard->emergency_stop());
    EXPECT_EQ(released_memory_of(world.pid).resident_kib, before_stop);
}

}  // namespace
}  // namespace clusterd::guard_test
