// One set's folder in the state directory: the ledger, and each content of each kept version in a file that is named by its hash.
#pragma once

#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "clusterd/features/data/machine/files/model/ledger.hpp"

#include <functional>

namespace clusterd::files {

// The folder of the set with this path.
std::string archive_path(std::string const& state_directory, std::string const& set_path);

class Archive {
public:
    // Waits until no other process uses the folder.
    Archive(std::string path, Disk& disk);

    std::string const& path() const { return path_; }
    Ledger load() const;
    // The contents that were added before become durable first.
    void save(Ledger const& ledger);
    void make_contents_durable();
    void keep_only(std::set<Hash> const& needed);
    // Removes the contents that have a private key in PEM format.
    void remove_private_keys();

    bool has(Hash const& content) const { return durable_.contains(content) || added_.contains(content); }
    // Stores an open file's content, and sets the entry's hash and size.
    void add(int fd, Entry& entry, std::string const& shown);
    // Stores the next piece of a content. The hash is checked after the last piece.
    void receive(Hash const& content, std::uint64_t offset, std::string_view bytes, bool last);
    std::string read(Hash const& content, std::uint64_t offset, std::size_t most) const;
    // Passes a content on in pieces. A damaged content is removed, and false is returned.
    bool verify(Hash const& content, std::function<void(std::string_view)> const& take = {});

private:
    std::string file_name(Hash const& content) const;
    UniqueFd open(std::string const& name, int flags) const;
    void write_content(int fd, std::string_view bytes);
    void name_content(std::string const& temporary, Hash const& content);

    std::string path_;
    Disk& disk_;
    UniqueFd directory_;
    std::set<Hash> durable_, added_;
};

}  // namespace clusterd::files
