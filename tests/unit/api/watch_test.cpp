// The keys of `status --watch`: nothing is done without a yes, and what is done is about the line that is chosen.
#include "clusterd/programs/clusterctl/text/watch.hpp"
#include "clusterd/programs/clusterctl/text/status_text.hpp"
#include "fake_daemon.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::tool {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using What = Watch::Order::What;
using Key = Watch::Key;

struct Watching : ::testing::Test {
    Watching() { watch.show(status); }
    Watch::Order press(char c) { return watch.on_key(Key::character, c); }
    Status status = clusterd::testing::well_status();
    Watch watch;
};

TEST_F(Watching, BeginsWithTheFirstGroupAndGoesRound) {
    EXPECT_EQ(watch.chosen(), "web");
    watch.on_key(Key::down);
    EXPECT_EQ(watch.chosen(), "web-ip");
    watch.on_key(Key::down);
    watch.on_key(Key::down);
    EXPECT_EQ(watch.chosen(), "alpha");  // behind the last comes the first
    watch.on_key(Key::up);
    EXPECT_EQ(watch.chosen(), "web-server");
}

TEST_F(Watching, NothingIsDoneWithoutAYes) {
    for (char const no : {'n', 'q', 'm', '\n', ' '}) {
        EXPECT_EQ(press('m').what, What::nothing);
        EXPECT_THAT(watch.bar(), HasSubstr("Move group web to beta? [y/N]"));
        EXPECT_EQ(press(no).what, What::nothing) << no;
        EXPECT_THAT(watch.bar(), HasSubstr("web: w why"));
    }
    press('m');
    EXPECT_EQ(watch.on_key(Key::escape).what, What::nothing);
    press('m');
    Watch::Order const order = press('y');
    EXPECT_EQ(order.what, What::run);
    EXPECT_THAT(order.arguments, ElementsAre("move", "web", "--to", "beta")) << "where the question said, wherever it has gone meanwhile";
}

TEST_F(Watching, WhatAKeyDoesDependsOnTheLine) {
    press('o');
    EXPECT_THAT(press('y').arguments, ElementsAre("online", "web"));
    watch.on_key(Key::down);
    press('m');  // a resource isn't moved
    EXPECT_EQ(press('y').what, What::nothing);
    press('f');
    EXPECT_THAT(press('y').arguments, ElementsAre("offline", "web-ip"));
    while (watch.chosen() != "beta") watch.on_key(Key::up);
    press('o');  // a node isn't brought online
    EXPECT_EQ(press('y').what, What::nothing);
    press('p');
    EXPECT_THAT(press('y').arguments, ElementsAre("pause", "beta", "--drain"));
    status.nodes[1].paused = true;
    watch.show(status);
    press('p');
    EXPECT_THAT(press('y').arguments, ElementsAre("resume", "beta", "--failback"));
    EXPECT_THAT(press('w').arguments, ElementsAre("beta"));
    EXPECT_EQ(press('q').what, What::quit);
}

// A configuration without it was applied meanwhile: the question was about something that isn't there any more.
TEST_F(Watching, ALineThatIsGoneTakesItsQuestionAlong) {
    press('m');
    status.groups[0].name = "other";
    watch.show(status);
    EXPECT_EQ(watch.chosen(), "other");
    EXPECT_EQ(press('y').what, What::nothing);
}

TEST_F(Watching, ABadStateShowsItsCauseAndTheGroupsInASmallWindow) {
    status.nodes[1].state = NodeState::down;
    for (int i = 0; i < 10; ++i) status.warnings.push_back("warning " + std::to_string(i));
    Viewport viewport;
    std::string const text = status_text(status, {.terminal = true}, 0, 22, "web");
    std::string const first = viewport.show(text, 22);
    EXPECT_EQ(std::count(first.begin(), first.end(), '\n'), 22);
    EXPECT_THAT(first, ::testing::AllOf(HasSubstr("! beta is down"), HasSubstr("  web-server"), HasSubstr("PgDn")));
    for (int i = 0; i < 5; ++i) viewport.page(1);
    EXPECT_THAT(viewport.show(text, 22), HasSubstr("warning 9"));
    viewport.follow_mark();
    EXPECT_EQ(viewport.show(text, 22), first);
}

TEST(WatchScreen, AFullLineKeepsItsLastCharacter) {
    EXPECT_THAT(redrawn("\x1b[1mabcd\x1b[0m\nabc\n", 4), ::testing::EndsWith("abcd\x1b[0m\nabc\x1b[K"));
}

TEST(WatchMark, TheChosenLineIsInReverseAndKeepsItsColours) {
    EXPECT_EQ(with_line_marked("web-2\n  web on\nweb\n", "web"), "web-2\n\x1b[7m  web on\x1b[0m\nweb\n");
    EXPECT_EQ(with_line_marked("\x1b[1mweb\x1b[0m \x1b[32monline\x1b[0m", "web"), "\x1b[7m\x1b[1mweb\x1b[0;7m \x1b[32monline\x1b[0;7m\x1b[0m");
    EXPECT_EQ(with_line_marked("a\n", ""), "a\n");
}

}  // namespace
}  // namespace clusterd::tool
