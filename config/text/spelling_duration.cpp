// Durations as systemd, Pacemaker and Prometheus write them. See spelling.hpp.
#include "config/text/characters.hpp"
#include "config/text/spelling.hpp"
#include "config/text/values.hpp"

#include <algorithm>

namespace clusterd {
namespace {

using Microseconds = std::int64_t;
constexpr Microseconds one_second = 1'000'000, one_day = 86'400 * one_second;
constexpr Microseconds beyond_any_limit = 36'500 * one_day;  // sums stop here, far below an overflow

std::optional<Microseconds> length_of_unit(std::string_view unit) {
    static constexpr std::pair<std::string_view, Microseconds> spellings[] = {
        {" us usec µs μs microsecond microseconds ", 1},
        {" ms msec msecs millisecond milliseconds ", 1000},
        {" s sec secs second seconds ", one_second},
        {" m min mins minute minutes ", 60 * one_second},
        {" h hr hrs hour hours ", 3600 * one_second},
        {" d day days ", one_day},
        {" w week weeks ", 7 * one_day},
    };
    if (unit.empty() || unit == "M") return std::nullopt;  // systemd reads M as months, Pacemaker as minutes
    std::string const word = " " + ascii_lower(unit) + " ";
    for (auto const& [words, length] : spellings)
        if (words.find(word) != std::string_view::npos) return length;
    return std::nullopt;
}

// `number` is digits with at most one point. Nothing is returned if the result is not a whole number of microseconds.
std::optional<Microseconds> number_times_unit(std::string_view number, Microseconds unit) {
    std::size_t const point = std::min(number.find('.'), number.size());
    auto const whole = point == 0 ? Result<std::int64_t>(0) : parse_integer(number.substr(0, point));
    if (!whole || number.empty() || number.back() == '.') return std::nullopt;
    Microseconds sum = *whole > beyond_any_limit / unit ? beyond_any_limit : *whole * unit;
    for (char const digit : number.substr(std::min(point + 1, number.size()))) {
        if (digit == '.' || (unit % 10 != 0 && digit != '0')) return std::nullopt;
        if (unit % 10 == 0) unit /= 10;
        sum += (digit - '0') * unit;
    }
    return sum;
}

// "PT1H30M" becomes "1h30m". Before the T, an M would be months.
std::string without_iso_8601_marks(std::string_view text) {
    if (!text.starts_with('P') || text.substr(0, text.find('T')).find('M') != std::string_view::npos) return std::string(text);
    std::string plain = ascii_lower(text.substr(1));
    std::erase(plain, 't');
    return plain;
}

}  // namespace

std::optional<std::string> standard_duration(std::string_view text) {
    if (text == "0") return "0s";
    std::string const terms = without_iso_8601_marks(text);
    std::string_view rest = terms;
    Microseconds sum = 0, previous_unit = beyond_any_limit;
    if (rest.empty()) return std::nullopt;
    while (!rest.empty()) {
        std::string_view const number = rest.substr(0, rest.find_first_not_of("0123456789."));
        rest = without_outer_spaces(rest.substr(number.size()));
        std::string_view const unit_name = rest.substr(0, rest.find_first_of("0123456789. "));
        rest = without_outer_spaces(rest.substr(unit_name.size()));
        auto const unit = length_of_unit(unit_name);
        auto const term = unit && *unit < previous_unit ? number_times_unit(number, *unit) : std::nullopt;
        if (!term) return std::nullopt;
        sum = std::min(sum + *term, beyond_any_limit);
        previous_unit = *unit;
    }
    return format_duration(std::chrono::microseconds(sum));
}

}  // namespace clusterd
