// The standby's side of the calls in model/moment.hpp, for one group.
#pragma once

#include "clusterd/adapters/copies/model/tree_index.hpp"
#include "clusterd/adapters/copies/receiving/incoming_moment.hpp"

namespace clusterd::copying {

class MomentReceiver {
public:
    struct Outputs {
        Proceed proceed;
        // The home's files are a moment of the given age.
        std::function<void(std::string const& home, Duration age, bool is_closed)> stored;
        std::function<void(std::string const& home, std::string const& folder, bool was_emptied)> preserved;
        BeforeStep before_step = {};
    };
    MomentReceiver(Homes homes, std::string group, std::set<std::string> known_homes, Outputs outputs);

    // Returns the packed answer. After an exception, the owner must begin again.
    std::string serve(std::string const& request);
    // Ends the series of moments. Afterwards the tree is a whole moment.
    void close();

private:
    std::string dispatch(char letter, std::string_view call);
    void open(OpenCall const& call);
    void add(RecordsCall const& call);
    void commit(CommitCall const& call);
    void preserve(std::string const& home, bool is_emptied);

    Homes homes_;
    std::string group_;
    std::set<std::string> known_homes_;
    Outputs outputs_;
    std::map<std::string, std::uint64_t> roots_;  // The inodes of the open series' homes.
    std::optional<TreeIndex> listing_;
    std::optional<IncomingMoment> incoming_;
};

}  // namespace clusterd::copying
