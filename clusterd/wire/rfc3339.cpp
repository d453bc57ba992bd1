#include "clusterd/wire/rfc3339.hpp"

#include <algorithm>
#include <chrono>

namespace clusterd {

std::string rfc3339(std::int64_t wall_ms) {
    using namespace std::chrono;
    // The limits of the years with four digits. Other values may come from the peer or from a file.
    constexpr std::int64_t first = -62'167'219'200'000, last_of_all = 253'402'300'799'999;
    sys_time<milliseconds> const time{milliseconds{std::clamp(wall_ms, first, last_of_all)}};
    auto const day = floor<days>(time);
    year_month_day const date{day};
    hh_mm_ss const clock{time - day};
    std::string text = "0000-00-00T00:00:00.000Z";
    auto const put = [&text](std::size_t last, std::int64_t number) {  // its last digit's place
        for (; number > 0; number /= 10) text[last--] = static_cast<char>('0' + number % 10);
    };
    put(3, static_cast<int>(date.year()));
    put(6, static_cast<unsigned>(date.month()));
    put(9, static_cast<unsigned>(date.day()));
    put(12, clock.hours().count());
    put(15, clock.minutes().count());
    put(18, clock.seconds().count());
    put(22, clock.subseconds().count());
    return text;
}

std::optional<std::int64_t> parse_rfc3339(std::string_view text) {
    using namespace std::chrono;
    constexpr std::string_view shape = "0000-00-00T00:00:00.000Z";
    std::string whole(text);
    if (whole.size() == shape.size() - 4 && whole.back() == 'Z') whole.insert(whole.size() - 1, ".000");
    if (whole.size() != shape.size()) return std::nullopt;
    for (std::size_t i = 0; i < shape.size(); ++i) {
        bool const digit = whole[i] >= '0' && whole[i] <= '9';
        if (shape[i] == '0' ? !digit : whole[i] != shape[i]) return std::nullopt;
    }
    auto const number = [&](std::size_t from, std::size_t length) { return std::stoi(whole.substr(from, length)); };
    year_month_day const date{year{number(0, 4)}, month{static_cast<unsigned>(number(5, 2))},
                              day{static_cast<unsigned>(number(8, 2))}};
    if (!date.ok() || number(11, 2) > 23 || number(14, 2) > 59 || number(17, 2) > 60) return std::nullopt;
    auto const time =
        sys_days{date} + hours{number(11, 2)} + minutes{number(14, 2)} + seconds{number(17, 2)} + milliseconds{number(20, 3)};
    return duration_cast<milliseconds>(time.time_since_epoch()).count();
}

}  // namespace clusterd
