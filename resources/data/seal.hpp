// Makes every access to a data path fail, even for root, while the data is not mounted there (docs/internals/data.md).
//
// The seal is a mount of the directory in /proc of a thread that has ended. Below it is an empty directory without permissions.
// The folder /var/lib/clusterd-data/sealed/HOME has the link `path`, and the node's own earlier directory as `original`.
// The caller holds the home's lock. All failures throw runtime_error.
#pragma once

#include <string>

namespace clusterd {

class Seal {
public:
    explicit Seal(std::string path);

    enum class Top { nothing, seal, scratch, other };  // What is mounted on the path.
    Top top() const;
    bool is_recorded() const;
    std::string const& folder() const { return folder_; }

    // From now on, a boot seals the path.
    void record() const;
    // Moves the node's own files away. Nothing but the seal may be mounted on the path.
    void prepare() const;
    void close() const;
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

}  // namespace clusterd
