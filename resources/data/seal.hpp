// Makes every access to a data path fail, even for root, while the data is not mounted there (docs/internals/data.md).
//
// The seal is a mount of the directory in /proc of a thread that has ended. Below it is an empty directory without permissions.
// The folder /var/lib/clusterd-data/sealed/HOME has the link `path`, and the node's own earlier directory as `original`.
// The caller holds the home's lock. All failures throw runtime_error.
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace clusterd {

class Seal {
public:
    explicit Seal(std::string path);

    enum class Top { nothing, seal, scratch, other };  // What is mounted on the path.
    Top top() const;
    bool is_recorded() const;
    std::string const& path() const { return path_; }
    std::string const& folder() const { return folder_; }
    // Where the node's own files have gone. Empty directories are left out.
    std::vector<std::string> kept_directories() const;

    // From now on, a boot seals the path.
    void record() const;
    // The same for the mount point of a <filesystem>, whose seal ends with its resource.
    void record_mount_point() const;
    bool is_of_mount_point() const;
    // Moves the node's own files away. Nothing but the seal may be mounted on the path.
    void prepare() const;
    void close() const;
    void close_unless_in_use() const;  // By the package manager.
    // For the mount of the data.
    void open() const;
    // Makes the path an ordinary directory again, with the files that it had before.
    void lift() const;
    // For a rescue system: a file in the bare directory says where the data is. It does nothing under a mount.
    void leave_note() const;
    static constexpr char note_name[] = "WHERE-IS-THE-DATA.txt";

private:
    bool is_placeholder() const;
    void set_aside() const;

    std::string path_;
    std::string folder_;
};

// Lifts the recorded seals of other paths than these, and takes the locks itself.
enum class LiftedSeals : std::uint8_t { of_mount_points, all };
void lift_seals_except(std::set<std::string> const& paths, LiftedSeals which);
// The same for one path, before something else than a driver mounts there.
void lift_seal_of_mount_point(std::string const& path);

// This folder has what the seal has moved away from a path that is on another filesystem than the seals' records.
std::string folder_beside_seal(std::string const& path);

}  // namespace clusterd
