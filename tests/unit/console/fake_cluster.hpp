// A cluster that responds from a table, and records its calls.
#pragma once

#include "clusterd/programs/console/api/json.hpp"
#include "clusterd/programs/console/cluster/cluster.hpp"

#include <map>
#include <mutex>
#include <vector>

namespace clusterd::console {

class FakeCluster final : public Cluster {
public:
    Answer call(Identity const& identity, Call const& call) override {
        std::lock_guard const lock(mutex_);
        calls.push_back(call);
        last_user = identity.user;
        return answers[call.target.substr(0, call.target.find('?'))];
    }

    std::map<std::string, Answer> answers;  // By target, without its query.
    std::vector<Call> calls;
    std::string last_user;

private:
    std::mutex mutex_;
};

}  // namespace clusterd::console
