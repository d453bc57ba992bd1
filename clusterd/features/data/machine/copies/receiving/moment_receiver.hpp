// The standby's side of the calls in model/moment.hpp, for one group.
#pragma once

#include "clusterd/features/data/machine/copies/model/history.hpp"
#include "clusterd/features/data/machine/copies/model/tree_index.hpp"
#include "clusterd/features/data/machine/copies/receiving/deleted_files.hpp"
#include "clusterd/features/data/machine/copies/receiving/locked_files.hpp"
#include "clusterd/features/data/machine/copies/receiving/store_watch.hpp"

namespace clusterd::copying {

class MomentReceiver {
public:
    struct Outputs {
        Proceed proceed;
        // The home's files are a moment of the given age.
        std::function<void(std::string const& home, Duration age, bool is_closed)> stored;
        // The news is `preserved`, `emptied` or `disturbed`.
        std::function<void(std::string const& home, CopyNews news, std::string const& path)> tell;
        BeforeStep before_step = {};
    };
    MomentReceiver(Homes homes, CopyHistory& history, std::string group, std::set<std::string> known_homes, Outputs outputs);

    // Returns the packed answer. After an exception, the owner must begin again.
    std::string serve(std::string const& request);
    // Ends the series of moments. Afterwards the tree is a whole moment, or the history says that it is behind.
    void close();
    // Releases what an ended series has left. That takes too long for close(), which a start waits for.
    void tidy();

private:
    std::string dispatch(char letter, std::string_view call);
    BeginCall::Answer begin(BeginCall const& call);
    void open(OpenCall const& call);
    ListCall::Answer list();
    void add(RecordsCall const& call);
    MomentCall::Answer commit(MomentCall const& call);
    MomentCall::Answer apply(MomentCall const& call);
    std::optional<std::string> preserve(std::string const& home, MomentCall const& call);
    bool note_disturbances();
    void require_undisturbed();

    struct OpenHome {
        std::uint64_t root = 0;  // The inode.
        CopyPosition position = {};
    };

    Homes homes_;
    CopyHistory& history_;
    std::string group_;
    std::set<std::string> known_homes_;
    Outputs outputs_;
    std::map<std::string, OpenHome> open_;
    std::set<std::string> diverged_;  // The homes that may have something that the owner lacks.
    std::map<std::string, DeletedFiles> shrinking_;
    std::optional<TreeIndex> listing_;
    ListCall::Answer unlisted_;
    std::optional<StoreWatch> watch_;
    LockedFiles locked_;
    std::optional<Instant> first_commit_;  // Of this series.
    std::optional<IncomingMoment> incoming_;
};

}  // namespace clusterd::copying
