// The certificates in a PEM bundle and in a Java keystore.
#include "clusterd/features/protect/machine/trust_stores.hpp"

#include <gtest/gtest.h>

namespace clusterd::applications {
namespace {

// It has only the outline of a certificate: two sequences, a version, and the names of the issuer and the subject.
std::string outline_of_certificate() {
    using namespace std::string_literals;
    return "\x30\x82\x00\x22\x30\x82\x00\x1e\xa0\x03\x02\x01\x02\x06\x03\x55\x04\x03\x0c\x04Root\x06\x03\x55\x04\x03\x0c\x07Of\nfice"s;
}

TEST(TrustStores, BothFormatsGiveTheSameCertificate) {
    Names const expected{outline_of_certificate()};
    EXPECT_EQ(certificates_in("\xfe\xed\xfe\xed alias X.509" + outline_of_certificate() + "checksum"), expected);
    EXPECT_EQ(
        certificates_in("# Office\n-----BEGIN CERTIFICATE-----\nMIIAIjCCAB6gAwIBAgYDVQQDDARSb290BgNVBAMMB09mCmZpY2U=\n-----END "
                        "CERTIFICATE-----\n"),
        expected);
}

TEST(TrustStores, ACutStoreHasNoCertificate) {
    EXPECT_EQ(certificates_in(outline_of_certificate().substr(0, 20)), Names{});
    EXPECT_EQ(certificates_in("-----BEGIN CERTIFICATE-----\n!"), Names{});
}

TEST(TrustStores, TheSubjectsNameIsOneLine) {
    EXPECT_EQ(common_name_of(outline_of_certificate()), "Of?fice");
    EXPECT_EQ(common_name_of("\x06\x03\x55\x04\x03"), "");
}

}  // namespace
}  // namespace clusterd::applications
