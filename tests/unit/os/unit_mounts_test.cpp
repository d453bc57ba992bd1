#include "clusterd/platform/os/systemd_manager.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(UnitMounts, OnlyAMountAboveTheShellOrTheMarkersHidesThem) {
    for (char const* const point :
         {"/", "/run", "/run/", "/var/run", "/run/clusterd", "/usr", "/bin", "/usr/bin/sh", "/usr/lib/x86_64-linux-gnu"})
        EXPECT_TRUE(hides_shell_or_markers(point)) << point;
    for (char const* const point :
         {"/var", "/home", "/ru", "/run/shop", "/run/cluster", "/usr/share", "/usr/lib/shop", "/usr/bin/shop"})
        EXPECT_FALSE(hides_shell_or_markers(point)) << point;
}

}  // namespace
}  // namespace clusterd
