// clusterctl acts on reason codes, passes them on as JSON and explains them.
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/programs/clusterctl/client/event_meaning.hpp"
#include "clusterd/programs/clusterctl/text/why_text.hpp"
#include "tests/unit/api/fake_daemon.hpp"
#include "tests/unit/api/tool_process.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace clusterd::tool::reason_codes_test {
namespace {

using clusterd::testing::FakeDaemon;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

constexpr std::int64_t event_time = 1'764'000'000'000;

EventRecord old_event(std::string kind, std::string message) {
    return {"alpha-1", event_time, "alpha", "info", "", "", std::move(message), std::move(kind)};
}

EventRecord coded_event(std::string kind, ReasonCode code, std::string message = "any wording") {
    EventRecord event = old_event(std::move(kind), std::move(message));
    event.code = reason_name(code);
    return event;
}

TEST(EventMeaning, TheCodeDecidesWhateverTheWording) {
    EXPECT_FALSE(all_fence_devices_failed(coded_event("fencing-failed", ReasonCode::fence_trying_next_device)));
    EXPECT_TRUE(
        all_fence_devices_failed(coded_event("fencing-failed", ReasonCode::fence_all_devices_failed, "the next device is tried")));
    EXPECT_TRUE(is_power_on_result(coded_event("fence-device", ReasonCode::fence_powered_on)));
    EXPECT_TRUE(is_power_on_result(coded_event("fence-device", ReasonCode::fence_power_on_failed)));
    EXPECT_FALSE(is_power_on_result(coded_event("fence-device", ReasonCode::newer_format, "ipmi has switched its node on")));
}

TEST(EventMeaning, WhyANodeListsATakeoverThatDoesNotNameIt) {
    Known known{clusterd::testing::well_status(), {coded_event("takeover", ReasonCode::newer_format)}, {}};
    known.events.push_back(coded_event("network-down", ReasonCode::newer_format, "this is about alpha, although it names beta"));
    auto const why = find_why(known, "beta", event_time).value_or(Why{});
    ASSERT_EQ(why.since.size(), 1U);
    EXPECT_EQ(why.since[0].kind, "takeover");
}

TEST(ReasonCodes, AFailedCommandCarriesItsCode) {
    FakeDaemon daemon;
    daemon.on_loop([&] {
        daemon.backend.on_submit = [&](Command const& command) {
            daemon.server().command_update(update_of(command.id, Outcome::refused, reasons::newer_format("x", 2, 1)));
        };
    });
    auto const ran = run({"--json", "move", "web", "--socket", daemon.socket()});
    EXPECT_EQ(ran.code, 5);
    EXPECT_THAT(ran.out, AllOf(HasSubstr(R"("reason_code":"newer-format")"), HasSubstr(R"("code":"refused")")));
}

TEST(ReasonCodes, AnErrorOfTheApiCarriesItsCode) {
    FakeDaemon daemon;
    daemon.on_loop([&] {
        daemon.backend.key_refusal = "not now";
        daemon.backend.key_refusal_code = ReasonCode::newer_format;
    });
    auto const ran = run({"--json", "key", "rotate", "--socket", daemon.socket()});
    EXPECT_EQ(ran.code, 5);
    EXPECT_THAT(ran.out, AllOf(HasSubstr(R"("reason_code":"newer-format")"), HasSubstr(R"("error":"not now")")));
}

TEST(Explain, FindsEveryKindOfNameWithoutADaemon) {
    auto const explain = [](std::string const& name) { return run({"explain", name, "--socket", "/nowhere"}); };
    EXPECT_THAT(explain("newer-format").out, AllOf(HasSubstr("newer-format (reason code)"), HasSubstr("To do:")));
    EXPECT_THAT(explain("mtu-mismatch").out, AllOf(HasSubstr("mtu-mismatch (diagnosis code)"), HasSubstr("same MTU")));
    EXPECT_THAT(explain("fencing").out, AllOf(HasSubstr("fencing (event kind)"), HasSubstr("fencing (diagnosis code)")));
    EXPECT_THAT(explain("newer-formt").err, HasSubstr("did you mean 'clusterctl explain newer-format'?"));
    EXPECT_THAT(explain("--all").out, AllOf(HasSubstr("takeover"), HasSubstr("mtu-mismatch"), HasSubstr("newer-format")));
    EXPECT_THAT(run({"explain"}).out, Not(HasSubstr("newer-format")));
    EXPECT_THAT(run({"--json", "explain", "fencing"}).out,
                AllOf(::testing::StartsWith(R"({"kind":"fencing",)"), HasSubstr(R"("diagnosis":{"code":"fencing",)")));
}

TEST(Explain, AnEventIsExplainedByItsReasonAndItsKind) {
    FakeDaemon daemon;
    EventRecord newer = old_event("note", "from the future");
    newer.id = "alpha-2";
    newer.code = "not-invented-yet";
    daemon.on_loop([&] { daemon.backend.recorded = {coded_event("takeover", ReasonCode::newer_format), newer}; });
    EXPECT_THAT(run({"explain", "alpha-1", "--socket", daemon.socket()}).out,
                AllOf(HasSubstr("newer-format (reason code)"), HasSubstr("takeover (event kind)")));
    std::string const next_step = json_text(catalogue_entry(ReasonCode::newer_format).next_step);
    EXPECT_THAT(run({"--json", "explain", "alpha-1", "--socket", daemon.socket()}).out,
                AllOf(HasSubstr(R"("reason":{"code":"newer-format",)"), HasSubstr(next_step)));
    EXPECT_THAT(run({"explain", "alpha-2", "--socket", daemon.socket()}).out,
                HasSubstr("'not-invented-yet' is from a newer version"));
}

TEST(StatusOfOne, TheNoteOfAGroupHasNoPrefix) {
    FakeDaemon daemon;
    daemon.on_loop([&] { daemon.backend.shown.groups[0].note = "Group web cannot move to beta now."; });
    EXPECT_THAT(run({"status", "web", "--socket", daemon.socket()}).out, HasSubstr("\nGroup web cannot move to beta now.\n"));
}

}  // namespace
}  // namespace clusterd::tool::reason_codes_test
