// Which units a shutdown keeps running, and for how long the guard waits. tests/system/scenarios/containers/shutdown.py reboots a
// real systemd.
#include "clusterd/programs/worker/standby/unit_drop_ins.hpp"

#include "clusterd/programs/worker/permit/pending_stops.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::set<std::string> units_needed_by_resource(std::string type, AttributeMap attributes, std::vector<HealthSpec> checks = {}) {
    Spec spec;
    ResourceSpec& resource = spec.groups.emplace_back().resources.emplace_back();
    resource.type = std::move(type);
    resource.attributes = std::move(attributes);
    resource.health = std::move(checks);
    return units_needed_by(spec);
}

TEST(NeededUnits, IncludeTheManagedUnitAndThoseThatItsChecksName) {
    HealthSpec check;
    check.type = "unit";
    check.attributes = {{"unit", "php-fpm.service"}};
    EXPECT_EQ(units_needed_by_resource("service", {{"unit", "nginx.service"}}, {check}),
              (std::set<std::string>{"nginx.service", "php-fpm.service"}));
}

TEST(NeededUnits, IncludeTheServerOfEachType) {
    EXPECT_TRUE(units_needed_by_resource("file-share", {}).contains("smbd.service"));
    EXPECT_TRUE(units_needed_by_resource("print-queue", {}).contains("cups.service"));
    EXPECT_TRUE(units_needed_by_resource("mirror", {}).contains("drbd.service"));
    EXPECT_TRUE(units_needed_by_resource("ip-address", {}).empty());
}

TEST(NeededUnits, NameAMountAsSystemdDoes) {
    EXPECT_EQ(units_needed_by_resource("filesystem", {{"mount", "/srv//my-data/a b.c/"}}),
              std::set<std::string>{"srv-my\\x2ddata-a\\x20b.c.mount"});
}

TEST(PendingStops, ReportTheLastDeadlineOfTheStopsInProgress) {
    using std::chrono::seconds;
    PendingStops stops;
    Instant const now = Instant{} + seconds(1000);
    stops.begun({ActionKind::stop, "database", 1, seconds(600)}, now);
    stops.begun({ActionKind::stop, "web", 2, seconds(10)}, now);
    stops.begun({ActionKind::kill, "hung", 3, seconds(900)}, now);
    EXPECT_EQ(stops.last_deadline(), 1601U);
    stops.ended(1);
    EXPECT_EQ(stops.last_deadline(), 1011U);
    stops.ended(2);
    EXPECT_EQ(stops.last_deadline(), 0U);
}

}  // namespace
}  // namespace clusterd
