// Translates a keepalived or Pacemaker configuration into clusterd's XML, and accounts for every statement of the input.
//
// The functions are pure: they run nothing from the input, and they see other files only through IncludedFiles. Any bytes give
// a result or an error that names the place.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

namespace clusterd::importing {

inline constexpr std::size_t max_input_bytes = 4U << 20;  // This limit counts a file together with the files that it includes.
inline constexpr std::size_t max_statements = 100'000;    // This limit applies after variables and sequences are expanded.
inline constexpr std::size_t max_nesting = 32;            // This limit applies to blocks, includes and variables.
inline constexpr std::size_t max_elements = 20'000;       // This limit applies to the resulting XML.

struct Place {
    std::string file;
    int line = 0;                                    // 0 means the file as a whole.
    auto operator<=>(Place const&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 misreads the comparison.
};

enum class Level : std::uint8_t {
    ignored,  // The statement needs no translation.
    note,     // The same node ends up with the same resources, but the administrator should know a detail.
    differs,  // clusterd could choose another node, or would not do something that the original does.
    error,    // The result is not a valid configuration until the administrator has acted.
};
char const* level_name(Level level);

struct Finding {
    Place place;
    Level level = Level::note;
    std::string message;
    bool describes_vote = false;
    auto operator<=>(Finding const&) const = default;  // NOLINT(modernize-use-nullptr): clang-tidy 14 misreads the comparison.
};

struct SecretFile {
    std::string name;  // The name has no directory.
    std::string content;
};

struct Imported {
    std::string xml;
    std::vector<Finding> findings;  // They are sorted by place.
    std::vector<SecretFile> secrets;

    Level worst() const;
};

struct InputFile {
    std::string path;
    std::string text;
};

struct NodeAddresses {
    std::string name;
    std::vector<std::string> addresses;
};

struct ImportOptions {
    std::vector<NodeAddresses> nodes;  // There are at most two.
    std::string cluster_name;
    std::string gateway;
    std::string witness;
    std::string quorum_disk;
    std::string secrets_directory = "/etc/clusterd/secrets";  // The XML expects the secret files here.
    std::map<std::string, std::string> variables;             // They replace the values that a script gives them.
    bool without_groups = false;
};

struct FilePermissions {
    bool executable = false;
    bool only_root_writes = false;  // This covers the directories above the file too.
};

// `read` is also used for /etc/passwd, and for the scripts that a keepalived configuration names.
struct IncludedFiles {
    std::function<std::vector<std::string>(std::string const& pattern)> match;
    std::function<Result<std::string>(std::string const& path)> read;
    std::function<std::optional<FilePermissions>(std::string const& path)> permissions = {};  // It is optional.
    IncludedFiles const* of_second_node = nullptr;  // What the second file includes, if that is on another machine.
};

// `files` has one file, or one file for each node.
Result<Imported> import_keepalived(std::vector<InputFile> const& files, ImportOptions const& options,
                                   IncludedFiles const& included);

// `file` is a CIB in XML, the output of `crm configure show` or `pcs config`, or a script of pcs or crm commands.
Result<Imported> import_pacemaker(InputFile const& file, ImportOptions const& options);

}  // namespace clusterd::importing
