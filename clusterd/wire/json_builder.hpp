// Builds JSON documents that no struct describes, such as the result of a command. Unlike json_struct.hpp, it needs no Boost.
//
//     JsonObject{{"group", name}, {"nodes", names}, {"cause", json_or_null(cause)}}.text()
//
// The text is one line without spaces. Members keep their order, and each invalid byte of a string becomes U+FFFD.
#pragma once

#include <concepts>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

class JsonObject;
class JsonValue;
using JsonArray = std::vector<JsonValue>;

// The default value is null.
class JsonValue {
public:
    JsonValue() = default;
    JsonValue(std::string_view text);
    JsonValue(std::string const& text) : JsonValue(std::string_view(text)) {}
    JsonValue(char const* text) : JsonValue(std::string_view(text)) {}
    template <std::same_as<bool> Flag>  // A plain bool would also accept pointers.
    JsonValue(Flag flag) : text_(flag ? "true" : "false") {}
    template <std::integral Number>
        requires(sizeof(Number) > 1)
    JsonValue(Number number) : text_(std::to_string(number)) {}
    JsonValue(std::vector<std::string> const& texts);
    JsonValue(JsonArray const& elements);
    JsonValue(JsonObject const& object);

    // Takes the output of another encoder, without checking it.
    static JsonValue encoded(std::string json);

    std::string const& text() const { return text_; }

private:
    std::string text_ = "null";
};

class JsonObject {
public:
    struct Member {
        std::string_view name;
        JsonValue value;
    };

    JsonObject() = default;
    JsonObject(std::initializer_list<Member> members);

    // Takes the output of another encoder, without checking its members. A text that is not an object gives no members.
    static JsonObject encoded(std::string_view json);

    JsonObject& add(std::string_view name, JsonValue const& value);
    JsonObject& add_all(JsonObject const& other);

    bool empty() const { return members_.empty(); }
    std::string text() const;

private:
    std::string members_;
};

// Returns null for an empty text.
JsonValue json_or_null(std::string_view text);

template <class Range, class Convert>
JsonValue json_array(Range const& range, Convert const& convert) {
    JsonArray elements;
    for (auto const& element : range) elements.emplace_back(convert(element));
    return elements;
}

}  // namespace clusterd
