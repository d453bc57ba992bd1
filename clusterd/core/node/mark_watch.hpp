// Writes wait for an outdated mark, and a joined pair commits it only through the sync channel and both state directories. If the
// peer's side of that fails, the owner leaves the term and commits the mark with the third vote (protocol.md, "When a mark cannot
// be committed"). This is no safety rule: a node may become seeking at any time.
#pragma once

#include "clusterd/core/node/node_view.hpp"

namespace clusterd {

class MarkWatch {
public:
    MarkWatch(NodeView const& node, Membership& membership, Replication& replication)
        : node_(node), membership_(membership), replication_(replication) {}

    // Call it in each round, before commands are sent or refused. `commanded` are the names of the marks that they ask for.
    void advance(std::vector<std::string> const& commanded, Effects& out);

private:
    bool is_mark_awaited(std::vector<std::string> const& commanded) const;
    bool could_serve_alone(GroupSpec const* group) const;
    bool has_tested_third_vote(Instant since, Effects& out);

    NodeView const& node_;
    Membership& membership_;
    Replication& replication_;
    Instant awaited_since_ = forever;
    Instant own_store_tested_ = long_ago;
};

}  // namespace clusterd
