// The messages that all procedures share.
#include "clusterd/wire/actions/codec.hpp"

#include <sodium.h>

#include "clusterd/core/model/text.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/actions/journal.hpp"
#include "clusterd/wire/actions/units.hpp"

namespace clusterd::procedures {

boost::json::value parse_packed(std::string_view json) {
    if (json.size() > longest_action_line) throw Stop{exit_failed, "the message is longer than 16 MiB"};
    boost::json::parse_options options;
    options.allow_invalid_utf8 = true;  // File names and programs' errors may have any encoding.
    boost::system::error_code error;
    boost::json::value value = boost::json::parse(json, error, {}, options);
    if (error) throw Stop{exit_failed, "the message is not JSON: " + error.message()};
    return value;
}

std::string encode_content(std::string const& bytes) {
    return hex_text(std::vector<std::uint8_t>(bytes.begin(), bytes.end()));
}

std::string decode_content(std::string const& text) {
    std::vector<std::uint8_t> bytes((text.size() / 2) + 1);
    if (sodium_hex2bin(bytes.data(), bytes.size(), text.data(), text.size(), nullptr, nullptr, nullptr) != 0)
        throw Stop{exit_failed, "the content of a file is not hexadecimal"};
    return {bytes.begin(), bytes.end() - 1};
}

CLUSTERD_PACKABLE(bool);
CLUSTERD_PACKABLE(std::string);
CLUSTERD_PACKABLE(Texts);
CLUSTERD_PACKABLE(Duration);
CLUSTERD_MESSAGE(NoReply, ());
CLUSTERD_MESSAGE(PackedAction, (name, body));
CLUSTERD_MESSAGE(ActionCall, (action, journal, order));

BOOST_DESCRIBE_ENUM(JournalPhase, open, held, returned, committed)
BOOST_DESCRIBE_STRUCT(JournalHead, (), (id, kind, command, plan, phase, done))
BOOST_DESCRIBE_STRUCT(JournalEntry, (), (order, action, inverse))
CLUSTERD_MESSAGE(ProcedureJournal, (format, head, entries));
CLUSTERD_MESSAGE(ReadJournal, ());
CLUSTERD_MESSAGE(MarkJournal, (head));
CLUSTERD_MESSAGE(NoteInverse, (action, inverse));
CLUSTERD_MESSAGE(UndoNewest, (alone));
CLUSTERD_MESSAGE(LoadJournal, ());
CLUSTERD_MESSAGE(StoreJournal, (text));
CLUSTERD_MESSAGE(FindProcedures, ());
CLUSTERD_MESSAGE(FindProcedures::Reply, (running, unfinished));
CLUSTERD_MESSAGE(ProcedureJobOrder, (action, state_directory, socket));
CLUSTERD_MESSAGE(ActionAnswer, (reply, error));

BOOST_DESCRIBE_ENUM(UnitChange, start, stop, enable, disable, reset_failed)
BOOST_DESCRIBE_STRUCT(UnitLink, (), (path, target))
CLUSTERD_MESSAGE(UnitStates, (running, failed, enabled, links));
CLUSTERD_MESSAGE(ReadUnits, (units));
CLUSTERD_MESSAGE(ChangeUnits, (change, units));
CLUSTERD_MESSAGE(RestoreUnitLinks, (units, links));

CLUSTERD_MESSAGE(QueryDaemon, (path));
CLUSTERD_MESSAGE(PushFiles, (set, from));

}  // namespace clusterd::procedures
