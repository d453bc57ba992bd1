#include "config/defaults_marker.hpp"

#include "config/parse.hpp"

#include <gtest/gtest.h>

namespace clusterd {
namespace {

std::string pair_with_root(std::string const& attributes) {
    return "<?xml version='1.0'?>\n<!-- <cluster name='old'> -->\n<cluster" + attributes +
           "><node name='a'><link address='10.0.0.1'/></node><node name='b'><link address='10.0.0.2'/></node></cluster>\n";
}

bool parses_with_marker(std::string const& xml) {
    ParseResult const parsed = parse_config(xml, "");
    EXPECT_TRUE(parsed.spec && parsed.spec->has_marker) << xml;
    return parsed.has_marker;
}

TEST(DefaultsMarker, UsersGetTheirOwnTextBack) {
    for (char const* const root : {" name='c'", "\n\tname='c'", " name='c' description='defaults'", " name='c' defaults=\"0.7\""}) {
        std::string const xml = pair_with_root(root), stored = stored_text(xml, true);
        EXPECT_TRUE(parses_with_marker(stored)) << stored;
        EXPECT_EQ(users_text(stored), xml);
        EXPECT_EQ(stored_text(stored, true), stored);
    }
}

TEST(DefaultsMarker, ReplacesAnOlderValue) {
    for (std::string const value : {"0.5", "0.6", "0.&#54;"})
        EXPECT_EQ(stored_text(pair_with_root(" defaults='" + value + "' name='c'"), true),
                  pair_with_root(" defaults='0.7' name='c'"));
}

TEST(DefaultsMarker, NoTextGivesItToAPairThatLacksIt) {
    std::string const plain = pair_with_root(" name='c'"), written = pair_with_root(" name='c' defaults='0.7'");
    for (std::string const& xml : {plain, written, stored_text(plain, true)}) {
        EXPECT_FALSE(parses_with_marker(stored_text(xml, false))) << xml;
        EXPECT_EQ(stored_text(stored_text(xml, false), true), stored_text(xml, true));
    }
    EXPECT_EQ(stored_text(plain, false), plain);
}

}  // namespace
}  // namespace clusterd
