// Reads the configuration file that a command names. "-" is standard input.
#pragma once

#include <string>

namespace clusterd::tool {

// $CLUSTERD_CONFIG, or /etc/clusterd/cluster.xml.
std::string default_config_path();

// How messages refer to the file.
std::string input_name(std::string const& path);

// Throws Stop if the file cannot be read or is larger than config_max_bytes.
std::string read_input(std::string const& path);

}  // namespace clusterd::tool
