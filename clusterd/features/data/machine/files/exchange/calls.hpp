// The calls that an exchange makes to each node's replica. A request is the call's letter and its packed struct.
#pragma once

#include "clusterd/features/data/machine/files/model/copy_plan.hpp"
#include "clusterd/features/data/machine/files/model/ledger.hpp"

#include <functional>

namespace clusterd::files {

inline constexpr std::size_t bytes_in_a_call = 1U << 20U;

BOOST_DESCRIBE_STRUCT(View, (), (common_id, proposed_id, version, owner, state, changes, offered, parents))

struct LookCall {
    static constexpr char letter = 'L';
    using Answer = View;
    bool scan_first = false;
    bool list_all = false;
};
BOOST_DESCRIBE_STRUCT(LookCall, (), (scan_first, list_all))

// Both texts are empty if the files are valid. Only root may see the output.
struct Rejection {
    std::string why = {};
    std::string output = {};
};
BOOST_DESCRIBE_STRUCT(Rejection, (), (why, output))

// Validates the files, and makes sure that they still are this version.
struct ValidateCall {
    static constexpr char letter = 'V';
    using Answer = Rejection;
    std::uint64_t version = 0;
    bool deletes = false;
};
BOOST_DESCRIBE_STRUCT(ValidateCall, (), (version, deletes))

// Returns those of the contents that the archive does not have.
struct LackCall {
    static constexpr char letter = 'M';
    using Answer = std::set<Hash>;
    std::set<Hash> contents = {};
};
BOOST_DESCRIBE_STRUCT(LackCall, (), (contents))

struct Piece {
    Hash content = {};
    std::uint64_t offset = 0, size = 0;
    bool last = false;
    std::string bytes = {};
};
BOOST_DESCRIBE_STRUCT(Piece, (), (content, offset, size, last, bytes))

// Fills in the bytes.
struct ReadCall {
    static constexpr char letter = 'R';
    using Answer = std::vector<Piece>;
    std::vector<Piece> pieces = {};
};
BOOST_DESCRIBE_STRUCT(ReadCall, (), (pieces))

struct StoreCall {
    static constexpr char letter = 'S';
    using Answer = bool;
    std::vector<Piece> pieces = {};
};
BOOST_DESCRIBE_STRUCT(StoreCall, (), (pieces))

// The common version changes in three steps: the source proposes, the target commits, and the source adopts. If the last step is
// lost, the source later recognises its proposal in the target's common version.
struct ProposeCall {
    static constexpr char letter = 'P';
    using Answer = Hash;
    Agreement agreement = {};
};
BOOST_DESCRIBE_STRUCT(ProposeCall, (), (agreement))

struct CommitCall {
    Agreement agreement = {};
    Changes replaced = {};  // The paths to write, with the entries that they must still have.
    TreeState state = TreeState::whole;
    std::vector<Entry> parents = {};
    std::string origin = {};
};
BOOST_DESCRIBE_STRUCT(CommitCall, (), (agreement, replaced, state, parents, origin))

struct AdoptCall {
    static constexpr char letter = 'A';
    using Answer = bool;
    Hash proposed_id = {};
};
BOOST_DESCRIBE_STRUCT(AdoptCall, (), (proposed_id))

// Tells a node how the comparison ended.
struct ConcludeCall {
    static constexpr char letter = 'E';
    using Answer = bool;
    bool is_final = false;  // Otherwise, copies are still to be made.
    bool equal = false;
    std::string lacks = {};
};
BOOST_DESCRIBE_STRUCT(ConcludeCall, (), (is_final, equal, lacks))

struct GreetCall {
    static constexpr char letter = 'G';
    using Answer = std::string;  // The set's real directory if a symbolic link leads to it. Otherwise it is empty.
};
BOOST_DESCRIBE_STRUCT(GreetCall, (), ())

// A commit that returns the target's rejection.
struct SubmitCall {
    static constexpr char letter = 'U';
    using Answer = Rejection;
    CommitCall commit = {};
    bool force = false;
};
BOOST_DESCRIBE_STRUCT(SubmitCall, (), (commit, force))

// See tied_paths().
struct TiesCall {
    static constexpr char letter = 'T';
    using Answer = Paths;
    Paths held = {}, ready = {};
};
BOOST_DESCRIBE_STRUCT(TiesCall, (), (held, ready))

// Returns those of the files that are as a package installed them.
struct PackagedCall {
    static constexpr char letter = 'K';
    using Answer = Paths;
    Paths paths = {};
};
BOOST_DESCRIBE_STRUCT(PackagedCall, (), (paths))

// Takes a request, and returns the packed answer or throws Failure.
using CallLine = std::function<std::string(std::string const& request)>;

template <class Call>
std::string request_of(Call const& call) {
    return Call::letter + packed(call);
}

}  // namespace clusterd::files
