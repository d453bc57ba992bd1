#include "clusterd/features/protect/machine/newest_write.hpp"

#include <gtest/gtest.h>

#include <ctime>
#include <filesystem>
#include <fstream>

namespace clusterd::applications {
namespace {

class NewestWrite : public testing::Test {
protected:
    void SetUp() override { ASSERT_NE(::mkdtemp(top.data()), nullptr); }
    void TearDown() override { std::filesystem::remove_all(top); }

    std::string write(char const* name) const {
        std::filesystem::path const path = top + name;
        std::filesystem::create_directories(path.parent_path());
        std::ofstream(path) << "text";
        return path;
    }

    static std::string newest(std::string const& path, std::int64_t seconds_from_now) {
        procedures::StandbyDirectory directory{path, (std::time(nullptr) + seconds_from_now) * 1000, "an earlier result", 1};
        find_newest_write(directory);
        return directory.file;
    }

    std::string top = "/tmp/newest-write-XXXXXX";
};

TEST_F(NewestWrite, OnlyALaterFileOfTheApplicationCounts) {
    write("/logs/access");
    write("/server.pid");
    EXPECT_EQ(newest(top, -600), "");
    std::string const file = write("/public/index.php");
    EXPECT_EQ(newest(top, -600), file);
    std::filesystem::last_write_time(file, std::filesystem::last_write_time(file) + std::chrono::hours(1));
    EXPECT_EQ(newest(top, 600), "") << "a time in the future is no write";
}

TEST_F(NewestWrite, AMountOrAMissingDirectoryHasNone) {
    EXPECT_EQ(newest("/proc", -600), "");
    EXPECT_EQ(newest(top + "/missing", -600), "");
}

}  // namespace
}  // namespace clusterd::applications
