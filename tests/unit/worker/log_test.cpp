// The worker's log where nobody takes it: the loop goes on.
#include "clusterd/programs/worker/history/log.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <fcntl.h>
#include <unistd.h>

#include <utility>

namespace {

using namespace clusterd;

// stderr is a pipe that is full, as the journal's socket is when the disk below it hangs.
class FullPipe {
public:
    FullPipe() : before_(dup(STDERR_FILENO)) {
        EXPECT_EQ(pipe2(ends_, O_CLOEXEC), 0);
        fcntl(ends_[1], F_SETPIPE_SZ, 4096);
        fcntl(ends_[1], F_SETFL, O_NONBLOCK);
        while (write(ends_[1], "x", 1) == 1) ++filled_;
        fcntl(ends_[1], F_SETFL, 0);
        dup2(ends_[1], STDERR_FILENO);
    }
    ~FullPipe() { give_back(); }
    void give_back() {
        if (before_ < 0) return;
        dup2(before_, STDERR_FILENO);
        close(std::exchange(before_, -1));
        close(ends_[1]);
    }
    std::string read_until(std::string const& what) {
        std::string all;
        char buffer[4096];
        while (all.find(what) == std::string::npos) {
            ssize_t const n = read(ends_[0], buffer, sizeof buffer);
            if (n <= 0) break;
            all.append(buffer, static_cast<std::size_t>(n));
        }
        return all.substr(std::min(std::exchange(filled_, 0), all.size()));
    }

private:
    int before_, ends_[2] = {-1, -1};
    std::size_t filled_ = 0;
};

EventRecord event(std::string message) {
    EventRecord e;
    e.id = "alpha-1", e.severity = "info", e.message = std::move(message);
    return e;
}

TEST(Logs, NobodyWaitsForWhoDoesNotTakeThem) {
    auto const loop = make_loop();
    Log log("text");
    log.in_background(*loop);
    FullPipe pipe;
    for (int i = 0; i < 1500; ++i) log.write(event("number " + std::to_string(i)));  // returns
    std::string const taken = pipe.read_until("number 999\n");
    EXPECT_THAT(taken, testing::HasSubstr("number 0\n"));
    log.write(event("the last"));
    EXPECT_THAT(pipe.read_until("the last\n"), testing::ContainsRegex("[0-9]+ earlier messages are missing from this log"));
    log.flush();
    pipe.give_back();
}

}  // namespace
