#include "clusterd/programs/clusterctl/commands/tar_archive.hpp"

#include <fmt/format.h>

#include <ctime>

namespace clusterd::tool {
namespace {

constexpr std::size_t tar_block = 512;

std::string tar_header(std::string const& directory, std::string const& path, std::size_t size) {
    std::string header(tar_block, '\0');
    auto const put = [&header](std::size_t offset, std::string const& field) { header.replace(offset, field.size(), field); };
    put(0, path.substr(0, 100));
    put(100, "0000600");  // mode
    put(108, "0000000");  // user
    put(116, "0000000");  // group
    put(124, fmt::format("{:011o}", size));
    put(136, fmt::format("{:011o}", std::time(nullptr)));
    put(148, std::string(8, ' '));  // the checksum is computed with spaces in its own place
    put(156, "0");                  // a regular file
    put(257, "ustar");
    put(263, "00");
    put(345, directory.substr(0, 155));
    unsigned checksum = 0;
    for (char const byte : header) checksum += static_cast<unsigned char>(byte);
    put(148, fmt::format("{:06o}", checksum) + '\0');
    return header;
}

}  // namespace

std::string tar_archive(std::string const& directory, std::map<std::string, std::string> const& files) {
    std::string archive;
    for (auto const& [path, contents] : files) {
        archive += tar_header(directory, path, contents.size()) + contents;
        archive.append((tar_block - contents.size() % tar_block) % tar_block, '\0');
    }
    return archive.append(2 * tar_block, '\0');
}

}  // namespace clusterd::tool
