// The `http` check without libcurl, compared with the same check through libcurl.
#include "agents/plain_http.hpp"

#include "agents/plain_http_response.hpp"
#include "tests/unit/agents/servers.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd {
namespace {

using HttpSettings = std::map<std::string, std::string>;
using ResponseState = PlainHttpResponse::State;
using testing::HasSubstr;

bool is_plain_request(HttpSettings const& settings) {
    return plain_http_request(Attributes(settings)).has_value();
}

ResponseState state_after_close(std::string_view text, std::size_t bytes_per_read) {
    PlainHttpResponse response(false);
    for (std::size_t at = 0; at < text.size(); at += bytes_per_read)
        if (auto const state = response.receive(text.substr(at, bytes_per_read)); state != ResponseState::incomplete) return state;
    return response.connection_closed();
}

struct ResponseSample {
    std::string text;
    ResponseState state;
};

std::vector<ResponseSample> response_samples() {
    std::string const ok = "HTTP/1.1 200 OK\r\nX-State: well\r\n";
    std::string const chunked = ok + "Transfer-Encoding: chunked\r\n\r\n";
    return {
        {ok + "Content-Length: 4\r\n\r\nfine", ResponseState::complete},
        {ok + "Content-Length: 3\r\n\r\nfine", ResponseState::complete},
        {ok + "Content-Length: 0\r\n\r\n", ResponseState::complete},
        {ok + "Content-Encoding: gzip\r\n\r\nfine until the end", ResponseState::complete},
        {ok + "\r\n" + std::string(HttpAnswer::max_body, 'x') + "fine", ResponseState::complete},
        {chunked + "2\r\nfi\r\n2;name=value\r\nne\r\n0\r\n\r\n", ResponseState::complete},
        {chunked + "0\r\n\r\n", ResponseState::complete},
        {"HTTP/1.0 200 OK\r\nx-state:\t  unwell \r\n\r\nfine", ResponseState::complete},
        {"HTTP/1.1 204 No Content\r\nX-State: well\r\n\r\n", ResponseState::complete},
        {"HTTP/1.1 304 Not Modified\r\nX-State: well\r\nContent-Length: 4\r\n\r\n", ResponseState::complete},
        {"HTTP/1.1 302 Found\r\nLocation: /other\r\nContent-Length: 0\r\n\r\n", ResponseState::complete},
        {"HTTP/1.1 401 Unauthorized\r\nWWW-Authenticate: Basic\r\nContent-Length: 0\r\n\r\n", ResponseState::complete},
        {"", ResponseState::empty},
        {ok + "Content-Length: 100\r\n\r\nfine", ResponseState::truncated},
        {chunked + "4\r\nfine\r\n", ResponseState::truncated},
        {chunked + "4\r\nfine\r\n0\r\nX-Late: yes\r\n\r\n", ResponseState::unusual},
        {chunked + "00000000000000004\r\nfine\r\n0\r\n\r\n", ResponseState::unusual},
        {chunked + "4\nfine\n0\n\n", ResponseState::unusual},
        {ok, ResponseState::unusual},
        {ok + " folded\r\n\r\nfine", ResponseState::unusual},
        {ok + "no colon\r\n\r\nfine", ResponseState::unusual},
        {ok + "Content-Length: 4, 4\r\n\r\nfine", ResponseState::unusual},
        {ok + "Content-Length: 18446744073709551615\r\n\r\nfine", ResponseState::unusual},
        {ok + "Transfer-Encoding: gzip\r\n\r\nfine", ResponseState::unusual},
        {ok + "X-Long: " + std::string(PlainHttpResponse::max_framing, 'x') + "\r\n\r\nfine", ResponseState::unusual},
        {"HTTP/1.1 100 Continue\r\n\r\n" + ok + "\r\nfine", ResponseState::unusual},
        {"HTTP/1.0 200 OK\nX-State: well\n\nfine", ResponseState::unusual},
        {"SSH-2.0-OpenSSH\r\n", ResponseState::unusual},
    };
}

class PlainHttp : public testing::Test {
protected:
    PlainHttp() : guard_(events_) {}

