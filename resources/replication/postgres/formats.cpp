#include "resources/replication/postgres/formats.hpp"

#include "clusterd/core/model/text.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <cctype>
#include <charconv>
#include <cstring>

namespace clusterd::postgres {
namespace {

constexpr std::string_view access_line_comment = "# managed by clusterd";
constexpr std::size_t longest_failure = 300;

std::string_view trimmed(std::string_view text) {
    return trim(text, " \t\r");
}

// Removes the first word from `text`, and returns it.
std::string_view take_word(std::string_view& text, char const* separators = " \t") {
    text = trimmed(text);
    std::string_view const word = text.substr(0, text.find_first_of(separators));
    text = trimmed(text.substr(word.size()));
    return word;
}

std::string take_setting_name(std::string_view& line) {
    std::string name(take_word(line, " \t="));
    for (char& letter : name) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
    if (line.starts_with('=')) line = trimmed(line.substr(1));
    return name;
}

std::string setting_value(std::string_view text) {
    if (!text.starts_with('\'')) return std::string(take_word(text, " \t#"));
    std::string value;
    for (std::size_t index = 1; index < text.size(); ++index) {
        bool const escape = text[index] == '\\' || text.substr(index, 2) == "''";
        if (!escape && text[index] == '\'') break;
        if (escape && index + 1 < text.size()) ++index;
        value += text[index];
    }
    return value;
}

std::string with_backslashes(std::string_view text, char special) {
    std::string escaped;
    for (char const letter : text) {
        if (letter == special || letter == '\\') escaped += '\\';
        escaped += letter;
    }
    return escaped;
}

template <class Number>
Number number_at(std::string_view bytes, std::size_t offset) {
    Number number = 0;
    if (bytes.size() >= offset + sizeof number) std::memcpy(&number, bytes.data() + offset, sizeof number);
    return number;
}

}  // namespace

std::string printable_line(std::string_view text) {
    std::string line(trimmed(text).substr(0, longest_failure));
    std::replace_if(line.begin(), line.end(), [](unsigned char letter) { return letter < ' ' || letter > '~'; }, '?');
    return line;
}

std::uint64_t number_in(std::string_view text, int base) {
    std::uint64_t number = 0;
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), number, base);
    return error == std::errc() && end == text.data() + text.size() ? number : 0;
}

Lsn lsn_in(std::string_view text) {
    std::size_t const slash = text.find('/');
    if (slash == std::string_view::npos) return 0;
    return number_in(text.substr(0, slash), 16) << 32U | number_in(text.substr(slash + 1), 16);
}

std::string sql_literal(std::string_view text) {
    std::string literal = "E'";
    for (char const letter : text) literal.append(letter == '\'' || letter == '\\' ? 2 : 1, letter);
    return literal + "'";
}

std::string connection_value(std::string_view text) {
    return "'" + with_backslashes(text, '\'') + "'";
}

std::string password_file_line(std::string_view role, std::string_view password) {
    return fmt::format("*:*:*:{}:{}\n", role, with_backslashes(password, ':'));
}

bool has_first_segment(std::string_view backup_label, std::vector<std::string> const& wal_files) {
    constexpr std::string_view mark = "(file ";
    constexpr std::size_t timeline_digits = 8;
    constexpr std::size_t segment_digits = 16;
    std::size_t const name = backup_label.find(mark);
    if (name == std::string_view::npos || backup_label.size() < name + mark.size() + timeline_digits + segment_digits) return false;
    std::string_view const segment = backup_label.substr(name + mark.size() + timeline_digits, segment_digits);
    return std::ranges::any_of(wal_files, [&](std::string const& file) { return file.ends_with(segment); });
}

LockFile parse_lock_file(std::string_view text) {
    std::vector<std::string_view> lines = split_lines(text);
    lines.resize(8);
    bool const single_user = lines[0].starts_with('-');  // A server in single-user mode writes a negative number.
    if (single_user) lines[0].remove_prefix(1);
    return {.pid = static_cast<int>(number_in(lines[0]) & 0x7fffffffU),
            .socket_directory = std::string(lines[4]),
            .ready = trimmed(lines[7]) == "ready",
            .single_user = single_user,
            .stopping = trimmed(lines[7]) == "stopping"};
}

