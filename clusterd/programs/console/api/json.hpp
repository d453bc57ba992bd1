// Tolerant reading of JSON: a member that is missing or has another type counts as empty. The daemon or a pair of the fleet may
// be older or newer than this program.
#pragma once

#include <boost/json.hpp>

#include <cstdint>
#include <string>
#include <string_view>

namespace clusterd::console {

namespace json = boost::json;

// Null if the text is not valid JSON.
inline json::value parse_json(std::string_view text) {
    boost::system::error_code ignored;
    return json::parse(text, ignored);
}

inline json::value const& member(json::value const& object, std::string_view name) {
    static json::value const missing;
    auto const* const found = object.is_object() ? object.get_object().if_contains(name) : nullptr;
    return found != nullptr ? *found : missing;
}

inline std::string text_member(json::value const& object, std::string_view name) {
    auto const* const text = member(object, name).if_string();
    return text != nullptr ? std::string(*text) : std::string();
}

inline std::int64_t number_member(json::value const& object, std::string_view name) {
    auto const* const number = member(object, name).if_int64();
    return number != nullptr ? *number : 0;
}

inline bool flag_member(json::value const& object, std::string_view name) {
    auto const* const flag = member(object, name).if_bool();
    return flag != nullptr && *flag;
}

inline json::array const& array_member(json::value const& object, std::string_view name) {
    static json::array const empty;
    auto const* const array = member(object, name).if_array();
    return array != nullptr ? *array : empty;
}

inline json::value text_or_null(std::string const& text) {
    return text.empty() ? json::value() : json::value(text);
}

}  // namespace clusterd::console
