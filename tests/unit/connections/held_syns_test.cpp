// The packets that are held during a move. tests/lab/scenarios/long_finishing.py uses the real kernel.
#include "clusterd/adapters/connections/held_syns.hpp"
#include "clusterd/adapters/connections/tickle.hpp"

#include <gtest/gtest.h>

namespace clusterd::connections {
namespace {

TEST(HeldSyn, GetsItsChecksumAndLosesItsPadding) {
    for (auto const& [from, to] : {std::pair("10.0.0.9", "10.0.0.100"), std::pair("fd00::9", "fd00::100")}) {
        auto const sound = tickle_packet(*parse_address(from), {*parse_address(to), 80, 40000});
        auto logged = sound;
        ++logged.at(logged.size() - 4);
        logged.resize(logged.size() + 6, 1);
        auto const syn = read_held_syn(logged);
        ASSERT_TRUE(syn);
        EXPECT_EQ(syn->destination, *parse_address(to));
        EXPECT_EQ(syn->packet, sound);
        EXPECT_FALSE(read_held_syn(std::span(sound).first(sound.size() - 1)));
    }
}

}  // namespace
}  // namespace clusterd::connections
