#include "clusterd/core/model/reason.hpp"

#include <algorithm>

namespace clusterd {
namespace {

constexpr ReasonEntry reason_entries[] = {
    {},
#define REASON(identifier, fields, line, explanation, next_step) {#identifier, fields, line, explanation, next_step},
#include "clusterd/core/model/catalogue/all.inc"
#undef REASON
};

std::optional<std::size_t> position_of_field(std::string_view names, std::string_view wanted) {
    for (std::size_t position = 0; !names.empty(); ++position) {
        std::size_t const end = std::min(names.find(' '), names.size());
        if (names.substr(0, end) == wanted) return position;
        names.remove_prefix(std::min(end + 1, names.size()));
    }
    return std::nullopt;
}

}  // namespace

std::span<ReasonEntry const> reason_catalogue() {
    return reason_entries;
}

ReasonEntry const& catalogue_entry(ReasonCode code) {
    auto const index = static_cast<std::size_t>(code);
    return reason_entries[index < std::size(reason_entries) ? index : 0];
}

std::string reason_name(ReasonCode code) {
    std::string name(catalogue_entry(code).identifier);
    std::replace(name.begin(), name.end(), '_', '-');
    return name;
}

std::optional<ReasonCode> reason_named(std::string_view name) {
    for (std::size_t index = 1; index < std::size(reason_entries); ++index)
        if (auto const code = static_cast<ReasonCode>(index); reason_name(code) == name) return code;
    return std::nullopt;
}

std::string text_of(Reason const& reason) {
    ReasonEntry const& entry = catalogue_entry(reason.code);
    std::string text;
    std::string_view rest = entry.line;
    for (std::size_t open = rest.find('{'); open != std::string_view::npos; open = rest.find('{')) {
        std::size_t const close = rest.find('}', open);
        if (close == std::string_view::npos) break;
        auto const position = position_of_field(entry.fields, rest.substr(open + 1, close - open - 1));
        text += rest.substr(0, open);
        if (position && *position < reason.fields.size()) text += reason.fields[*position];
        rest.remove_prefix(close + 1);
    }
    return text += rest;
}

}  // namespace clusterd
