// What the standby's tree will be once it has applied all records so far. Each refresh compares a part of this node's tree
// with the index, and produces the records that make them equal. After an exception, the index is useless.
#pragma once

#include "clusterd/features/data/machine/copies/model/file_blocks.hpp"
#include "clusterd/features/data/machine/copies/model/stand_ins.hpp"
#include "clusterd/features/data/machine/files/disk/tree.hpp"

#include <sys/stat.h>
#include <memory>
#include <unordered_map>

namespace clusterd::copying {

enum class Depth : std::uint8_t {
    stamps,  // Only the path itself, and a regular file only if its time stamps have changed.
    path,    // Only the path itself, whatever its time stamps say.
    tree,    // Also everything below it whose time stamps have changed.
};

class TreeIndex {
public:
    struct Outputs {
        RecordSink record;                                               // The standby has none, because it only lists its tree.
        std::function<void(int fd, std::string const& path)> directory;  // It is called before a directory is listed.
        Proceed proceed;
    };
    TreeIndex(Homes const& homes, std::uint64_t seed, Outputs outputs);

    void refresh(std::string const& path, Depth depth);
    // Call it after a series of refreshes. It examines the files that may have been written through a name that is gone, and
    // the directories whose times the records change on the standby.
    void refresh_side_effects();
    // The files that had a lease of another process, and could not be read.
    std::set<std::string> take_unread() { return std::exchange(unread_, {}); }
    bool has_unread() const { return !unread_.empty(); }
    // The records so far are complete. The next ones refer to their result.
    void end_moment();

    // The entries that are left out, each with the reason. Each examination of the whole tree tries them again.
    std::map<std::string, std::string> const& uncopied();
    // The standby could not set the path's owner or attributes.
    void note_incomplete(std::string const& path);
    // The files whose contents differed from the standby's although their sizes and times did not, by inode.
    std::map<ino_t, std::string> take_unexplained() { return std::exchange(unexplained_, {}); }
    // A digest of each path's kind and content.
    std::map<std::string, std::uint64_t> fingerprints() const;

    // Null unless the index has a regular file with this inode.
    std::string const* path_of(ino_t inode);
    // On overlayfs, files have other devices than their directories.
    std::set<dev_t> const& file_devices() const { return file_devices_; }
    // Such as "more than 80000 files", from four fifths of a limit on. It changes only in large steps.
    std::string size_near_limit() const;
    std::size_t regular_files_in(std::string const& home) const;

    // The next entries of the index, which forgets them. The other node passes them to its empty index.
    std::vector<Listed> give_away_some();
    void receive(std::vector<Listed> const& entries);

private:
    struct Object {
        files::EntryKind kind = {};
        bool has_content = false;
        bool was_read = false;
        std::uint32_t names = 0;
        std::uint32_t number = 0;     // In the current moment, or 0.
        ino_t inode = 0;              // It is 0 until the standby's file has been matched with one of this node.
        std::int64_t changed_ns = 0;  // The ctime, or 0 if a later change could have the same one.
        std::uint64_t item_digest = 0, size = 0;
        std::string const* path = nullptr;  // One of its paths, if that is known.
        BlockDigests blocks = {};
    };
    using ObjectPtr = std::shared_ptr<Object>;
    using Paths = std::map<std::string, ObjectPtr>;

    void visit(int directory, std::string const& path, Depth depth);
    void update(int fd, std::string const& path, struct stat const& status, Depth depth);
    bool update_content(int fd, std::string const& path, ObjectPtr const& object, struct stat const& status, bool looks_equal);
    void leave_out(std::string const& path, std::string why) { uncopied_[path] = std::move(why); }
    void visit_directory(int fd, std::string const& path);
    ObjectPtr object_for(std::string const& path, struct stat const& status, files::EntryKind kind, bool has_content);
    bool read_content(int fd, std::string const& path, ObjectPtr const& object, struct stat const& status);
    std::uint32_t number_of(ObjectPtr const& object);
    void remove(std::string const& path);
    void forget(std::string const& path);
    Paths::iterator forget(Paths::iterator entry);
    std::string const* find_path(Object& object) const;
    void check_limits() const;
    std::string shown(std::string const& path) const { return tree_.real_path() + "/" + path; }

    files::Tree tree_;
    dev_t device_ = 0;
    std::set<dev_t> file_devices_;
    std::uint64_t seed_;
    bool is_listing_;
    Outputs outputs_;
    BlockReader reader_;
    HomeMetadata metadata_;
    Paths paths_;
    std::unordered_map<ino_t, std::weak_ptr<Object>> inodes_;
    std::vector<ObjectPtr> numbered_;
    std::map<ObjectPtr, std::string> former_paths_;  // Of the files that have lost a name in this moment, and may get another.
    std::unordered_map<std::uint64_t, ObjectPtr> received_;
    std::set<std::string> unread_, touched_directories_;
    std::map<std::string, std::string> uncopied_;
    std::map<ino_t, std::string> unexplained_;
    std::uint64_t blocks_ = 0;  // Of all files, including those that were removed in this moment.
};

}  // namespace clusterd::copying
