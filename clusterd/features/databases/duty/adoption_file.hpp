// The file in the state directory that holds the adoption ledger. It exists only while the ledger has a server.
#pragma once

#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/wire/adopted_server.hpp"

namespace clusterd {

class AdoptionFile {
public:
    AdoptionFile(Loop& loop, std::string const& state_dir) : loop_(loop), path_(state_dir + "/adopted.json") {}

    // Blocks, so call it before the loop runs.
    std::vector<AdoptedServer> load() const;
    // The writes keep their order. `done` is called on the loop's thread.
    void save(std::vector<AdoptedServer> const& servers, std::function<void(Result<Done> const&)> const& done = {});

private:
    Loop& loop_;
    std::string path_;
    int unfinished_ = 0;
    std::unique_ptr<IoThread> writer_;
};

}  // namespace clusterd
