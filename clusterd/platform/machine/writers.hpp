// Finds out who besides root can change what a program reads from some paths. Everything below them counts, including excluded
// files, the targets of links, included files, and the directories above all of these.
#pragma once

#include <sys/types.h>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::machine {

struct OtherWriters {
    std::optional<uid_t> only_user;  // It is empty if there are several.
    std::string example;             // A path.
};

std::optional<OtherWriters> find_other_writers(std::vector<std::string> const& paths);

}  // namespace clusterd::machine
