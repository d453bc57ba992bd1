// Writes and reads described structs as bytes, member by member. File names and contents need not be text, so JSON does not fit.
// A change to any such struct needs a new `format_number`.
#pragma once

#include "clusterd/features/data/machine/files/model/manifest.hpp"
#include "clusterd/wire/bytes.hpp"

#include <boost/describe/class.hpp>
#include <boost/describe/members.hpp>
#include <boost/mp11/algorithm.hpp>

#include <utility>

namespace clusterd::files {

inline constexpr std::uint8_t format_number = 1;
inline constexpr std::size_t largest_packed = 256U << 20U;

BOOST_DESCRIBE_STRUCT(Entry, (), (kind, mode, user, group, attributes, target, content, size, modified_s))

template <class Value>
using PackedMembers = boost::describe::describe_members<Value, boost::describe::mod_public>;

template <class Value>
void pack_into(wire::Writer& out, Value const& value) {
    if constexpr (std::is_same_v<Value, std::string>) {
        out.string(value);
    } else if constexpr (std::is_same_v<Value, Hash>) {
        out.bytes(value);
    } else if constexpr (std::is_enum_v<Value> || std::is_same_v<Value, bool>) {
        out.u8(static_cast<std::uint8_t>(value));
    } else if constexpr (std::is_integral_v<Value>) {
        out.u64(static_cast<std::uint64_t>(value));
    } else if constexpr (boost::describe::has_describe_members<Value>::value) {
        boost::mp11::mp_for_each<PackedMembers<Value>>([&](auto member) { pack_into(out, value.*member.pointer); });
    } else if constexpr (requires { value.second; }) {
        pack_into(out, value.first);
        pack_into(out, value.second);
    } else {
        out.count(value.size());
        for (auto const& element : value) pack_into(out, element);
    }
}

// An enumeration may get any value of its byte.
template <class Value>
void unpack_from(wire::Reader& in, Value& value) {
    if constexpr (std::is_same_v<Value, std::string>) {
        value = in.string(largest_packed);
    } else if constexpr (std::is_same_v<Value, Hash>) {
        value = in.bytes<sizeof(Hash)>();
    } else if constexpr (std::is_enum_v<Value> || std::is_same_v<Value, bool>) {
        value = static_cast<Value>(in.u8());
    } else if constexpr (std::is_integral_v<Value>) {
        value = static_cast<Value>(in.u64());
    } else if constexpr (boost::describe::has_describe_members<Value>::value) {
        boost::mp11::mp_for_each<PackedMembers<Value>>([&](auto member) { unpack_from(in, value.*member.pointer); });
    } else if constexpr (requires { typename Value::mapped_type; }) {
        for (std::size_t left = in.count(8 * most_entries, 4); left > 0 && in.ok(); --left)
            unpack_from(in, value[in.string(longest_path)]);
    } else {
        for (std::size_t left = in.count(8 * most_entries, 4); left > 0 && in.ok(); --left) {
            typename Value::value_type element{};
            unpack_from(in, element);
            value.insert(value.end(), std::move(element));
        }
    }
}

template <class Value>
std::string packed(Value const& value) {
    wire::Writer out;
    out.u8(format_number);
    pack_into(out, value);
    return out.take();
}

template <class Value>
Value unpacked(std::string_view bytes) {
    wire::Reader in(bytes);
    if (in.u8() != format_number) in.fail("it is from another version of clusterd");
    Value value{};
    unpack_from(in, value);
    if (auto const read = in.finish("a record about files"); !read) throw Failure(read.error());
    return value;
}

}  // namespace clusterd::files
