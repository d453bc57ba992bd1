// Everything that the console can ask of a cluster. It is also the complete interface of the privileged process.
#pragma once

#include "clusterd/programs/console/access/identity.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

namespace clusterd::console {

// The user who watches a procedure and answers its questions.
class Audience {
public:
    Audience() = default;
    Audience(Audience const&) = delete;
    Audience& operator=(Audience const&) = delete;
    virtual ~Audience() = default;

    virtual void show(std::string const& output) = 0;
    // The report is JSON (clusterctl/text/console_reports.hpp).
    virtual void report(std::string const& line) = 0;
    // The question is JSON (clusterctl/text/questions.hpp). It blocks until the user has answered. No value cancels the procedure.
    // The descriptor `asker` becomes readable if the asking process ends, which withdraws the question.
    virtual std::optional<std::string> ask(std::string const& question, int asker) = 0;
};

inline constexpr auto longest_wait_for_answer = std::chrono::minutes(15);

struct Call {
    enum class Kind : std::uint8_t {
        get,           // `target` is a path of the API.
        post,          // The same, with a `body`.
        why,           // `target` is a name.
        check,         // `body` is a configuration.
        fleet_status,  // `target` is a URL from the fleet file.
        restart,
        drill,
        apply,  // `body` is a configuration, unless `target` is `kept_revision`.
        confirm,
        preflight,  // `body` is a configuration.
        command,    // `target` is a command of offered.hpp, and `body` is the confirmation that the user typed.
        preview,    // The same, but nothing is changed.
        duty,       // `target` is a request of offered.hpp, with a `body`.
        procedure,  // `target` is a procedure of offered.hpp. The first line of `body` is its subject, and each other one an
                    // option.
        secret,     // `body` is stored in a new file for an <alert>.
        login,      // `target` is a one-time token. Only the privileged process implements this kind and the next.
        logout,
    };

    static constexpr char const* kept_revision = "revision";

    Kind kind = Kind::get;
    std::string target = {};
    std::string body = {};
    std::string reason = {};
    std::uint64_t revision = 0;    // For apply: the revision that must be active, or the kept one to restore.
    std::uint64_t confirm_ms = 0;  // For apply: 0 means that there is no rollback.
    Audience* audience = nullptr;  // For a procedure.
    bool operator==(Call const&) const = default;
};

// The status is an HTTP status. If it is not ok(), the body is a JSON object with the member "error".
struct Answer {
    unsigned status = 200;
    std::string body = {};
    std::string warnings = {};  // The lines that clusterctl printed on standard error.

    bool ok() const { return status >= 200 && status < 300; }
    bool operator==(Answer const&) const = default;
};

// Calls block, and may come from several threads.
class Cluster {
public:
    Cluster() = default;
    Cluster(Cluster const&) = delete;
    Cluster& operator=(Cluster const&) = delete;
    virtual ~Cluster() = default;

    virtual Answer call(Identity const& identity, Call const& call) = 0;
    Answer get(Identity const& identity, std::string path) { return call(identity, {Call::Kind::get, std::move(path)}); }
};

}  // namespace clusterd::console
