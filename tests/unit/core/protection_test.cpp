// What status says of a group's protection.
#include "clusterd/core/model/protection.hpp"
#include "tests/hand_built_types.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

ResourceSpec resource(std::string name, std::string type, std::string protection, std::vector<std::string> const& depends) {
    ResourceSpec r;
    r.name = std::move(name);
    set_type(r, type);
    if (!protection.empty()) r.attributes["protection"] = std::move(protection);
    for (auto const& on : depends) r.depends.children.push_back({Dependency::Kind::name, on, {}});
    return r;
}

TEST(Protection, IsThatOfTheWeakestDisk) {
    GroupSpec web;
    web.resources = {resource("ip", "ip-address", "", {})};
    EXPECT_EQ(protection_of(web, false), Protection::permit);
    EXPECT_EQ(protection_of(web, true), Protection::watchdog);
    web.resources.push_back(resource("disk", "disk", "reservation", {}));
    web.resources.push_back(resource("volume", "script", "", {"disk"}));
    web.resources.push_back(resource("fs", "filesystem", "", {"ip", "volume"}));
    EXPECT_EQ(protection_of(web, false), Protection::reservation);
    EXPECT_EQ(protection_of(web, true), Protection::reservation);
    web.resources.push_back(resource("other", "filesystem", "permit", {"ip"}));
    EXPECT_EQ(protection_of(web, false), Protection::permit);
    EXPECT_EQ(protection_of(web, true), Protection::watchdog);
}

TEST(Protection, ACircleOfDependenciesHasAnEnd) {
    GroupSpec web;
    web.resources = {resource("a", "filesystem", "", {"b"}), resource("b", "script", "", {"a"})};
    EXPECT_FALSE(rests_on_reservation(web, web.resources[0]));
}

}  // namespace
}  // namespace clusterd
