// The metrics' own port: who reaches it gets the metrics, and can't hold it up.
#include "clusterd/adapters/metrics/server.hpp"

#include "clusterd/platform/loop/loop_asio.hpp"

#include <arpa/inet.h>
#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>
#include <thread>
#include <vector>

namespace clusterd::metrics {
namespace {

int connected(std::uint16_t port) {
    int const fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in to{};
    to.sin_family = AF_INET;
    to.sin_port = htons(port);
    to.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(fd, reinterpret_cast<sockaddr*>(&to), sizeof to), 0);
    return fd;
}

std::string all_of(int fd) {
    std::string text;
    char buffer[4096];
    for (ssize_t n = 1; (n = recv(fd, buffer, sizeof buffer, 0)) > 0;) text.append(buffer, static_cast<std::size_t>(n));
    close(fd);
    return text;
}

std::string asked(std::uint16_t port, std::string const& request) {
    int const fd = connected(port);
    EXPECT_EQ(send(fd, request.data(), request.size(), MSG_NOSIGNAL), static_cast<ssize_t>(request.size()));
    return all_of(fd);
}

class MetricsPort : public testing::Test {
protected:
    MetricsPort() {
        auto opened = Server::open(*loop_, "127.0.0.1", 0, [this](std::function<void(Server::Text)> reader) {
            if (answers_) reader(std::make_shared<std::string const>("clusterd_build_info 1\n"));
        });
        if (!opened) throw std::runtime_error(opened.error());
        server_ = std::move(*opened);
        thread_ = std::thread([this] { loop_->run(); });
    }
    ~MetricsPort() override {
        loop_->stop();
        thread_.join();
        server_.reset();
    }
    std::unique_ptr<AsioLoop> loop_ = make_loop();
    std::atomic<bool> answers_{true};
    std::unique_ptr<Server> server_;
    std::thread thread_;
};

TEST_F(MetricsPort, GivesTheMetricsAndNothingElse) {
    std::string const metrics = asked(server_->port(), "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n");
    EXPECT_TRUE(metrics.starts_with("HTTP/1.1 200 OK\r\n")) << metrics;
    EXPECT_NE(metrics.find("Content-Type: text/plain; version=0.0.4"), std::string::npos) << metrics;
    EXPECT_TRUE(metrics.ends_with("\r\n\r\nclusterd_build_info 1\n")) << metrics;
    EXPECT_TRUE(asked(server_->port(), "GET /metrics?x=1 HTTP/1.0\r\n\r\n").starts_with("HTTP/1.1 200"));
    EXPECT_TRUE(asked(server_->port(), "GET /v1/status HTTP/1.1\r\nHost: x\r\n\r\n").starts_with("HTTP/1.1 404"));
    EXPECT_TRUE(asked(server_->port(), "POST /metrics HTTP/1.1\r\nHost: x\r\nContent-Length: 0\r\n\r\n").starts_with("HTTP/1.1 405"));
}

TEST_F(MetricsPort, WhoSaysNothingOrNonsenseHoldsNobodyUp) {
    std::vector<int> silent;
    for (int i = 0; i < 20; ++i) silent.push_back(connected(server_->port()));
    EXPECT_EQ(asked(server_->port(), std::string(20'000, 'x') + "\r\n\r\n").find("200 OK"), std::string::npos);
    EXPECT_TRUE(asked(server_->port(), "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n").starts_with("HTTP/1.1 200"));
    for (int const fd : silent) close(fd);
}

TEST_F(MetricsPort, EndsWhileSomebodyWaits) {
    answers_ = false;
    int const fd = connected(server_->port());
    std::string const request = "GET /metrics HTTP/1.1\r\nHost: x\r\n\r\n";
    EXPECT_GT(send(fd, request.data(), request.size(), MSG_NOSIGNAL), 0);
    loop_->post([this] { server_.reset(); });
    EXPECT_EQ(all_of(fd), "");
}

TEST_F(MetricsPort, AnAddressThatCantBeHadIsAnErrorThatNamesIt) {
    auto const page = [](std::function<void(Server::Text)>) {};
    auto const taken = Server::open(*loop_, "127.0.0.1", server_->port(), page);
    ASSERT_FALSE(taken);
    EXPECT_EQ(taken.error(), "metrics can't be served on 127.0.0.1 port " + std::to_string(server_->port()) + ": Address already in use");
    auto const foreign = Server::open(*loop_, "192.0.2.1", 9780, page);
    ASSERT_FALSE(foreign);
    EXPECT_NE(foreign.error().find("192.0.2.1 port 9780: Cannot assign requested address"), std::string::npos) << foreign.error();
}

}  // namespace
}  // namespace clusterd::metrics
