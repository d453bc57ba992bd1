// Finds the changes of commands that a file would undo although its author has not seen them (docs/reference/reconfiguring.md).
// Pure.
//
// A command leaves a comment in the configuration, its *stamp*, which everybody who copies that text gets too. A file descends
// from the newest revision that has the file's stamp, or from the newest without one.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd::editing {

// It is empty if the text has no stamp.
std::string stamp_of(std::string_view xml);
std::string without_stamp(std::string_view xml);
// `edited` was made of `active`. A command that reverses another one also brings back the earlier stamp, or the lack of one.
std::string with_stamp(std::string_view edited, std::string_view active);

// The elements, such as "the group web", of which something has changed between `ancestor` and `active`, and is different in
// `file`. All three are valid.
std::vector<std::string> undone_changes(std::string_view ancestor, std::string_view active, std::string_view file);

}  // namespace clusterd::editing
