#include "config/edit/command_stamp.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::editing::stamp_tests {
namespace {

using testing::ElementsAre;

std::string cluster_of(std::string const& groups) {
    return "<cluster name=\"c\">\n" + groups + "\n</cluster>\n";
}

constexpr char web[] = R"(<group name="web"><dummy name="d"/></group>)", wiki[] = R"(<group name="wiki"><dummy name="w"/></group>)";

TEST(CommandStamp, EachChangeHasItsOwnAndItsReversalRestoresTheText) {
    for (std::string const& file : {cluster_of(web), std::string("<cluster name='c'>\r\n  </cluster><!-- end -->")}) {
        std::string const first = with_stamp(cluster_of(wiki), file), second = with_stamp(cluster_of("<!-- x -->"), first);
        EXPECT_EQ(without_stamp(first), cluster_of(wiki));
        EXPECT_NE(stamp_of(first), "");
        EXPECT_NE(stamp_of(first), stamp_of(second));
        EXPECT_EQ(with_stamp(cluster_of(wiki), second), first);
        EXPECT_EQ(with_stamp(file, second), file);
        EXPECT_EQ(without_stamp(with_stamp(file, cluster_of(""))), file);
    }
}

TEST(CommandStamp, OnlyTheCommandsChangesCount) {
    std::string const before = cluster_of(web), active = cluster_of(std::string(web) + wiki);
    EXPECT_THAT(undone_changes(before, active, before), ElementsAre("the group wiki"));
    EXPECT_THAT(undone_changes(before, active, cluster_of(wiki)), ElementsAre());
    EXPECT_THAT(undone_changes(active, before, active), ElementsAre("the group wiki"));
    EXPECT_THAT(undone_changes(before, cluster_of(std::string(web) + "<timing profile='wan'/>"), before), ElementsAre("<timing>"));
}

}  // namespace
}  // namespace clusterd::editing::stamp_tests
