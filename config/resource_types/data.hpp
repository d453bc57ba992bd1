// What the other parts need to know about the resource type <data>.
#pragma once

#include "clusterd/core/model/spec.hpp"

#include <optional>
#include <string>
#include <vector>

namespace clusterd {

// The value of the attribute `storage` that names no filesystem.
inline constexpr char copy_storage[] = "copy";

inline bool is_data(ResourceSpec const& resource) {
    return resource.type == "data";
}

// Why a path can never be a data directory. The path is absolute and has no trailing slash.
std::optional<std::string> objection_to_data_path(std::string const& path);

// The home (data_layout.hpp) of a path on the filesystem that is mounted at `mount`, or of a copy if `mount` is empty.
std::string data_home_on(std::string const& mount, std::string const& path);

// These two take a <data> of a valid configuration.
std::string const& data_path_of(ResourceSpec const& data);
std::string data_home_of(ResourceSpec const& data);
bool has_numeric_owners(ResourceSpec const& data);

// Null if no <data> has that path.
ResourceSpec const* data_at(Spec const& spec, std::string const& path);

// The <data> resources of `before` that `after` removes or puts on other storage, although it keeps one of their users.
std::vector<ResourceSpec const*> data_taken_from_users(Spec const& before, Spec const& after);

}  // namespace clusterd
