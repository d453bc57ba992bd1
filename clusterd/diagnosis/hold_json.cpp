#include "clusterd/diagnosis/hold_json.hpp"

#include "clusterd/wire/rfc3339.hpp"

#include <algorithm>
#include <array>

namespace clusterd {
namespace {

constexpr std::array<std::string_view, 3> hold_state_words{"held", "forgotten", "interrupted"};

}  // namespace

std::string hold_json(HoldStatus const& hold) {
    return json_fields::write(boost::json::object{{"state", std::string(hold_state_words[static_cast<std::size_t>(hold.state)])},
                                                  {"since", rfc3339(hold.since_wall_ms)},
                                                  {"unit", hold.unit},
                                                  {"disabled_on", json_fields::text_or_null(hold.disabled_on)}});
}

HoldStatus read_hold(json_fields::Fields const& in) {
    auto const* const word = std::ranges::find(hold_state_words, in.text("state"));
    auto const state = static_cast<HoldStatus::State>(word == hold_state_words.end() ? 0 : word - hold_state_words.begin());
    return {state, parse_rfc3339(in.text("since")).value_or(0), in.text_or_null("unit"),
            in.has("disabled_on") ? in.text_or_null("disabled_on") : ""};
}

}  // namespace clusterd
