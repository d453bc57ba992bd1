#include "clusterd/platform/machine/drbd_module.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdlib>
#include <filesystem>
#include <fstream>

namespace clusterd::machine {
namespace {

TEST(DrbdModule, TheAdviceNamesTheSystemsPackage) {
    using testing::HasSubstr;
    EXPECT_THAT(advice_on_drbd_module("ID=ubuntu\nID_LIKE=debian\n", "6.8.0-31-generic"),
                HasSubstr("linux-modules-extra-6.8.0-31-generic"));
    EXPECT_THAT(advice_on_drbd_module("ID=debian\n", "6.1.0-9-arm64"), HasSubstr("linux-image-arm64"));
    EXPECT_THAT(advice_on_drbd_module("ID=\"rocky\"\nID_LIKE=\"rhel centos fedora\"\n", "5.14.0"), HasSubstr("kmod-drbd9x"));
    EXPECT_THAT(advice_on_drbd_module("NAME=\"Not ubuntu\"\nID=own\n", "6.1.0"), HasSubstr("the package that has the module"));
}

TEST(DrbdModule, TheToolsDecideAboutAModuleWithTwoVersions) {
    auto const tools_see = [](std::string const& version) { return [version] { return "DRBD_KERNEL_VERSION=" + version + "\n"; }; };
    char const* const mainline = "version: 8.4.11 (api:1/proto:86-124) (compat 8.4) core: 9.3.5\nGIT-hash: 0\n";
    EXPECT_TRUE(is_driven_as_drbd_9(mainline, tools_see("9.3.5")));
    EXPECT_FALSE(is_driven_as_drbd_9(mainline, tools_see("8.4.11")));
    EXPECT_TRUE(is_driven_as_drbd_9("version: 9.3.3 (api:2/proto:86-123)\n", nullptr));
    EXPECT_FALSE(is_driven_as_drbd_9("version: 8.4.11 (api:1/proto:86-101)\n", nullptr));
}

TEST(DrbdModule, ElrepoHasItsOwnNameForTheTools) {
    std::string directory = std::filesystem::temp_directory_path() / "clusterd-repos-XXXXXX";
    ASSERT_NE(::mkdtemp(directory.data()), nullptr);
    std::ofstream(directory + "/epel.repo").flush();
    EXPECT_EQ(drbd_tools_package(directory), "drbd-utils");
    std::ofstream(directory + "/elrepo.repo").flush();
    EXPECT_EQ(drbd_tools_package(directory), "drbd9x-utils");
    std::filesystem::remove_all(directory);
}

}  // namespace
}  // namespace clusterd::machine
