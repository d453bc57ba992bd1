// What a node stores about each copied directory, beside its folder `files` (config/resource_types/data_layout.hpp).
#pragma once

#include "clusterd/features/data/machine/copies/model/moment.hpp"
#include "clusterd/features/data/machine/files/disk/tree.hpp"

#include <sys/stat.h>
#include <optional>

namespace clusterd::copying {

enum class CopyOrigin : std::uint8_t {
    written,      // Services have used the files here, so they may have changes that the other node lacks.
    received,     // They are a moment of the other node's files, which have changed since.
    handed_over,  // Both nodes got the same files after the services had stopped.
};

struct HomeState {
    CopyOrigin origin = CopyOrigin::written;
    std::int64_t moment_wall_ms = 0;  // On this node's clock. It is 0 for written files.
};
BOOST_DESCRIBE_STRUCT(HomeState, (), (origin, moment_wall_ms))

inline constexpr std::string_view kept_prefix = "kept-";

struct WalkedEntry {
    std::string path;
    int fd = -1;  // It is opened with O_PATH.
    struct stat status = {};

    bool is_file() const { return S_ISREG(status.st_mode); }
    bool is_directory() const { return S_ISDIR(status.st_mode); }
    std::uint64_t allocated() const { return static_cast<std::uint64_t>(status.st_blocks) * 512; }
};
using EntryVisitor = std::function<void(WalkedEntry const&)>;

// All functions throw Failure.
class Homes {
public:
    explicit Homes(std::string directory, std::set<std::string> numeric = {})
        : directory_(std::move(directory)), numeric_(std::move(numeric)) {}

    std::string const& directory() const { return directory_; }
    // The homes whose files keep their owners' ids, whatever the names are.
    std::set<std::string> const& numeric() const { return numeric_; }
    std::string path_of(std::string const& home) const { return directory_ + "/" + home; }
    // The inode of the folder `files`, or 0 if there is none.
    std::uint64_t root_inode(std::string const& home) const;
    bool is_mounted_on(std::string const& home, std::string const& path) const;
    // From the start of an adoption on this node until the first mount.
    bool is_being_adopted(std::string const& home) const;

    // Files without a readable state count as written here.
    HomeState state_of(std::string const& home) const;
    void set_state(std::string const& home, HomeState const& state) const;

    // The paths are below directory(), and may be missing. No link is followed, and no other filesystem is entered.
    void look_at(std::string const& path, EntryVisitor const& visit) const;
    void walk(std::string const& path, EntryVisitor const& visit) const;

    // The state directory is usually on the same filesystem, so a copy never takes its last space.
    bool has_space(std::uint64_t bytes) const;
    void require_space(std::uint64_t bytes) const;

private:
    std::string directory_;
    std::set<std::string> numeric_;
};

// Unlike Tree::place(), it accepts every name. The path must be a checked one.
files::Place place_in(files::Tree const& tree, std::string const& path);
// Sorted, and empty if the folder cannot be read.
std::vector<std::string> names_in_folder(std::string const& folder);
void make_private_directories(std::string const& path);
// It follows no link. A missing name is no error.
void remove_tree(int directory, std::string const& name, std::string const& shown);
void flush_filesystem(std::string const& directory);
std::int64_t wall_clock_ms();

}  // namespace clusterd::copying
