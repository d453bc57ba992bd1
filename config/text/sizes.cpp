#include "config/text/sizes.hpp"

#include <fmt/format.h>

#include <charconv>

namespace clusterd {

Result<std::int64_t> parse_size(std::string_view text) {
    constexpr std::int64_t largest = std::int64_t{1} << 50;
    std::int64_t count = 0;
    auto const read = std::from_chars(text.data(), text.data() + text.size(), count);
    std::string_view unit = text.substr(static_cast<std::size_t>(read.ptr - text.data()));
    if (unit.ends_with("iB")) unit.remove_suffix(2);
    std::size_t const power = unit.size() == 1 ? std::string_view("MGT").find(unit[0]) : std::string_view::npos;
    if (read.ec != std::errc() || count <= 0 || power == std::string_view::npos)
        return Error{"expected a positive whole number with M, G or T, such as 20G"};
    std::int64_t const unit_bytes = std::int64_t{1} << (20 + 10 * power);
    if (count > largest / unit_bytes) return Error{"expected at most 1024T"};
    return count * unit_bytes;
}

std::string disk_size_text(std::int64_t bytes) {
    double const mib = static_cast<double>(bytes) / (1 << 20);
    return mib < 1024 ? fmt::format("{:.1f} MiB", mib) : fmt::format("{:.1f} GiB", mib / 1024);
}

}  // namespace clusterd
