// The owner of one file descriptor.
#pragma once

#include <unistd.h>
#include <cerrno>
#include <utility>

namespace clusterd {

class UniqueFd {
public:
    UniqueFd() = default;
    // Takes the result of a system call. A negative value makes an empty owner, and errno still tells why.
    explicit UniqueFd(int fd) : fd_(fd) {}
    UniqueFd(UniqueFd&& other) noexcept : fd_(other.release()) {}
    UniqueFd& operator=(UniqueFd&& other) noexcept {
        reset(other.release());
        return *this;
    }
    ~UniqueFd() { reset(); }

    int get() const { return fd_; }
    explicit operator bool() const { return fd_ >= 0; }

    // The caller becomes responsible for closing the descriptor.
    [[nodiscard]] int release() { return std::exchange(fd_, -1); }

    // Closes the descriptor and takes `fd` instead. It does not change errno.
    void reset(int fd = -1) {
        int const previous = std::exchange(fd_, fd);
        if (previous < 0) return;
        int const error = errno;
        ::close(previous);
        errno = error;
    }

private:
    int fd_ = -1;
};

}  // namespace clusterd
