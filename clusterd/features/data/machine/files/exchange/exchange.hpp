// One comparison of the two replicas of a set, with the copies that follow from it. Only the first node runs exchanges, whoever
// owns the group, so two of them never overlap.
#pragma once

#include "clusterd/features/data/machine/files/exchange/calls.hpp"
#include "config/file_sets.hpp"

namespace clusterd::files {

using NodeNames = std::array<std::string, 2>;

// Each method throws Failure, whose message names the node.
class Exchange {
public:
    // `common` is the live manifest in the first node's ledger.
    Exchange(FileSet set, NodeNames nodes, std::array<CallLine, 2> lines, Manifest const& common);

    // Copies what may be copied automatically. plan().remaining then lists the differences.
    void run(bool scan_first);
    // Only plans. Without `force`, it refuses a tree that is emptied or unmounted, and validates the source.
    void plan_push(PushOrder const& order, bool force);
    // Returns false if the target could not start with the changes, and has kept its files.
    bool carry_out(std::string const& origin);

    FileSet const& set() const { return set_; }
    NodeNames const& nodes() const { return nodes_; }
    bool exists_nowhere() const { return !view(0).exists() && !view(1).exists(); }
    CopyPlan const& plan() const { return plan_; }
    View const& view(std::size_t node) const { return comparison_.views[node]; }
    bool is_harmless(std::string const& path, Difference const& difference) const;
    Rejection const& rejection(std::size_t node) const { return rejections_[node]; }
    // Why the other node has refused this node's changes.
    Rejection const& refusal(std::size_t node) const { return refusals_[node]; }
    // The content of a file of at most `bytes_in_a_call`.
    std::string content(std::size_t node, Entry const& entry) const;

private:
    template <class Call>
    typename Call::Answer ask(std::size_t node, Call const& call) const;
    void look(bool scan_first);
    void check_links() const;
    void plan_whole_changes();
    void recognise_packaged_files();
    bool source_is_valid();
    void transfer() const;
    void conclude(bool is_final) const;

    FileSet set_;
    NodeNames nodes_;
    std::array<CallLine, 2> lines_;
    Manifest const& common_;
    Comparison comparison_;
    CopyPlan plan_;
    std::array<Rejection, 2> rejections_, refusals_;
    std::array<std::string, 2> linked_directories_;
    bool is_forced_ = false;
};

// "/etc/a, /etc/b, /etc/c and 2 more"
std::string paths_in_words(std::string const& root, Paths const& paths);
// "/etc/a, and the deletion of /etc/b"
std::string changes_in_words(std::string const& root, Changes const& changes);
// "is missing"
char const* tree_state_in_words(TreeState state);

}  // namespace clusterd::files