    CheckOutcome check(HttpSettings settings) {
        HealthSpec health;
        health.type = "http";
        health.attributes = std::move(settings);
        return make_agent(health, ResourceSpec{}, guard_, events_)->check(within(60'000));
    }

    // A file of certificates changes nothing in a request without TLS, but only libcurl takes that attribute.
    CheckOutcome check_through_curl(HttpSettings settings) {
        settings["ca-file"] = "/dev/null";
        return check(std::move(settings));
    }

    std::unique_ptr<Server> responding(std::string response) {
        return std::make_unique<Server>([this, response = std::move(response)](int fd) {
            std::string request = hear(fd, "\r\n\r\n");
            {
                std::lock_guard const lock(mutex_);
                requests_.push_back(std::move(request));
            }
            say(fd, response);
        });
    }

    std::vector<std::string> take_requests() {
        std::lock_guard const lock(mutex_);
        return std::exchange(requests_, {});
    }

private:
    GuardEvents events_;
    SpawningGuard guard_;
    std::mutex mutex_;
    std::vector<std::string> requests_;
};

TEST_F(PlainHttp, SendsTheSameRequestAsLibcurl) {
    auto const server = responding("HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n");
    std::string const port = std::to_string(server->port());
    for (HttpSettings const& settings : std::vector<HttpSettings>{
             {{"url", server->url("")}},
             {{"url", server->url("/a//b.html?c=d&e=f,g")}, {"method", "HEAD"}},
             {{"url", server->url("?a")}, {"method", "OPTIONS"}},
             {{"url", server->url()}, {"request-header", "Host: web.test"}},
             {{"url", server->url()}, {"request-header", "X-Probe: cluster"}},
             {{"url", "http://web.test:" + port + "/"}, {"connect", "127.0.0.1"}},
             {{"url", "http://[::1]:" + port + "/"}, {"connect", "127.0.0.1"}},
         }) {
        EXPECT_TRUE(is_plain_request(settings)) << settings.at("url");
        EXPECT_EQ(check(settings).result, Health::ok);
        EXPECT_EQ(check_through_curl(settings).result, Health::ok);
        auto const requests = take_requests();
        ASSERT_EQ(requests.size(), 2U);
        EXPECT_EQ(requests[0], requests[1]);
    }
}

TEST_F(PlainHttp, LeavesEveryOtherRequestToLibcurl) {
    for (char const* const url : {"https://127.0.0.1/", "http://localhost/", "http://127.1/", "http://ann@127.0.0.1/",
                                  "http://127.0.0.1/a/../b", "http://127.0.0.1/a%20b", "http://127.0.0.1/#top"})
        EXPECT_FALSE(is_plain_request({{"url", url}})) << url;
    for (auto const& [name, value] : HttpSettings{{"method", "POST"},
                                                  {"user", "ann"},
                                                  {"request-header", "Accept: text/plain"},
                                                  {"request-header-file", "/etc/headers"},
                                                  {"ca-file", "/dev/null"}})
        EXPECT_FALSE(is_plain_request({{"url", "http://127.0.0.1/"}, {name, value}})) << name;
    EXPECT_FALSE(is_plain_request({{"url", "http://127.0.0.1/"}, {"request-header", "X-One: a\r\nX-Two: b"}}));
}

TEST_F(PlainHttp, JudgesEachResponseAsLibcurlDoes) {
    for (ResponseSample const& sample : response_samples()) {
        SCOPED_TRACE(sample.text.substr(0, 100));
        auto const server = responding(sample.text);
        HttpSettings const settings{{"url", server->url()}, {"body", "fine"}, {"header", "X-State: well"}};
        CheckOutcome const plain = check(settings);
        EXPECT_EQ(take_requests().size(), sample.state == ResponseState::unusual ? 2U : 1U);
        CheckOutcome const reference = check_through_curl(settings);
        take_requests();
        EXPECT_EQ(plain.result, reference.result) << plain.message << " / " << reference.message;
        // The wording of libcurl's own errors depends on its version.
        if (sample.state != ResponseState::complete) continue;
        EXPECT_EQ(plain.message, reference.message);
    }
}

TEST_F(PlainHttp, RepeatsOnlyTheFirstRequestToAnUnusualServer) {
    auto const server = responding("HTTP/1.0 200 OK\n\n");
    HealthSpec health;
    health.type = "http";
    health.attributes = HttpSettings{{"url", server->url()}};
    GuardEvents events;
    SpawningGuard guard(events);
    auto const agent = make_agent(health, ResourceSpec{}, guard, events);
    for (int i = 0; i < 3; ++i) EXPECT_EQ(agent->check(within(60'000)).result, Health::ok);
    EXPECT_EQ(take_requests().size(), 4U);
}

TEST_F(PlainHttp, NamesTheAddressThatRefusedTheConnection) {
    RefusingPort const refusing;
    std::string const port = std::to_string(refusing.port());
    CheckOutcome const outcome = check({{"url", "http://web.test:" + port + "/"}, {"connect", "127.0.0.1"}});
    EXPECT_EQ(outcome.result, Health::failed);
    EXPECT_THAT(outcome.message, HasSubstr("Failed to connect to 127.0.0.1 port " + port));
}

TEST(PlainHttpResponseReading, DoesNotDependOnHowTheBytesAreSplit) {
    for (ResponseSample const& sample : response_samples()) {
        std::size_t const smallest = sample.text.size() > 1000 ? 100 : 1;
        for (std::size_t const bytes_per_read : {smallest, 7 * smallest, std::size_t{4096}})
            EXPECT_EQ(state_after_close(sample.text, bytes_per_read), sample.state) << bytes_per_read << sample.text.substr(0, 100);
    }
}

}  // namespace
}  // namespace clusterd
