#include "clusterd/programs/console/api/action_forecast.hpp"
#include "clusterd/programs/console/api/check_metrics.hpp"
#include "clusterd/programs/console/api/event_stream.hpp"
#include "clusterd/programs/console/api/fleet.hpp"
#include "clusterd/programs/console/api/status_changes.hpp"
#include "fake_cluster.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::console {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

TEST(ConsoleAction, NamesWhatIsWrong) {
    std::pair<std::string, char const*> const cases[] = {
        {"[]", "JSON object"},
        {R"({"action":"outdate","target":"x"})", "'action'"},
        {R"({"action":"move"})", "'target'"},
        {R"({"action":"move","target":"x","user":"root"})", "'user'"},
        {R"({"action":"move","target":"x\u0000"})", "control characters"},
        {R"({"action":"pause","target":"x","drain":1})", "true or false"},
        {R"({"action":"move","target":"x","reason":")" + std::string(257, 'r') + R"("})", "256 bytes"},
        {R"({"action":"apply","xml":"<a/>"})", "'revision'"},
        {R"({"action":"apply","xml":"<a/>","revision":0,"confirm_ms":0})", "'confirm_ms'"},
    };
    for (auto const& [body, expected] : cases) {
        auto const action = parse_action(body);
        ASSERT_FALSE(action) << body;
        EXPECT_THAT(action.error(), HasSubstr(expected));
    }
}

std::string status_with(std::string const& role, int remaining, std::string const& groups) {
    return R"({"role":")" + role + R"(","permit":{"remaining_ms":)" + std::to_string(remaining) + R"(},"groups":[)" + groups + "]}";
}

TEST(ConsoleStatusChanges, SendsOnlyWhatChanged) {
    std::string const before = R"({"name":"a","state":"online"},{"name":"b","state":"online"})";
    std::string const after = R"({"name":"a","state":"online"},{"name":"b","state":"failed"})";
    Clock::time_point const now{};
    StatusChanges changes;
    EXPECT_TRUE(changes.compare(status_with("joined", 900, before), now).complete);
    EXPECT_EQ(changes.compare(status_with("joined", 800, before), now + 100ms).patch, "");
    EXPECT_EQ(changes.compare(status_with("joined", 700, before), now + 1s).patch, status_with("joined", 700, ""));
    EXPECT_EQ(changes.compare(status_with("alone", 700, before), now + 1s).patch, status_with("alone", 700, ""));
    EXPECT_EQ(changes.compare(status_with("alone", 700, after), now + 1s).patch,
              status_with("alone", 700, R"({"name":"b","state":"failed"})"));
    EXPECT_TRUE(changes.compare(status_with("alone", 700, R"({"name":"a"})"), now + 1s).complete);
}

TEST(ConsoleEventStream, APageThatFallsBehindIsDisconnected) {
    Sessions sessions;
    EventStream stream(sessions, sessions.open({"ann"}, Clock::now()));
    stream.send("status", "{\n}");
    EXPECT_EQ(stream.take(false), "event: status\ndata: { }\n\n");
    EXPECT_THAT(stream.take(true).value(), HasSubstr("event: ping"));
    for (int count = 0; count < 6; ++count) stream.send("status", std::string(1U << 20U, ' '));
    EXPECT_EQ(stream.take(false), std::nullopt);
}

TEST(ConsoleForecast, HasATimeOnlyIfOneWasMeasured) {
    FakeCluster cluster;
    cluster.answers["/v1/readiness"].body = R"({"peer":{"node":"beta","lacks":[{"resource":"db","what":"it has no unit"},
                                                                              {"resource":"other","what":"unrelated"}]}})";
    auto const forecast = [&cluster](int measured) {
        cluster.answers["/v1/plan"].body = R"({"refused":null,"steps":[{"kind":"start","node":"beta","resource":"db"}],
            "groups":[{"interrupted":true,"was_online":true,"is_online":true,"back_after_us":299001},
                      {"interrupted":false,"was_online":true,"is_online":true,"back_after_us":900000}],"measured":)" +
                                           std::to_string(measured) + "}";
        return parse_json(forecast_action(cluster, {}, {.name = "move", .target = "web"}).body);
    };
    EXPECT_TRUE(member(forecast(0), "downtime_ms").is_null());
    EXPECT_EQ(number_member(forecast(3), "downtime_ms"), 300);
    EXPECT_EQ(json::serialize(member(forecast(3), "warnings")), R"(["beta is not ready to start db: it has no unit."])");
}

TEST(ConsoleChecks, ReadingsCoverTheRunsSinceThePreviousRequest) {
    auto const totals = [](int good, int failed, char const* seconds) {
        std::string const labels = R"({node="alpha",resource="web",agent="http",check="1")";
        return parse_check_metrics("# comment\nclusterd_check_seconds_count" + labels + "} " + std::to_string(good + failed) +
                                   "\nclusterd_check_seconds_sum" + labels + "} " + seconds + "\nclusterd_check_results_total" +
                                   labels + R"(,result="ok"} )" + std::to_string(good) + "\nclusterd_check_results_total" + labels +
                                   R"(,result="failed"} )" + std::to_string(failed))
            .at({"web", "1"});
    };
    RecentChecks recent;
    CheckReading const first = recent.read({"web", "1"}, totals(7, 1, "2"), {});
    EXPECT_EQ(first.result, "");
    EXPECT_EQ(first.latency_ms, 250);
    CheckReading const second = recent.read({"web", "1"}, totals(9, 1, "3"), {});
    EXPECT_EQ(second.result, "ok");
    EXPECT_EQ(second.latency_ms, 500);
    EXPECT_EQ(recent.read({"web", "1"}, totals(10, 2, "4"), {}).result, "failed");
}

TEST(ConsoleFleet, TheFileNamesItsWrongLine) {
    EXPECT_EQ(*parse_fleet("# shop\r\n https://a:7781/\thttps://[fd00::2]:7781 # two\n\nhttps://c", "f"),
              (FleetPairs{{"https://a:7781", "https://[fd00::2]:7781"}, {"https://c"}}));
    for (char const* const line : {"alpha", "http://a", "https://a/path", "https://u:p@a", "https://a https://b https://c"})
        EXPECT_THAT(parse_fleet(std::string("\n") + line, "f").error(), HasSubstr("f:2: ")) << line;
}

TEST(ConsoleFleet, ListsTheWorstFirstAndPrefersANodeWithQuorum) {
    FakeCluster cluster;
    auto const pair = [](std::string const& name, std::string const& role, std::string const& severity) {
        return Answer{200,
                      R"({"cluster":")" + name + R"(","role":")" + role + R"(","diagnosis":{"severity":")" + severity + R"("}})"};
    };
    cluster.answers = {{"/v1/status", pair("own", "joined", "info")},
                       {"a1", pair("split", "seeking", "error")},
                       {"a2", pair("split", "alone", "warning")},
                       {"b1", pair("broken", "joined", "error")},
                       {"c1", {502, R"({"error":"no route to host"})"}}};
    json::value const fleet = parse_json(Fleet(cluster, {{"a1", "a2"}, {"b1"}, {"c1"}}).document({}));
    std::vector<std::string> rows;
    for (json::value const& each : array_member(fleet, "pairs"))
        rows.push_back(text_member(each, "severity") + " " + text_member(each, "url") + text_member(each, "error"));
    EXPECT_THAT(rows, ElementsAre("unreachable no route to host", "critical b1", "warning a2", "ok "));
}

}  // namespace
}  // namespace clusterd::console