ControlData parse_control_data(std::string_view text) {
    ControlData values;
    for (std::string_view const line : split_lines(text)) {
        std::size_t const colon = line.find(':');
        if (colon != std::string_view::npos) values.emplace(line.substr(0, colon), trimmed(line.substr(colon + 1)));
    }
    return values;
}

ControlHead parse_control_head(std::string_view bytes) {
    auto const state = number_at<std::uint32_t>(bytes, 16);
    return {.system = number_at<std::uint64_t>(bytes, 0),
            .stopped_as_primary = state == 1,
            .stopped_as_replica = state == 2,
            .checkpoint = number_at<Lsn>(bytes, 32),
            .timeline = number_at<Timeline>(bytes, 48)};
}

Lsn slot_position(std::string_view bytes) {
    constexpr std::uint32_t slot_magic = 0x1051CA1;
    return number_at<std::uint32_t>(bytes, 0) == slot_magic ? number_at<Lsn>(bytes, 96) : 0;
}

bool segment_contains(std::string_view name, std::uint64_t size, Lsn position) {
    return size != 0 && segment_start(name, size) == position - position % size;
}

std::optional<Lsn> segment_start(std::string_view name, std::uint64_t size) {
    if (name.size() != 24 || name.find_first_not_of("0123456789ABCDEF") != std::string_view::npos) return std::nullopt;
    return (number_in(name.substr(8, 8), 16) << 32U) + number_in(name.substr(16), 16) * size;
}

std::string segment_name(Timeline timeline, Lsn position, std::uint64_t size) {
    return fmt::format("{:08X}{:08X}{:08X}", timeline, position >> 32U, (position & 0xffffffffU) / size);
}

std::optional<Seal> parse_seal(std::string_view text) {
    ControlData values = parse_control_data(text);
    Seal seal{.node = values["node"],
              .serial = number_in(values["serial"]),
              .id = number_in(values["id"]),
              .foreign = values["foreign"] == "true",
              .phase = static_cast<Seal::Phase>(number_in(values["phase"]) % 4),
              .system = number_in(values["system"]),
              .checkpoint = number_in(values["checkpoint"]),
              .start_time = values["start"],
              .unnumbered_start = values["unnumbered"] == "true",
              .control_identity = values["pg_control"],
              .own_identity = values["seal"]};
    if (!text.starts_with(format_seal(seal))) return std::nullopt;
    return seal;
}

std::string format_seal(Seal const& seal) {
    return fmt::format(
        "node: {}\nserial: {}\nid: {}\nforeign: {}\nphase: {}\nsystem: {}\ncheckpoint: {}\nstart: {}\nunnumbered: {}\n"
        "pg_control: {}\nseal: {}\n",
        seal.node, seal.serial, seal.id, seal.foreign, static_cast<int>(seal.phase), seal.system, seal.checkpoint, seal.start_time,
        seal.unnumbered_start, seal.control_identity, seal.own_identity);
}

std::optional<std::string> transplanted_snapshot(std::string_view of_replica, std::string_view of_primary) {
    constexpr std::string_view first_id = "\nxmin:";
    std::size_t const head = of_replica.find(first_id);
    std::size_t const tail = of_primary.find(first_id);
    if (head == std::string_view::npos || tail == std::string_view::npos || !of_primary.ends_with("\nrec:0\n")) return std::nullopt;
    ControlData replica = parse_control_data(of_replica);
    ControlData primary = parse_control_data(of_primary);
    bool const older =
        static_cast<std::int32_t>(number_in(primary["xmin"]) - number_in(replica["xmin"])) < 0;  // The ids wrap around.
    if (older || primary["sof"] != "0" || primary["dbid"] != replica["dbid"]) return std::nullopt;
    return std::string(of_replica.substr(0, head)).append(of_primary.substr(tail));
}

std::map<Timeline, Lsn> parse_switch_points(std::string_view text) {
    std::map<Timeline, Lsn> points;
    for (std::string_view line : split_lines(text)) {
        auto const timeline = static_cast<Timeline>(number_in(take_word(line)));
        if (timeline != 0) points[timeline] = lsn_in(take_word(line));
    }
    return points;
}

Promotions parse_promotions(std::string_view text) {
    Promotions promotions;
    for (std::string_view line : split_lines(text)) {
        auto const timeline = static_cast<Timeline>(number_in(take_word(line)));
        if (timeline != 0) promotions[timeline] = number_in(take_word(line), 16);
    }
    return promotions;
}

