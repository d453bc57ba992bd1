// Why something happened, was refused or failed: a code, and the values that belong to it.
//
// Logic creates reasons and compares their codes. It never builds or inspects a sentence. The English text is in the catalogue
// (catalogue.hpp), which is also where the codes are declared and where reasons are made.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

enum class ReasonCode : std::uint16_t;  // The value 0 is `none`. The numbers may change; only the names are an interface.

struct Reason {
    ReasonCode code{};
    std::vector<std::string> fields = {};  // In the order of the catalogue's entry.

    explicit operator bool() const { return code != ReasonCode{}; }
    bool operator==(Reason const&) const = default;
};

struct ReasonEntry {
    std::string_view identifier;  // The code's name in C++.
    std::string_view fields;      // The names of the fields, separated by spaces.
    std::string_view line;        // The message. It refers to a field as {name}.
    std::string_view explanation;
    std::string_view next_step;
};

// All entries, indexed by code.
std::span<ReasonEntry const> reason_catalogue();
ReasonEntry const& catalogue_entry(ReasonCode code);

// The code as users and programs see it, such as "peer-not-joined". It is empty for `none`.
std::string reason_name(ReasonCode code);
std::optional<ReasonCode> reason_named(std::string_view name);

// The message with its fields filled in. A field is inserted as it is, even if it contains braces. It is empty for `none`.
std::string text_of(Reason const& reason);

}  // namespace clusterd
