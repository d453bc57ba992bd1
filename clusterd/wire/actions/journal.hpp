// What each machine stores about a procedure until the procedure has ended, and the actions on that record.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// The journals of the procedures that use setup's helpers, and of those that use the daemons.
inline constexpr char const* setup_journal = "setup";
inline constexpr char const* cluster_journal = "cluster";

// It lies beside the state directory, which an undo erases, and exists only while it has a journal.
inline std::string journal_directory(std::string const& state_directory) {
    return state_directory.substr(0, state_directory.find_last_not_of('/') + 1) + "-procedures";
}

enum class JournalPhase : std::uint8_t {
    open,       // A helper that loses the runner undoes its machine's changes.
    held,       // Only a runner that reaches both nodes may undo them.
    returned,   // The procedure's way back has ended, and only the inverses remain.
    committed,  // The point of no return has passed.
};

struct JournalHead {
    std::string id = {};  // It is equal on all machines, and empty until the plan has been accepted.
    std::string kind = {};
    std::string command = {};
    std::string plan = {};
    JournalPhase phase = JournalPhase::open;
    int done = 0;  // The number of steps after the point of no return that have ended.
};

struct JournalEntry {
    std::int64_t order = 0;
    std::string action = {};  // Only its name is stored, because a request may contain a secret.
    PackedAction inverse = {};
};

struct ProcedureJournal {
    int format = 1;
    JournalHead head = {};
    std::vector<JournalEntry> entries = {};

    bool empty() const { return head.id.empty() && entries.empty(); }
};

struct ReadJournal {
    static constexpr char const* name = "read_journal";
    using Reply = ProcedureJournal;
};

// An empty head deletes the journal.
struct MarkJournal {
    static constexpr char const* name = "mark_journal";
    using Reply = NoReply;
    JournalHead head = {};
};

struct NoteInverse {
    static constexpr char const* name = "note_inverse";
    using Reply = NoReply;
    std::string action;
    PackedAction inverse;
};

// Performs the newest inverse, and then forgets it. The reply names what had to be left.
struct UndoNewest {
    static constexpr char const* name = "undo_newest";
    using Reply = Texts;
    bool alone = false;  // The other node is out of reach.
};

// The daemon only stores the text of cluster_journal. An empty text stands for no file.
struct LoadJournal {
    static constexpr char const* name = "load_journal";
    using Reply = std::string;
};

struct StoreJournal {
    static constexpr char const* name = "store_journal";
    using Reply = NoReply;
    std::string text;
};

struct FindProcedures {
    static constexpr char const* name = "find_procedures";
    struct Reply {
        Texts running = {};     // The names of the journals whose lock is held.
        Texts unfinished = {};  // The commands of the other journals.
    };
};

// The duty "procedure" passes this to its job, and the job's answer to the caller.
struct ProcedureJobOrder {
    PackedAction action = {};
    std::string state_directory = {}, socket = {};
};

struct ActionAnswer {
    std::string reply = {}, error = {};
};

}  // namespace clusterd::procedures
