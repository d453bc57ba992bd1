// The id of the copy in a running server's memory. The id ends with the process, so it is stored only in the run directory.
#pragma once

#include "resources/common/state_file.hpp"
#include "resources/replication/redis/records.hpp"
#include "resources/replication/server_process.hpp"

namespace clusterd::redis {

class Identity {
public:
    using Phase = RunRecord::Phase;

    // A running server without a record is treated like one that has just been started, and so gets a new id.
    explicit Identity(std::string const& resource)
        : file_(StateFile::usual_path("redis", resource)), record_(decode_run_record(file_.read()).value_or(RunRecord{})) {}

    [[nodiscard]] Phase phase() const { return record_.phase; }
    [[nodiscard]] CopyId id() const { return record_.id; }

    // If the record cannot be written, the old record is removed, so that the next agent host does not trust it.
    void set(Phase phase, CopyId id) {
        record_ = {phase, id};
        if (!file_.path().empty() && !file_.write(encode(record_)).empty()) file_.remove();
    }
    void renew() { set(Phase::steady, draw_copy_id()); }

private:
    StateFile const file_;
    RunRecord record_;
};

}  // namespace clusterd::redis
