// The question to a group's owner before a move: what would keep its filesystems from being unmounted?
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/core/model/spec.hpp"
#include "clusterd/wire/actions/call.hpp"

namespace clusterd::ops {

struct HolderSearch {
    std::string node = {};
    procedures::Texts points = {};
    procedures::Texts units = {};       // The stop ends their processes in an orderly way.
    procedures::Texts attributes = {};  // A file that one of them names is the cluster's own.
    bool has_scripts = false;           // Nobody knows what they undo.
    // The answer, in sentences.
    procedures::Texts obstacles = {}, remarks = {};
};

HolderSearch holder_search_for(GroupSpec const& group, std::string const& node);
std::string holders_json(HolderSearch const& search);
Result<HolderSearch> parse_holder_search(std::string_view text);

}  // namespace clusterd::ops
