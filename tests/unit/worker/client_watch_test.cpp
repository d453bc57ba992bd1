// Who asks after a move or failover, and from when to when clients count as without an answer. Against real sockets on the loopback.
#include "clusterd/programs/worker/history/client_watch.hpp"

#include "clusterd/adapters/link/address.hpp"
#include "clusterd/platform/loop/loop_asio.hpp"

#include <netinet/in.h>

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>

namespace {

using namespace clusterd;
using namespace std::chrono_literals;

struct World {
    World() {
        address.sin_family = AF_INET;
        address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        listener.reset(socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
        socklen_t size = sizeof address;
        EXPECT_EQ(bind(listener.get(), reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
        EXPECT_EQ(getsockname(listener.get(), reinterpret_cast<sockaddr*>(&address), &size), 0);
        spec.nodes[0].name = "alpha";
        spec.nodes[1].name = "beta";
        GroupSpec web;
        web.name = "web";
        ResourceSpec ip, server;
        ip.name = "web-ip", ip.type = "ip-address", ip.attributes["address"] = "127.0.0.1/8";
        server.name = "web-server", server.type = "process";
        server.health.push_back({"tcp", {{"address", "127.0.0.1"}, {"port", std::to_string(ntohs(address.sin_port))}}});
        web.resources = {ip, server};
        spec.groups = {web};
    }
    void serve() { EXPECT_EQ(listen(listener.get(), 16), 0); }
    ClientWatch make(std::string const& self) {
        return ClientWatch(loop, self, [this](ClientAnswer const& a) {
            answer = a;
            loop.stop();
        });
    }
    FailoverRecord record(std::string const& from, std::string const& to) {
        FailoverRecord r;
        r.id = "F-alpha-1", r.group = "web", r.from = from, r.to = to;
        r.start_wall_ms = loop.now().wall_ms - 700;
        return r;
    }
    // Until there is an answer, or nobody asks any more.
    void run(Duration most) {
        auto const end = loop.at(loop.now().mono + most, [this] { loop.stop(); });
        loop.run();
    }

    std::unique_ptr<AsioLoop> const owned = make_loop();
    AsioLoop& loop = *owned;
    UniqueFd listener;
    sockaddr_in address{};
    Spec spec;
    std::optional<ClientAnswer> answer;
};

TEST(ClientWatch, TheNodeThatAGroupLeftAsksUntilSomebodyAnswers) {
    World w;
    ClientWatch watch = w.make("alpha");
    watch.configure(w.spec);
    watch.gone("web-server");
    auto const stopped = w.loop.now().mono;
    Loop::HandlePtr up;
    auto const later = w.loop.at(stopped + 150ms, [&] {
        watch.over(w.record("alpha", "beta"), false);
        up = w.loop.at(w.loop.now().mono + 150ms, [&] { w.serve(); });  // refused until then
    });
    w.run(20s);
    ASSERT_TRUE(w.answer);
    EXPECT_EQ(w.answer->failover, "F-alpha-1");
    EXPECT_GE(w.answer->without_ms, 300);
    EXPECT_GE(w.answer->first_ms, 100);
    EXPECT_LT(w.answer->first_ms, w.answer->without_ms);
}

TEST(ClientWatch, TheSurvivorOfALostNodeCountsFromTheTroubleOn) {
    World w;
    w.serve();
    ClientWatch watch = w.make("beta");
    watch.configure(w.spec);
    watch.over(w.record("alpha", "beta"), true);
    w.run(20s);
    ASSERT_TRUE(w.answer);
    EXPECT_GE(w.answer->without_ms, 700);
    EXPECT_LT(w.answer->first_ms, 700);
}

TEST(ClientWatch, OnlyOneNodeAsks) {
    World w;
    w.serve();
    ClientWatch watch = w.make("beta");
    watch.configure(w.spec);
    watch.over(w.record("alpha", "beta"), false);  // alpha does
    watch.over(w.record("", "beta"), true);        // a first start: nobody was served before
    FailoverRecord old = w.record("alpha", "beta");
    old.start_wall_ms -= 60'000;                   // of a time when the peer couldn't be reached
    watch.over(old, true);
    w.run(200ms);
    EXPECT_FALSE(w.answer);
}

TEST(ClientWatch, WhatCameBackHereWasNotGoneSinceItsFirstFailure) {
    World w;
    w.serve();
    ClientWatch watch = w.make("alpha");
    watch.configure(w.spec);
    watch.gone("web-server");
    watch.came("web-server");
    watch.over(w.record("alpha", "beta"), false);
    w.run(200ms);
    EXPECT_FALSE(w.answer) << "it never went";
}

TEST(ClientWatch, ANodeWithoutItsNetworkMeasuresNothingNowOrLater) {
    World w;
    w.serve();
    ClientWatch watch = w.make("alpha");
    watch.configure(w.spec);
    watch.gone("web-server");
    watch.over(w.record("alpha", "beta"), false, true);
    watch.over(w.record("alpha", "beta"), false);
    w.run(200ms);
    EXPECT_FALSE(w.answer);
}

TEST(ClientWatch, APeersLineIsReadOrRefused) {
    ClientAnswer const a{"F-alpha-3", 12, 285};
    EXPECT_EQ(parse_client_answer(to_line(a)), a);
    for (auto const* line : {"", "client-answer", "client-answer F 1", "client-answer F -1 5", "client-answer F 1 99999999999", "client-answer F x 5", "macs 02:00"})
        EXPECT_FALSE(parse_client_answer(line)) << line;
}

}  // namespace
