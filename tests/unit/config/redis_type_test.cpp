// The rules for the attributes of <redis>.
#include "files.hpp"

#include <gmock/gmock.h>

namespace clusterd {
namespace {

std::string redis_group(std::string const& name, std::string const& attributes) {
    return "<group name='g" + name + "'><redis name='" + name + "' password-file='/p' " + attributes + "/></group>\n";
}

ParseResult parse_two_redis(std::string const& first, std::string const& second) {
    return parse_config(test::cluster(redis_group("one", first) + redis_group("two", second)), "f.xml");
}

std::string problems_of_shards(std::string const& first, std::string const& second) {
    return test::told(parse_two_redis("data='/a' port='7001' cluster-slots='" + first + "'",
                                      "data='/b' port='7002' cluster-slots='" + second + "'"));
}

TEST(RedisType, AcceptsLossByDefault) {
    ParseResult const result = parse_two_redis("data='/a'", "data='/b' port='6380' accept-loss='no'");
    ASSERT_TRUE(result.spec) << test::told(result);
    EXPECT_TRUE(result.spec->groups[0].resources[0].replication.accepts_loss);
    EXPECT_FALSE(result.spec->groups[1].resources[0].replication.accepts_loss);
}

TEST(RedisType, TwoServersShareNeitherPortNorDirectory) {
    EXPECT_THAT(test::told(parse_two_redis("data='/a'", "data='/b'")), testing::HasSubstr("the port 6379"));
    EXPECT_THAT(test::told(parse_two_redis("data='/a'", "data='/a/' port='6380'")), testing::HasSubstr("the data directory"));
    EXPECT_THAT(test::told(parse_two_redis("data='/a' cluster-slots='0-16383'", "data='/b' port='16379'")),
                testing::HasSubstr("the port 16379"));
}

TEST(RedisType, ShardsCoverEachSlotOnce) {
    EXPECT_EQ(problems_of_shards("100-16383", "0-99"), "");
    EXPECT_THAT(problems_of_shards("0-99", "101-16383"), testing::HasSubstr("slots 100-100"));
    EXPECT_THAT(problems_of_shards("0-99", "100-16000"), testing::HasSubstr("slots 16001-16383"));
    EXPECT_THAT(problems_of_shards("0-99", "99-16383"), testing::HasSubstr("also has the hash slot 99"));
    for (char const* invalid : {"5", "9-1", "0-16384", "-1-5", "a-b"})
        EXPECT_THAT(problems_of_shards("0-16383", invalid), testing::HasSubstr("is not a range")) << invalid;
}

}  // namespace
}  // namespace clusterd
