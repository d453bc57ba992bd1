// Writes and reads plain structs as JSON objects, from their Boost.Describe lists. Only wire/*.cpp includes this header.
//
// A member's JSON name is its C++ name. Durations are in microseconds, and their names end in "_us". An error names the field.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/wire/finding_json.hpp"
#include "clusterd/wire/json_fields.hpp"

#include <boost/describe.hpp>
#include <boost/mp11/algorithm.hpp>

#include <utility>
#include <vector>

namespace clusterd::json_fields {

// The names of the struct's strings that are written as null when they are empty, each between spaces.
template <class Struct>
inline constexpr std::string_view null_when_empty;

// The form of the struct's lists of findings.
template <class Struct>
inline constexpr FindingForm finding_form = FindingForm::duty;

template <class Struct>
using Members = boost::describe::describe_members<Struct, boost::describe::mod_public>;

template <class Value>
std::string json_name(char const* member) {
    bool const is_time = std::is_same_v<Value, Duration> || std::is_same_v<Value, std::vector<Duration>>;
    return std::string(member) + (is_time ? "_us" : "");
}

template <class Struct>
bool may_be_null(std::string const& name) {
    return null_when_empty<Struct>.find(" " + name + " ") != std::string_view::npos;
}

template <class Struct>
json::object object_of(Struct const& value);
template <class Struct>
Struct read_struct(Fields const& in);

template <class Value>
json::value value_of(Value const& value) {
    if constexpr (std::is_same_v<Value, Duration>) {
        return std::chrono::duration_cast<std::chrono::microseconds>(value).count();
    } else if constexpr (std::is_enum_v<Value>) {
        return boost::describe::enum_to_string(value, "");
    } else if constexpr (boost::describe::has_describe_members<Value>::value) {
        return object_of(value);
    } else if constexpr (requires { value.has_value(); }) {
        return value ? value_of(*value) : json::value(nullptr);
    } else if constexpr (std::is_arithmetic_v<Value> || std::is_same_v<Value, std::string>) {
        return json::value(value);
    } else {
        json::array list;
        for (auto const& element : value) list.push_back(value_of(element));
        return list;
    }
}

template <class Struct>
json::object object_of(Struct const& value) {
    json::object object;
    boost::mp11::mp_for_each<Members<Struct>>([&](auto member) {
        auto const& field = value.*member.pointer;
        using Value = std::remove_cvref_t<decltype(field)>;
        std::string const name = json_name<Value>(member.name);
        if constexpr (std::is_same_v<Value, std::string>)
            object[name] = may_be_null<Struct>(name) ? text_or_null(field) : json::value(field);
        else if constexpr (std::is_same_v<Value, std::vector<Finding>>)
            object[name] = findings_json(field, finding_form<Struct>);
        else
            object[name] = value_of(field);
    });
    return object;
}

inline void read_value(json::value const& from, std::string const& path, Duration& to) {
    if (!from.is_int64()) throw Bad(path + ": a number of microseconds is expected");
    if (from.get_int64() < 0 || from.get_int64() > INT64_MAX / 1'000'000) throw Bad(path + ": is out of range");
    to = std::chrono::microseconds(from.get_int64());
}

inline void read_value(json::value const& from, std::string const& path, std::string& to) {
    if (!from.is_string()) throw Bad(path + ": a string is expected");
    to = from.get_string();
}

inline void read_value(json::value const& from, std::string const& path, bool& to) {
    if (!from.is_bool()) throw Bad(path + ": true or false is expected");
    to = from.get_bool();
}

template <class Value>
void read_value(json::value const& from, std::string const& path, Value& to) {
    if constexpr (std::is_integral_v<Value>) {
        if (!from.is_int64()) throw Bad(path + ": an integer is expected");
        if (!std::in_range<Value>(from.get_int64())) throw Bad(path + ": is out of range");
        to = static_cast<Value>(from.get_int64());
    } else if constexpr (std::is_enum_v<Value>) {
        std::string word;
        read_value(from, path, word);
        if (!boost::describe::enum_from_string(word.c_str(), to)) throw Bad(path + ": '" + word + "' is not a known value");
    } else if constexpr (boost::describe::has_describe_members<Value>::value) {
        to = read_struct<Value>(Fields(from, path));
    } else if constexpr (requires { to.has_value(); }) {
        read_value(from, path, to.emplace());
    } else {
        if (!from.is_array()) throw Bad(path + ": an array is expected");
        for (json::value const& element : from.get_array()) {
            std::string const place = path + "[" + std::to_string(to.size()) + "]";
            read_value(element, place, to.emplace_back());
        }
    }
}

template <class Struct>
Struct read_struct(Fields const& in) {
    Struct value;
    boost::mp11::mp_for_each<Members<Struct>>([&](auto member) {
        auto& field = value.*member.pointer;
        std::string const name = json_name<std::remove_cvref_t<decltype(field)>>(member.name);
        if constexpr (std::is_same_v<decltype(field), std::vector<Finding>&>) {
            field = read_findings(in, name, finding_form<Struct>);
        } else {
            bool const optional = may_be_null<Struct>(name) || requires { field.has_value(); };
            if (!optional || in.has(name)) read_value(in.at(name), in.path(name), field);
        }
    });
    return value;
}

}  // namespace clusterd::json_fields
