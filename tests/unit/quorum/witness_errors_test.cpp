// The witness with a scripted S3 server on loopback, and with the system's certificates.
#include "clusterd/adapters/quorum/http_store.hpp"
#include "tests/unit/quorum/support.hpp"
#include "tests/unit/quorum/web_server.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <sched.h>
#include <sys/inotify.h>
#include <sys/mount.h>

namespace clusterd::test {
namespace {

std::string s3_response(int status, std::string const& code = {}, std::string const& more = {}) {
    std::string const body = code.empty() ? "" : "<Error><Code>" + code + "</Code><Message>Why\x1b</Message>" + more + "</Error>";
    return "HTTP/1.1 " + std::to_string(status) +
           " X\r\nETag: \"new\"\r\nConnection: close\r\nContent-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
}

// Gives one response to each connection, and keeps the requests. The body of a write must be "data".
class ScriptedS3 {
public:
    explicit ScriptedS3(std::vector<std::string> responses)
        : listener_(listening(port_)), thread_([this, responses = std::move(responses)] {
              for (std::string const& response : responses) serve(response);
          }) {}
    ScriptedS3(ScriptedS3 const&) = delete;
    ScriptedS3& operator=(ScriptedS3 const&) = delete;
    ~ScriptedS3() {
        requests();
        close(listener_);
    }
    HttpStore store() const { return {"http://127.0.0.1:" + std::to_string(port_) + "/bucket", {}, std::chrono::seconds(20)}; }
    std::vector<std::string> const& requests() {
        shutdown(listener_, SHUT_RDWR);
        if (thread_.joinable()) thread_.join();
        return requests_;
    }

private:
    void serve(std::string const& response) {
        int const client = accept(listener_, nullptr, nullptr);
        if (client < 0) return;
        std::string& request = requests_.emplace_back();
        for (char byte = 0; !request.ends_with(request.starts_with("PUT") ? "\r\n\r\ndata" : "\r\n\r\n"); request += byte)
            if (read(client, &byte, 1) != 1) break;
        send(client, response.data(), response.size(), MSG_NOSIGNAL);
        close(client);
    }

    int port_ = 0;
    int listener_;
    std::vector<std::string> requests_;
    std::thread thread_;
};

std::string error_of_a_read(std::vector<std::string> responses) {
    ScriptedS3 const server(std::move(responses));
    auto const objects = server.store().get({"header"}, 5000);
    return objects ? "" : objects.error();
}

TEST(S3Errors, TheServersReasonIsShownWithTheNextStep) {
    using testing::HasSubstr;
    std::string const denied = error_of_a_read({s3_response(403, "AccessDenied")});
    EXPECT_THAT(denied, HasSubstr("403: AccessDenied (Why?)"));
    EXPECT_THAT(denied, HasSubstr("s3:ListBucket"));
    EXPECT_THAT(error_of_a_read({s3_response(403, "RequestTimeTooSkewed")}), HasSubstr("clock"));
    EXPECT_THAT(error_of_a_read({s3_response(400, "AuthorizationHeaderMalformed", "<Region>eu-west-1</Region>")}),
                HasSubstr("s3-region=\"eu-west-1\""));
    EXPECT_THAT(error_of_a_read({s3_response(404, "NoSuchBucket")}), HasSubstr("Create the bucket"));
    EXPECT_EQ(error_of_a_read({s3_response(404, "NoSuchKey")}), "");
    EXPECT_THAT(error_of_a_read({s3_response(403, "Long", std::string(9000, ' '))}), HasSubstr("status 403"));
}

TEST(S3Errors, AReadIsRetriedAFewTimes) {
    EXPECT_EQ(error_of_a_read({s3_response(503, "SlowDown"), s3_response(500), s3_response(200)}), "");
    std::vector<std::string> busy(4, s3_response(503, "SlowDown"));
    busy.push_back(s3_response(200));
    EXPECT_THAT(error_of_a_read(busy), testing::HasSubstr("503: SlowDown"));
}

TEST(S3Errors, AWriteIsRetriedOnlyUnderTheSameCondition) {
    ScriptedS3 server({s3_response(409, "ConditionalRequestConflict"), s3_response(503, "SlowDown"), s3_response(200)});
    auto const answer = server.store().put("slot-1", "data", Unless::changed("\"old\""));
    ASSERT_TRUE(answer) << answer.error();
    EXPECT_TRUE(answer->taken);
    EXPECT_THAT(server.requests(), testing::AllOf(testing::SizeIs(3), testing::Each(testing::HasSubstr("If-Match: \"old\""))));

    ScriptedS3 const unconditional({s3_response(504), s3_response(200)});
    EXPECT_FALSE(unconditional.store().put("header", "data", Unless::nothing()));
}

std::string tls_server_settings(std::string const& dir, int port) {
    std::string const make = "cd " + dir +
                             " && mkdir certs && openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 "
                             "-subj /CN=witness -addext subjectAltName=IP:127.0.0.1 -keyout key -out crt 2>/dev/null "
                             "&& cp crt certs/ca-certificates.crt && cp crt certs/$(openssl x509 -hash -noout -in crt).0";
    EXPECT_EQ(std::system(make.c_str()), 0);
    return lighttpd_conf(dir, port,
                         "server.modules += (\"mod_openssl\")\nssl.engine = \"enable\"\nserver.max-keep-alive-requests = 0\n"
                         "ssl.privkey = \"" +
                             dir + "/key\"\nssl.pemfile = \"" + dir + "/crt\"\n");
}

// How often five connections open the bundle, or -1 if they fail. The server's certificates replace the system's in a thread.
int bundle_openings(WebServer const& server) {
    int const watch = inotify_init1(IN_NONBLOCK | IN_CLOEXEC);
    inotify_add_watch(watch, server.path("certs/ca-certificates.crt").c_str(), IN_OPEN | IN_CLOSE);
    bool worked = false;
    std::thread([&] {
        worked = unshare(CLONE_NEWNS) == 0 && mount(nullptr, "/", nullptr, MS_REC | MS_PRIVATE, nullptr) == 0 &&
                 mount(server.path("certs").c_str(), "/etc/ssl/certs", nullptr, MS_BIND, nullptr) == 0;
        HttpStore store("https://127.0.0.1:" + std::to_string(server.port()) + "/cluster", {}, std::chrono::seconds(20));
        for (int i = 0; i < 5; ++i) worked = worked && store.get({"header"}, 5000);
    }).join();
    int openings = 0;
    for (inotify_event event{}; read(watch, &event, sizeof event) > 0;) openings += (event.mask & IN_OPEN) != 0 ? 1 : 0;
    close(watch);
    return worked ? openings : -1;
}

TEST(WitnessCertificates, TheSystemsBundleIsParsedAtMostOnce) {
    if (geteuid() != 0 || access("/etc/debian_version", F_OK) != 0)
        GTEST_SKIP() << "root and Debian's certificate store are needed";
    WebServer const server{lighttpd(), tls_server_settings};
    EXPECT_EQ(bundle_openings(server), 0);
    ASSERT_EQ(std::system(("rm " + server.path("certs") + "/*.0").c_str()), 0);
    EXPECT_EQ(bundle_openings(server), 1) << "a certificate that is only in the bundle";
    std::ofstream(server.path("certs/ca-certificates.crt")) << "";
    EXPECT_EQ(bundle_openings(server), -1) << "an unknown server";
}

}  // namespace
}  // namespace clusterd::test
