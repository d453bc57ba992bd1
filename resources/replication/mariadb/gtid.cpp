#include "resources/replication/mariadb/gtid.hpp"

#include <algorithm>
#include <charconv>

namespace clusterd::mariadb {
namespace {

template <class Number>
bool take_number(std::string_view& text, Number& number) {
    auto const [end, error] = std::from_chars(text.data(), text.data() + text.size(), number);
    text.remove_prefix(static_cast<std::size_t>(end - text.data()));
    return error == std::errc{};
}

bool take_character(std::string_view& text, char character) {
    if (!text.starts_with(character)) return false;
    text.remove_prefix(1);
    return true;
}

}  // namespace

Result<GtidList> parse_gtids(std::string_view text) {
    if (text.size() > max_gtid_text) return Error{"the server's list of GTIDs is longer than 1 MiB"};
    GtidList list;
    while (!text.empty()) {
        Gtid gtid;
        bool const valid = (list.empty() || take_character(text, ',')) && take_number(text, gtid.domain) &&
                           take_character(text, '-') && take_number(text, gtid.server) && take_character(text, '-') &&
                           take_number(text, gtid.sequence);
        if (!valid) return Error{"the server reported an invalid list of GTIDs"};
        list.push_back(gtid);
    }
    return list;
}

std::string format_gtids(GtidList const& list) {
    std::string text;
    for (Gtid const& gtid : list) {
        if (!text.empty()) text += ',';
        text += std::to_string(gtid.domain) + '-' + std::to_string(gtid.server) + '-' + std::to_string(gtid.sequence);
    }
    return text;
}

GtidList later_of(GtidList first, GtidList const& second) {
    for (Gtid const& gtid : second) {
        auto const found = std::find_if(first.begin(), first.end(), [&](Gtid const& own) { return own.domain == gtid.domain; });
        if (found == first.end())
            first.push_back(gtid);
        else if (found->sequence < gtid.sequence)
            *found = gtid;
    }
    return first;
}

LogPosition log_position(GtidList const& position) {
    LogPosition result;
    for (Gtid const& gtid : position) {
        if (gtid.domain == 0) result.history = std::to_string(gtid.server);
        result.offset += gtid.sequence;
    }
    return result;
}

bool includes(GtidList const& state, GtidList const& position) {
    return std::all_of(position.begin(), position.end(), [&](Gtid const& wanted) {
        return std::any_of(state.begin(), state.end(), [&](Gtid const& known) {
            return known.domain == wanted.domain && known.server == wanted.server && known.sequence >= wanted.sequence;
        });
    });
}

bool has_server(GtidList const& list, std::uint32_t server) {
    return std::any_of(list.begin(), list.end(), [&](Gtid const& gtid) { return gtid.server == server; });
}

}  // namespace clusterd::mariadb
