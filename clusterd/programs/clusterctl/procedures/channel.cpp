#include "clusterd/programs/clusterctl/procedures/channel.hpp"

#include "clusterd/features/setup/command/remote/messages.hpp"
#include "clusterd/platform/os/clock.hpp"
#include "clusterd/platform/os/files.hpp"

#include <poll.h>
#include <sys/socket.h>

namespace clusterd::tool::setup {

Channel::Channel(UniqueFd input, UniqueFd output) : input_(std::move(input)), output_(std::move(output)) {}

bool Channel::encrypt(JoinCipher::Side side, std::string_view code, Duration timeout) {
    JoinCipher cipher(side);
    if (!send(cipher.hello())) return false;
    auto const hello = receive(timeout);
    if (!hello || !cipher.accept_hello(*hello, code)) return false;
    cipher_ = cipher;
    return true;
}

bool Channel::send(std::string_view line) {
    std::lock_guard const lock(sending_);
    std::string const text = (cipher_ ? cipher_->seal(line) : std::string(line)) + "\n";
    return static_cast<bool>(os::write_all(output_ ? output_.get() : input_.get(), text));
}

std::optional<std::string> Channel::take_line() {
    std::size_t const end = buffer_.find('\n', searched_);
    searched_ = end == std::string::npos ? buffer_.size() : 0;
    if (end == std::string::npos) {
        // Sealing doubles a line's length.
        ended_ = buffer_.size() > 2 * longest_setup_line + 64;
        return std::nullopt;
    }
    std::optional<std::string> line = buffer_.substr(0, end);
    buffer_.erase(0, end + 1);
    if (cipher_) line = cipher_->open(*line);
    ended_ = !line;
    return line;
}

std::optional<std::string> Channel::receive(Duration timeout) {
    Instant const deadline = boot_now() + timeout;
    while (!ended_) {
        if (auto line = take_line(); line || ended_) return line;
        pollfd readable{input_.get(), POLLIN, 0};
        if (::poll(&readable, 1, ms_left(deadline)) <= 0) break;
        std::array<char, 16384> bytes{};
        ssize_t const size = ::read(input_.get(), bytes.data(), bytes.size());
        if (size > 0) buffer_.append(bytes.data(), static_cast<std::size_t>(size));
        ended_ = size == 0 || (size < 0 && errno != EINTR && errno != EAGAIN);
    }
    return std::nullopt;
}

void Channel::finish_sending() {
    ::shutdown(output_ ? output_.get() : input_.get(), SHUT_WR);
}

}  // namespace clusterd::tool::setup
