#include "clusterd/platform/os/relocation_tables.hpp"

#include <gtest/gtest.h>

#include <dlfcn.h>
#include <stdexcept>

namespace clusterd {
namespace {

TEST(RelocationTables, SymbolsAndExceptionsWorkAfterTheRelease) {
    if (os::release_relocation_tables() == 0) GTEST_SKIP() << "no table of this platform fills a page";
    EXPECT_NE(::dlsym(RTLD_DEFAULT, "__cxa_throw"), nullptr);
    EXPECT_THROW((void)std::stoi("x"), std::invalid_argument);
}

}  // namespace
}  // namespace clusterd
