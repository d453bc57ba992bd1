// The part of `clusterctl add` that finds a new resource's configuration files, and plans their first copy.
#pragma once

#include "clusterd/platform/machine/first_copy.hpp"
#include "clusterd/programs/clusterctl/commands/apply.hpp"
#include "clusterd/wire/actions/additions.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

class ServiceFiles {
public:
    ServiceFiles(Options const& options, ApplyChoices const& choices, std::string source, std::string target)
        : options_(options), choices_(choices), source_(std::move(source)), target_(std::move(target)) {}

    // editing::with_addition(), with the proposed <files> elements and trial starts, and with notes on the first copy.
    Result<editing::Edit> edit(std::string const& xml, Spec const& spec, editing::Addition addition, bool with_files);
    // Adds the line that Samba needs for the cluster's shares.
    void before_apply() const;
    std::vector<procedures::FirstPush> pushes(Spec const& proposed) const;

private:
    void propose(Spec const& spec, machine::ProposalOrder order);

    Options const& options_;
    ApplyChoices const& choices_;
    std::string source_, target_;
    bool nodes_respond_ = false;
    machine::FirstCopy copy_;
    std::vector<std::string> lacking_include_;  // The names of nodes.
};

}  // namespace clusterd::tool
