#include "clusterd/features/protect/machine/plan.hpp"

#include <gmock/gmock.h>

namespace clusterd::applications {
namespace {

TEST(Preparation, EachKindOfLineIsRead) {
    auto const found =
        parse_preparation("data /srv/my share\n\nunit winbind\nset name Keep the name\ntune quick Be quick\nrefuse no\n");
    ASSERT_TRUE(found);
    EXPECT_THAT(found->data, testing::ElementsAre("/srv/my share"));
    EXPECT_THAT(found->units, testing::ElementsAre("winbind"));
    EXPECT_THAT(found->refusals, testing::ElementsAre("no"));
    ASSERT_EQ(found->settings.size(), 2U);
    EXPECT_EQ(found->settings[0].name, "setting:name");
    EXPECT_EQ(found->settings[0].text, "Keep the name");
    EXPECT_TRUE(found->settings[0].is_required);
    EXPECT_FALSE(found->settings[1].is_required);
}

TEST(Preparation, AMistakeNamesItsLine) {
    for (std::string const line : {"data srv", "package --force", "set name", "colour red", "note", "note a\x1b"}) {
        auto const found = parse_preparation("note first\n" + line);
        ASSERT_FALSE(found) << line;
        EXPECT_THAT(found.error(), testing::StartsWith("line 2: "));
    }
    EXPECT_FALSE(parse_preparation(std::string(longest_preparation + 1, '\n')));
}

TEST(Preparation, ASettingCanBeDeclined) {
    Facts facts;
    facts.settings = {{.name = "setting:name"}, {.name = "setting:quick"}};
    facts.needs_sync = true;
    facts.paths["/srv/office"].clue = Clue::written;
    ProtectOptions const declining{.without = {"setting:quick", sync_setting}};
    Plan const plan = make_plan(facts, declining, {}, "files");
    ASSERT_EQ(plan.settings.size(), 1U);
    EXPECT_EQ(plan.settings[0].name, "setting:name");
    EXPECT_THAT(paths_to_sync(facts, declining), testing::IsEmpty());
    EXPECT_THAT(paths_to_sync(facts, {}), testing::ElementsAre("/srv/office"));
}

}  // namespace
}  // namespace clusterd::applications
