// What the first copy of proposed <files> elements would change on the other node. Pure.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/machine_facts.hpp"

namespace clusterd::machine {

struct FirstCopy {
    // The caller gives each set its name, and replaces a `reload` that is not empty with the resource's name.
    std::vector<FilesSpec> sets = {};
    std::vector<std::string> replaced = {}, added = {}, removed = {};
    std::vector<std::string> notes = {};
};

// `target` lists the other node's files in the sets of `source`. Paths that `existing` already has are left out.
FirstCopy plan_first_copy(Proposal const& source, Proposal const& target, std::vector<FilesSpec> const& existing);

// One sentence for each kind of change.
std::vector<std::string> describe_first_copy(FirstCopy const& copy, std::string const& source, std::string const& target);

}  // namespace clusterd::machine
