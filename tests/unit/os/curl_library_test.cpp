#include "clusterd/platform/net/curl_library.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>

namespace clusterd::test {
namespace {

TEST(CurlLibrary, OneWithoutSmtpNamesThePackageToInstall) {
    std::array<char const*, 5> protocols{"file", "ftp", "http", "https", nullptr};
    curl_version_info_data minimal{};
    minimal.protocols = protocols.data();
    auto const refused = check_curl_can_mail(minimal);
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error(), testing::HasSubstr("dnf swap libcurl-minimal libcurl-full"));
    protocols[3] = "smtp";
    EXPECT_TRUE(check_curl_can_mail(minimal));
}

TEST(CurlLibrary, OneThatCannotSignAnUploadIsRefusedForS3) {
    curl_version_info_data loaded{};
    loaded.version = "7.81.0";
    loaded.version_num = 0x075100;
    auto const refused = check_curl_can_sign_for_s3(loaded);
    ASSERT_FALSE(refused);
    EXPECT_THAT(refused.error(), testing::HasSubstr("needs libcurl 7.87 or later, but this machine has 7.81.0"));
    loaded.version_num = 0x075700;
    EXPECT_TRUE(check_curl_can_sign_for_s3(loaded));
}

}  // namespace
}  // namespace clusterd::test
