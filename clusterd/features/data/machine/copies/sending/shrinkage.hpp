// Follows the number of a home's files from moment to moment, to tell when all or most of them have been deleted.
#pragma once

#include "clusterd/core/model/time.hpp"

#include <cstddef>

namespace clusterd::copying {

class Shrinkage {
public:
    enum class Verdict : std::uint8_t { none, shrinking, emptied };

    explicit Shrinkage(std::size_t files) : before_(files), last_(files) {}

    std::size_t files() const { return last_; }

    Verdict take(Instant now, std::size_t files) {
        constexpr std::size_t fewest_deleted = 5;  // A database that closes deletes its journals.
        if (files < last_) {
            if (last_ == before_) began_ = now;
            shrank_ = now;
        }
        last_ = files;
        bool const is_emptied = 2 * files < before_ && (files == 0 || before_ - files >= fewest_deleted);
        if (!is_emptied && files < before_ && now - shrank_ < std::chrono::seconds(30) && now - began_ < std::chrono::minutes(10))
            return Verdict::shrinking;
        before_ = files;
        return is_emptied ? Verdict::emptied : Verdict::none;
    }

private:
    std::size_t before_, last_;  // The files before the deletions, and in the last moment.
    Instant began_ = long_ago, shrank_ = long_ago;
};

}  // namespace clusterd::copying
