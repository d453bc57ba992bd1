// Texts that share what they have in common.
#include "clusterd/wire/shared_text.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::string lines(int from, int to) {
    std::string text;
    for (int i = from; i < to; ++i) text += "    <dummy name=\"r" + std::to_string(i) + "\"/>\n";
    return text;
}

TEST(SharedText, GivesBackWhatItWasGiven) {
    SharedText before;
    for (std::string const& text : {std::string(), std::string("\n"), std::string("a\0b", 3), std::string(5000, '\n'), std::string(5000, 'x'), lines(0, 1000), lines(0, 1000) + "no end"}) {
        before = SharedText(text, before);
        EXPECT_EQ(before.whole(), text);
    }
}

TEST(SharedText, LinesPutInAndTakenOutCostWhatIsAroundThem) {
    std::string const was = lines(0, 10'000), is = "<!-- new -->\n" + lines(0, 5000) + lines(5001, 10'003);
    SharedText first(was, {});
    EXPECT_EQ(first.own_bytes(), was.size());
    SharedText const second(is, first);
    EXPECT_LT(second.own_bytes(), is.size() / 10);
    first = {};
    EXPECT_EQ(second.whole(), is);
}

}  // namespace
}  // namespace clusterd
