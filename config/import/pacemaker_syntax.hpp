// Reads a Pacemaker configuration in any of its notations into one tree.
//
// The tree has the names of the CIB, with these simplifications:
// * Nodes, resources, constraints, sets of properties, fencing levels and alerts are all children of the root.
// * An element's id is its first word, and each other attribute is a child with one word.
// * A group or a clone has a child `member` for each of its resources, which are children of the root.
// * The operations are direct children of their primitive.
// * An nvpair is a child that has the pair's name as its keyword. All other children of a set of pairs begin with $.
#pragma once

#include "config/import/draft.hpp"

namespace clusterd::importing {

Statement parse_cib(InputFile const& file);
Statement parse_crm(InputFile const& file);
Statement parse_commands(InputFile const& file, Draft& draft);
Statement parse_pcs_config(InputFile const& file, Draft& draft);

// Adds the statement that these arguments of crm make.
void add_crm_statement(std::vector<std::string> const& words, Place const& place, Statement& root);

}  // namespace clusterd::importing
