// HTTP requests to this machine's daemon, over its Unix socket. A response has at most 16 MiB.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <cstdint>
#include <functional>
#include <optional>
#include <stdexcept>
#include <string>

namespace clusterd {

// The caller makes sure that only the body contains line breaks.
struct SocketRequest {
    std::string method;
    std::string target;
    std::optional<std::string> as = {};  // The header Clusterd-As, which reduces this process's rights for the request.
    std::string body = {};
    std::string user = {};  // The header Clusterd-User, which names the person for the history.
};

struct SocketResponse {
    unsigned status = 0;
    std::string content_type;
    std::string body;
};

// The text is only the system's, because each program has its own advice.
struct SocketFailure : std::runtime_error {
    enum class Kind : std::uint8_t { unreachable, timed_out, interrupted, too_large };
    SocketFailure(Kind cause, std::string const& text, int number = 0) : std::runtime_error(text), kind(cause), error(number) {}

    Kind kind;
    int error;  // An errno value, or 0.
};

class SocketClient {
public:
    // While a request waits, `interrupted` is called at least ten times a second.
    explicit SocketClient(std::string path, std::function<bool()> interrupted = {})
        : path_(std::move(path)), interrupted_(std::move(interrupted)) {}

    // Blocks until the response is complete, or throws SocketFailure. The connection stays open for the next request.
    SocketResponse request(SocketRequest const& request, Duration timeout);

private:
    std::string path_;
    std::function<bool()> interrupted_;
    UniqueFd idle_connection_;
};

}  // namespace clusterd
