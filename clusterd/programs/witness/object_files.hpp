// The files of one pair's objects, which can be rewritten while the filesystem is full. The class is not thread-safe.
//
// A file holds a version of 32 hexadecimal digits, a newline and the object's bytes. A write overwrites a spare file, and then
// exchanges that file with the object's file. No file ever shrinks, because another program could take the freed blocks. The
// version therefore contains the object's length, and zeros fill the rest of the file. Nodes ignore such zeros.
#pragma once

#include "clusterd/core/model/result.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <string>

namespace clusterd::witness {

struct PairObject {
    std::string etag;  // With its quotes. It is empty if the object does not exist.
    std::string bytes;
};

class ObjectFiles {
public:
    ObjectFiles(UniqueFd directory, std::string path) : directory_(std::move(directory)), path_(std::move(path)) {}

    Result<PairObject> read(std::string const& name);
    Result<PairObject> write(std::string const& name, std::string const& bytes);
    // Allocates the space for all existing objects and their spare files.
    Result<Done> reserve();

    // A program that restores a file creates it now, and gives it an earlier modification time. The result stays true until
    // accept_copy(), even if the files are rewritten.
    Result<bool> is_restored_copy();
    Result<Done> accept_copy();

private:
    UniqueFd open(std::string const& name, int flags) const;
    Result<Done> sync();
    Error failure(std::string const& name, char const* what) const;

    UniqueFd const directory_;
    std::string const path_;
    bool synced_ = false;
    bool reserved_ = false;
};

}  // namespace clusterd::witness
