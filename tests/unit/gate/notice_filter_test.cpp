// The filter for nftables notices, against a real kernel. Needs root.
#include "clusterd/adapters/gate/notice_filter.hpp"

#include "world.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

TEST(NoticeFilter, DropsOnlyTheNoticesOfOneWriter) {
    if (!test::World::possible()) GTEST_SKIP() << "needs root: namespaces and nftables";
    constexpr std::uint8_t inet_family = 1;
    test::World world;
    world.node("nft 'add table inet filtered; add set inet filtered members { type ipv4_addr; }'");
    gate::Netlink listener;
    gate::Netlink ignored;
    gate::Netlink other;
    ASSERT_TRUE(listener.open(true) && ignored.open(false) && other.open(false));
    gate::ignore_notices_caused_by(ignored, listener);
    auto const count_notices = [&listener] {
        int count = 0;
        EXPECT_TRUE(listener.notices([&count](gate::Netlink::Notice const&) { ++count; }));
        return count;
    };
    std::vector<gate::ElementChange> const change{{inet_family, "members", gate::Address{}, true}};

    ASSERT_EQ(ignored.change("filtered", change), 0);
    EXPECT_EQ(count_notices(), 0);
    ASSERT_EQ(other.change("filtered", change), 0);
    EXPECT_GT(count_notices(), 0);
    world.node("nft flush ruleset");
    EXPECT_GT(count_notices(), 0);
}

}  // namespace
}  // namespace clusterd