std::string format_promotions(Promotions const& promotions) {
    std::string text;
    for (auto const& [timeline, name] : promotions) text += fmt::format("{} {:016x}\n", timeline, name);
    return text;
}

std::optional<std::string> setting_in(std::string_view text, std::string_view name) {
    std::optional<std::string> value;
    for (std::string_view line : split_lines(text))
        if (take_setting_name(line) == name) value = setting_value(line);
    return value;
}

std::vector<std::string> variables_in(std::string_view text) {
    std::vector<std::string> variables;
    for (std::string_view line : split_lines(text)) {
        std::string_view rest = line;
        std::string const name(take_word(rest, " \t="));
        if (take_setting_name(line).find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789_") == std::string::npos &&
            !name.empty())
            variables.push_back(name + "=" + setting_value(line));
    }
    return variables;
}

std::string with_settings(std::string_view text, std::map<std::string, std::string> const& settings) {
    std::string changed;
    for (std::string_view const line : split_lines(text)) {
        std::string_view rest = line;
        if (!settings.contains(take_setting_name(rest))) changed.append(line).append("\n");
    }
    for (auto const& [name, value] : settings) changed += fmt::format("{} = '{}'\n", name, with_backslashes(value, '\''));
    return changed;
}

std::string with_access_lines(std::string_view text, std::string const& role, std::vector<std::string> addresses) {
    std::string changed;
    std::sort(addresses.begin(), addresses.end());
    for (std::string const& address : addresses) {
        int const prefix = address.find(':') == std::string::npos ? 32 : 128;
        changed += fmt::format("host postgres,replication {} {}/{} scram-sha-256 {}\n", role, address.substr(0, address.find('%')),
                               prefix, access_line_comment);
    }
    for (std::string_view const line : split_lines(text))
        if (!trimmed(line).ends_with(access_line_comment)) changed.append(line).append("\n");
    return changed;
}

std::string marked_error_in(std::string_view output) {
    std::vector<std::string_view> lines = split_lines(output);
    // Refused and disconnected clients also cause FATAL lines, but they do not explain why the server ended.
    for (std::string_view const noise : {"the database system is", "FATAL:  terminating ", "HINT:  "})
        std::erase_if(lines, [noise](std::string_view line) { return line.find(noise) != std::string_view::npos; });
    for (std::string_view const marker : {"PANIC: ", "FATAL: ", "error: "}) {
        auto const has_marker = [marker](std::string_view line) { return line.find(marker) != std::string_view::npos; };
        auto const found = std::find_if(lines.rbegin(), lines.rend(), has_marker);
        if (found == lines.rend()) continue;
        // The line before this summary names the setting and its place.
        constexpr std::string_view log_marker = "LOG: ";
        std::string_view const before = std::next(found) == lines.rend() ? "" : *std::next(found);
        if (std::size_t const detail = before.find(log_marker);
            found->ends_with("contains errors") && detail != std::string_view::npos)
            return printable_line(before.substr(detail + log_marker.size()));
        return printable_line(found->substr(found->find(marker) + marker.size()));
    }
    return {};
}

std::string failure_in(std::string_view output) {
    std::string const marked = marked_error_in(output);
    return marked.empty() ? printable_line(output.substr(0, output.find('\n'))) : marked;
}

// The lines are "...FATAL:  22023: text", "DETAIL:  text" and others. A translation changes the words before the colons.
ServerError login_error_in(std::string_view message) {
    constexpr std::string_view separator = ":  ";
    constexpr std::size_t sqlstate_length = 5;
    ServerError error;
    for (std::string_view const line : split_lines(message)) {
        if (line.find(separator) == std::string_view::npos) continue;
        std::string_view const rest = line.substr(line.find(separator) + separator.size());
        bool const has_state =
            rest.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == sqlstate_length && rest[sqlstate_length] == ':';
        if (error.sqlstate.empty() && has_state)
            error = {std::string(rest.substr(0, sqlstate_length)), printable_line(rest.substr(sqlstate_length + 1))};
        else if (!error.sqlstate.empty() && line.starts_with("DETAIL"))
            error.text = printable_line(error.text + ". " + std::string(rest));
    }
    if (error.text.ends_with('.')) error.text.pop_back();
    return error;
}

}  // namespace clusterd::postgres
