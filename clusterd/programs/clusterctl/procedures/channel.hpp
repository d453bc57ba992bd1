// A connection that carries lines between setup and one helper: a socket to a child process or to ssh, or the TCP connection of
// `clusterctl join`, which is encrypted. One thread may send while another receives.
#pragma once

#include "clusterd/core/model/time.hpp"
#include "clusterd/features/setup/command/remote/join_cipher.hpp"
#include "clusterd/platform/os/unique_fd.hpp"

#include <mutex>

namespace clusterd::tool::setup {

class Channel {
public:
    // Without `output`, both directions use `input`.
    explicit Channel(UniqueFd input, UniqueFd output = {});

    // Exchanges the hellos, and encrypts all further lines. Returns false if the other side sent no valid hello in time.
    bool encrypt(JoinCipher::Side side, std::string_view code, Duration timeout);

    // Returns false if the connection is lost.
    bool send(std::string_view line);

    // Returns nothing after the timeout, after a signal, and when the connection has ended.
    std::optional<std::string> receive(Duration timeout);

    // The other side has closed the connection, or has sent a line that is too long or not authentic.
    bool has_ended() const { return ended_; }

    // Tells the other side that nothing more will come.
    void finish_sending();

private:
    std::optional<std::string> take_line();

    UniqueFd input_, output_;
    std::optional<JoinCipher> cipher_;
    std::string buffer_;
    std::size_t searched_ = 0;  // This much of the buffer has no line end.
    bool ended_ = false;
    std::mutex sending_;
};

}  // namespace clusterd::tool::setup
