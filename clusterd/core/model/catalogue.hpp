// The reason codes, and a function for each that makes the reason: `reasons::newer_format(path, found, supported)`.
//
// Both come from the entries in catalogue/. A call with the wrong number of fields does not compile. Include this header only in
// .cpp files, so that rewording a message recompiles little; reason.hpp is enough to store and pass reasons.
#pragma once

#include "clusterd/core/model/reason.hpp"

#include <type_traits>

namespace clusterd {

enum class ReasonCode : std::uint16_t {
    none,
#define REASON(identifier, ...) identifier,
#include "clusterd/core/model/catalogue/all.inc"
#undef REASON
};

// A field is a string, an integer or another reason.
template <class Value>
std::string reason_field(Value const& value) {
    if constexpr (std::is_same_v<Value, Reason>)
        return text_of(value);
    else if constexpr (std::is_integral_v<Value>)
        return std::to_string(value);
    else
        return std::string(value);
}

constexpr std::size_t reason_field_count(std::string_view names) {
    std::size_t count = names.empty() ? 0 : 1;
    for (char const letter : names) count += letter == ' ' ? 1 : 0;
    return count;
}

template <std::size_t Count>
struct ReasonMaker {
    ReasonCode code;

    template <class... Values>
    Reason operator()(Values const&... values) const {
        static_assert(sizeof...(Values) == Count, "The arguments must match the fields of the catalogue's entry.");
        return {code, {reason_field(values)...}};
    }
};

namespace reasons {
#define REASON(identifier, fields, ...) inline constexpr ReasonMaker<reason_field_count(fields)> identifier{ReasonCode::identifier};
#include "clusterd/core/model/catalogue/all.inc"
#undef REASON
}  // namespace reasons

}  // namespace clusterd
