#include "resources/replication/mariadb/answers.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd::mariadb {
namespace {

constexpr Series oldest_tested_series{10, 11};
constexpr Series newest_tested_series{11, 8};

Error unexpected_answer(std::string_view text, std::string const& expected) {
    constexpr std::size_t longest_quote = 60;
    return Error{"MariaDB reported \"" + std::string(text.substr(0, longest_quote)) + "\" instead of " + expected};
}

std::string_view take_answer_field(std::string_view& text, std::string_view separators) {
    std::string_view const field = text.substr(0, text.find_first_of(separators));
    text.remove_prefix(std::min(field.size() + 1, text.size()));
    return field;
}

}  // namespace

Result<std::uint64_t> parse_number(std::string_view text) {
    std::uint64_t number = 0;
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    if (error != std::errc{} || end != text.data() + text.size()) return unexpected_answer(text, "a number");
    return number;
}

Result<bool> parse_read_only(std::string_view text) {
    if (text == "0" || text == "OFF") return false;
    if (text == "1" || text == "ON" || text == "NO_LOCK" || text == "NO_LOCK_NO_ADMIN") return true;
    return unexpected_answer(text, "a known value of read_only");
}

Result<Series> parse_series(std::string_view text) {
    for (std::string_view rest = text.substr(0, max_answer); !rest.empty();) {
        std::string_view word = take_answer_field(rest, " \n");
        auto const first = parse_number(take_answer_field(word, "."));
        auto const second = parse_number(take_answer_field(word, "."));
        if (first && second && word.find("-MariaDB") != std::string_view::npos) return Series{*first, *second};
    }
    return unexpected_answer(text, "a version");
}

std::string version_warning(std::string_view version) {
    auto const series = parse_series(version);
    if (series && *series >= oldest_tested_series && *series <= newest_tested_series) return {};
    return "clusterd is tested with MariaDB " + oldest_tested_series.text() + " to " + newest_tested_series.text() + ", but " +
           (series ? "this server has version " + series->text() : series.error()) + ". Test a failover before you rely on it.";
}

Result<BinlogPlace> parse_binlog_info(std::string_view text) {
    std::string_view rest = text;
    std::string_view const file = take_answer_field(rest, "\t");
    auto const offset = parse_number(take_answer_field(rest, "\t\n"));
    if (text.size() > max_answer || file.empty() || !offset) return unexpected_answer(text, "a place in the binary log");
    return BinlogPlace{std::string(file), *offset};
}

}  // namespace clusterd::mariadb
