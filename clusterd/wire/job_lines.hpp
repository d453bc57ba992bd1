// The stream between the worker and a job: lines on one socket.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace clusterd {

inline constexpr int job_descriptor = 3;
inline constexpr int job_shared_descriptor = 4;
inline constexpr std::size_t longest_job_line = 16U << 20U;

class JobLines {
public:
    // False if the limit is exceeded.
    bool add(std::string_view bytes) {
        buffer_.append(bytes);
        return buffer_.size() <= longest_job_line;
    }

    std::optional<std::string> next() {
        std::size_t const end = buffer_.find('\n', searched_);
        searched_ = end == std::string::npos ? buffer_.size() : 0;
        if (end == std::string::npos) return std::nullopt;
        std::string line = buffer_.substr(0, end);
        buffer_.erase(0, end + 1);
        if (buffer_.empty()) buffer_.shrink_to_fit();
        return line;
    }

private:
    std::string buffer_;
    std::size_t searched_ = 0;
};

}  // namespace clusterd
