// The configurations that counted, with when, by whom and why: kept in the state directory (configurations.jsonl), shown by
// `show config --history`, brought back by `apply --revision N`. A node keeps what it went over to itself, and asks its peer for what counted while
// it was away.
#pragma once

#include "clusterd/core/model/decision.hpp"
#include "clusterd/adapters/store/journal.hpp"
#include "clusterd/adapters/store/store.hpp"
#include "clusterd/wire/api.hpp"
#include "clusterd/wire/shared_text.hpp"

#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace clusterd {

class Revisions {
public:
    Revisions(std::string const& state_dir, StateStore& store);

    // It counts on this node now. Known already: nothing is done.
    void counts(ConfigOrigin const& origin, Config const& config);
    std::vector<ConfigRevision> all() const;  // without their XML; oldest first; the newest 100
    std::optional<std::string> xml(std::uint64_t revision) const;  // of the newest of that number

    // Between the peers, once they reach each other: which I have; of those that you named, the ones you lack.
    std::string known() const;
    static std::string ask_again();  // the peer is to tell once more which it has
    // A line of the peer's: answered with lines for it. None: it isn't about this.
    std::optional<std::vector<std::string>> take(std::string const& line);

private:
    struct Kept : ConfigRevision {  // whose own xml is empty
        SharedText text;
    };
    void keep(std::deque<Kept>::iterator place, ConfigRevision revision);
    void write(ConfigRevision const& revision);

    StateStore& store_;
    std::shared_ptr<Journal> file_;
    std::deque<Kept> all_;
};

}  // namespace clusterd
