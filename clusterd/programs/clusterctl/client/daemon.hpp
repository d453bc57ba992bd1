// The daemon, as the verbs see it: a request over its Unix socket (local_request), or to another machine's clusterd-remote (remote_request), and the answer's text. Everything that can go wrong
// ends in Stop with the contract's exit code and what to do next.
#pragma once

#include "clusterd/programs/clusterctl/cli/tool.hpp"

#include <atomic>
#include <initializer_list>
#include <memory>
#include <string>

namespace clusterd::tool {

struct Reply {
    long status = 0;
    std::string body;
    bool ok() const { return status >= 200 && status < 300; }
};

constexpr std::size_t largest_answer = 16U << 20U;  // bytes
Stop no_answer(std::string const& where);  // connected, and nothing comes
Stop answer_too_large();
Stop failure_of(Reply const& reply);  // of a reply that is not ok(): the daemon's message and code

// Set by SIGINT and SIGTERM after catch_interrupts(): a request under way ends at once with Stop{exit_interrupted}.
extern std::atomic<bool> interrupted;
void catch_interrupts(std::initializer_list<int> also = {});

void identify_by(ClientFiles files);

// How long to wait for an answer where the daemon has nothing to wait for itself: 10 s, or --timeout where that is shorter, and at least 1 s.
void wait_at_most(Duration timeout);
Duration answer_within();

class Daemon {
public:
    explicit Daemon(std::string socket);  // or https://NODE:7781
    ~Daemon();
    Daemon(Daemon const&) = delete;
    Daemon& operator=(Daemon const&) = delete;

    // Any status comes back. `patience` is for the whole request. No daemon, no permission, no answer: Stop.
    Reply request(std::string const& method, std::string const& path, std::string const& body, Duration patience);
    // The body of a good answer; a bad one is Stop with the daemon's own words.
    std::string get(std::string const& path, Duration patience = answer_within());
    std::string post(std::string const& path, std::string const& body);
    static std::string escaped(std::string const& text);  // for a path or a parameter

private:
    struct Impl;
    std::unique_ptr<Impl> impl_;
};

// For what runs until Ctrl-C: the worker may be restarted under it. `stop`: of a request that failed; or exit_done, where one was answered. False: it
// is no such pause, or has lasted for too long.
bool outlives_a_restart(Stop const& stop);

}  // namespace clusterd::tool
