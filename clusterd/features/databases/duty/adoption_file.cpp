#include "clusterd/features/databases/duty/adoption_file.hpp"

#include "clusterd/platform/os/files.hpp"

#include <unistd.h>

namespace clusterd {

std::vector<AdoptedServer> AdoptionFile::load() const {
    auto const text = os::read_file(path_, longest_adoption_text);
    if (!text) return {};
    auto const stored = parse_adopted_servers(*text);
    return stored ? stored->servers : std::vector<AdoptedServer>();
}

void AdoptionFile::save(std::vector<AdoptedServer> const& servers, std::function<void(Result<Done> const&)> const& done) {
    if (unfinished_++ == 0) writer_ = std::make_unique<IoThread>("adopted", loop_, Duration{0});
    writer_->run([this, back = writer_->back(), path = path_, servers, done] {
        if (servers.empty()) ::unlink(path.c_str());
        Result<Done> const written =
            servers.empty() ? os::sync_directory_of(path) : os::replace_file(path, adoption_json(AdoptedServers{servers}));
        back->post([this, written, done] {
            if (--unfinished_ == 0) writer_.reset();
            if (done) done(written);
        });
    });
}

}  // namespace clusterd
