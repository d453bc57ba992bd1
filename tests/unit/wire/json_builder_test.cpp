// The exact text that the builder of JSON documents writes.
#include "clusterd/wire/json_builder.hpp"

#include <gtest/gtest.h>

#include <cstdint>

namespace clusterd::json_builder_test {
namespace {

TEST(JsonBuilder, MembersKeepTheirOrderAndTheirTypes) {
    JsonObject const object{{"z", "text"}, {"y", false}, {"x", -1}, {"w", UINT64_MAX}, {"v", JsonValue()}, {"u", JsonObject()}};
    EXPECT_EQ(object.text(), R"({"z":"text","y":false,"x":-1,"w":18446744073709551615,"v":null,"u":{}})");
    EXPECT_EQ((JsonObject{{"one", "member"}}.text()), R"({"one":"member"})");
}

TEST(JsonBuilder, NamesAndStringsAreEscaped) {
    EXPECT_EQ(JsonObject().add("a\"b", "\\\n/").text(), R"({"a\"b":"\\\n/"})");
    EXPECT_EQ(JsonValue(std::string("a\0z", 3)).text(), R"("a\u0000z")");
    EXPECT_EQ(JsonValue("\xc3\xa4\xff").text(), "\"\xc3\xa4\xef\xbf\xbd\"");
}

TEST(JsonBuilder, AnEmptyTextIsNullOnlyOnRequest) {
    EXPECT_EQ(JsonValue("").text(), R"("")");
    EXPECT_EQ(json_or_null("").text(), "null");
    EXPECT_EQ(json_or_null("a").text(), R"("a")");
}

TEST(JsonBuilder, Arrays) {
    std::vector<std::string> const texts{"a", "bc"};
    EXPECT_EQ(JsonValue(JsonArray()).text(), "[]");
    EXPECT_EQ(JsonValue(texts).text(), R"(["a","bc"])");
    EXPECT_EQ(JsonValue(JsonArray{1, texts, JsonValue::encoded("0.5")}).text(), R"([1,["a","bc"],0.5])");
    auto const size_of = [](std::string const& text) { return JsonObject{{"size", text.size()}}; };
    EXPECT_EQ(json_array(texts, size_of).text(), R"([{"size":1},{"size":2}])");
}

TEST(JsonBuilder, AnEncodedObjectGainsMembersOnEitherSide) {
    JsonObject const middle = JsonObject::encoded("{\"b\":{\"c\":\"}\"}}\n");
    EXPECT_EQ(JsonObject().add("a", 1).add_all(middle).add("d", 2).text(), R"({"a":1,"b":{"c":"}"},"d":2})");
    EXPECT_EQ(JsonObject().add_all(middle).text(), R"({"b":{"c":"}"}})");
}

TEST(JsonBuilder, AnEmptyObjectOrAnotherTextAddsNoComma) {
    for (char const* const text : {"{}", "", "[{}]", "{"}) {
        EXPECT_EQ(JsonObject::encoded(text).add("a", 1).text(), R"({"a":1})") << text;
        EXPECT_EQ(JsonObject().add("a", 1).add_all(JsonObject::encoded(text)).text(), R"({"a":1})") << text;
    }
}

}  // namespace
}  // namespace clusterd::json_builder_test
