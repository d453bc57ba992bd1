// clusterctl as people type it: mistakes, habits from other tools, standard input, JSON errors and output that cannot be written.
#include "clusterd/programs/clusterctl/text/output.hpp"
#include "shop_daemon.hpp"

#include <boost/json.hpp>

#include <sstream>

namespace clusterd::typed_commands_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;
using testing::ShopDaemon;

TEST(TypedCommands, AUsageErrorNamesWhatWasMeant) {
    ShopDaemon shop;
    shop.end_server();
    for (auto const& [typed, advice] : std::vector<std::pair<std::string, std::string>>{
             {"stauts", "did you mean 'clusterctl status'?"},
             {"stat", "did you mean 'clusterctl status' or"},
             {"help stauts", "did you mean 'clusterctl status'?"},
             {"show typs", "did you mean 'clusterctl show types'"},
             {"show ip-address", "'clusterctl show type ip-address'"},
             {"init /dev/sdb", "'clusterctl quorum init /dev/sdb'"},
             {"maintenance web on", "'clusterctl maintenance on web'"},
             {"quorum", "needs a subcommand: init"},
             {"status --jsno", "did you mean --json?"},
             {"move web --node beta", "Use --to."},
             {"--to beta move web", "belongs after 'clusterctl move'"},
             {"copy use db --yes", "In a script: echo RESOURCE | clusterctl copy use RESOURCE"},
             {"copy discard --force db", "type the name"},
             {"copy rebuild db -y", "type the name"},
             {"copy accept-loss db --yes", "type the name"},
             {"mirror accept-loss r0 --yes", "type the name"},
             {"fence confirm beta --yes", "echo NODE | clusterctl fence confirm NODE"},
             {"quorum force --yes", "echo THIS-NODE | clusterctl quorum force"},
             {"online --alone --yes", "echo OTHER-NODE | clusterctl online --alone"},
             {"online", "RESOURCE|GROUP is required"},
             {"offline web --yes", "asks for no confirmation"},
             {"--yes apply f.xml", "no option --yes. Put the option after the whole command."},
             {"status --force", "no option --force. Run 'clusterctl help status'"},
             {"move", "GROUP is missing"},
             {"events -n", "-n needs a value"},
             {"resource move web beta", "'clusterctl move web beta'"},
             {"pcs node standby alpha", "'clusterctl pause alpha --drain'"},
             {"reset-failed web", "'clusterctl reset web'"},
             {"stop", "'systemctl stop clusterd'"},
         }) {
        Ran const ran = shop.type(typed);
        EXPECT_EQ(ran.code, 2) << typed;
        EXPECT_THAT(ran.err, HasSubstr(advice)) << typed;
    }
}

TEST(TypedCommands, HelpAndVersionAreCommands) {
    ShopDaemon shop;
    EXPECT_EQ(shop.type("help").out, shop.type("--help").out);
    EXPECT_EQ(shop.type("help status").out, shop.type("status --help").out);
    EXPECT_EQ(shop.type("help quorum init").out, shop.type("quorum init --help").out);
    EXPECT_EQ(shop.type("").out, shop.type("--help").out);
    EXPECT_EQ(shop.type("version").out, shop.type("--version").out);
    EXPECT_THAT(shop.type("version").out, ::testing::ContainsRegex("^clusterctl [0-9.]+ \\(revision .+\\)"));
    EXPECT_THAT(shop.type("--complete help quorum in").out, ::testing::StartsWith("init\t"));
}

TEST(TypedCommands, TheFirstHelpFitsOneScreenAndNamesOnlyRealCommands) {
    ShopDaemon shop;
    std::string const all = shop.type("help --all").out;
    std::istringstream screen(shop.type("--help").out);
    int rows = 0;
    for (std::string line; std::getline(screen, line); ++rows) {
        EXPECT_LE(line.size(), 80U) << line;
        if (!line.starts_with("  ") || line.starts_with("  clusterctl")) continue;
        std::istringstream names(line.substr(0, line.find("  ", 2)));
        for (std::string name; std::getline(names >> std::ws, name, ',');) EXPECT_THAT(all, HasSubstr("\n  " + name + " "));
    }
    EXPECT_THAT(rows, ::testing::AllOf(::testing::Gt(20), ::testing::Le(40)));
    EXPECT_THAT(all, ::testing::AllOf(HasSubstr("\n  rehearse "), HasSubstr("--socket"), HasSubstr("Exit codes")));
}

TEST(TypedCommands, OnlyAVerboseStatusShowsTheLeaderAndTheDecision) {
    ShopDaemon shop;
    EXPECT_THAT(shop.type("status").out, ::testing::Not(::testing::ContainsRegex("leader|decision [0-9]")));
    EXPECT_THAT(shop.type("status --verbose").out, ::testing::AllOf(HasSubstr("leader; decision"), HasSubstr("PROMISE")));
}

TEST(TypedCommands, AWrongNameGetsASuggestionWithAndWithoutADaemon) {
    ShopDaemon shop;
    play(shop, {{Outcome::refused, "unknown name"}});
    for (int const code : {5, 3}) {
        for (auto const& [typed, advice] : std::vector<std::pair<std::string, std::string>>{
                 {"start wbe", "Did you mean 'web'"},
                 {"move web bta", "Did you mean 'beta'"},
                 {"why alhpa", "Did you mean 'alpha'"},
                 {"status 10.0.0.100", "the resource 'web-ip'"},
                 {"stop alpha", "'clusterctl pause alpha --drain'"},
             }) {
            Ran const ran = shop.type(typed);
            EXPECT_EQ(ran.code, code) << typed;
            EXPECT_THAT(ran.err, HasSubstr(advice)) << typed;
        }
        EXPECT_THAT(shop.type("explain takover").err, AllOf(HasSubstr("'clusterctl explain takeover'"), Not(HasSubstr("daemon"))));
        if (code == 5) shop.end_server();
    }
}

TEST(TypedCommands, StartStopAndMoveDoWhatTheySay) {
    ShopDaemon shop;
    play(shop, {{Outcome::done, "done"}});
    for (char const* typed : {"start web", "stop web", "move web beta", "plan move web beta"}) EXPECT_EQ(shop.type(typed).code, 0);
    EXPECT_THAT(shop.commands(), ::testing::ElementsAre("online web", "offline web", "move web beta", "move web beta"));
}

TEST(TypedCommands, DurationsAreReadAsInTheConfiguration) {
    ShopDaemon shop;
    play(shop, {{Outcome::done, "done"}});
    EXPECT_EQ(shop.type("maintenance on --for 1.5h --timeout 5m").code, 0);
    EXPECT_EQ(last_given(shop).for_ms, 5'400'000);
    EXPECT_EQ(shop.type("apply - --confirm 2m", testing::shop_xml("srv")).code, 0);
    EXPECT_EQ(last_given(shop).confirm_ms, 120'000);
    EXPECT_EQ(shop.type("agent try exec command=/bin/true timeout=1m").code, 0);
}

TEST(TypedCommands, StatusOfOneName) {
    ShopDaemon shop;
    EXPECT_THAT(shop.type("status web").out, AllOf(HasSubstr("Group web is online on alpha"), HasSubstr("web-server")));
    EXPECT_THAT(shop.type("status web-ip").out, AllOf(HasSubstr("web-ip of group web is online"), Not(HasSubstr("web-server"))));
    EXPECT_THAT(shop.type("status beta").out, HasSubstr("beta is up and owns 0 groups"));
    EXPECT_EQ(boost::json::parse(shop.type("status web-ip --json").out).at_pointer("/groups/0/resources").as_array().size(), 1U);
}

TEST(TypedCommands, CheckAndShowConfigReadTheDefaultFileOrStandardInput) {
    ShopDaemon shop;
    shop.end_server();
    EXPECT_THAT(shop.type("check").out, HasSubstr(shop.file() + " is valid"));
    EXPECT_THAT(shop.type("check -", testing::shop_xml("srv")).out, HasSubstr("<stdin> is valid"));
    EXPECT_THAT(shop.type("check -", "<cluster name='c'>\n<nod/></cluster>").err, HasSubstr("<stdin>:2: "));
    EXPECT_THAT(shop.type("show config " + shop.file()).out, HasSubstr("port=\"7780\""));
    EXPECT_EQ(shop.type("show config -", "<cluster/>").code, 1);
}

TEST(TypedCommands, EveryFailureIsOneJsonObject) {
    ShopDaemon shop;
    play(shop, {{Outcome::refused, "beta is paused"}});
    shop.on_loop([&] { shop.backend.planned.typical.refused = "beta is paused"; });
    for (auto const& [typed, code] : std::vector<std::pair<std::string, std::string>>{
             {"stauts", "usage"},
             {"status --timeout x", "usage"},
             {"agent try htp", "usage"},
             {"move web", "refused"},
             {"plan move web", "refused"},
             {"failovers 7", "failed"},
             {"apply -", "failed"},
             {"status --socket " + shop.directory() + "/none", "no-daemon"},
         }) {
        Ran const ran = shop.type("--json " + typed);
        auto const error = boost::json::parse(ran.out).as_object();
        EXPECT_EQ(std::string(error.at("code").as_string()), code) << typed;
        EXPECT_EQ(error.at("exit_code").as_int64(), ran.code) << typed;
        EXPECT_THAT(ran.err, HasSubstr(std::string(error.at("error").as_string()))) << typed;
        EXPECT_TRUE(error.at("problems").is_array()) << typed;
    }
    auto const invalid = boost::json::parse(shop.type("--json check -", "<cluster name='c'>\n\n</clustr>").out);
    EXPECT_FALSE(invalid.at("valid").as_bool());
    EXPECT_EQ(invalid.at_pointer("/problems/0/line").as_int64(), 3);
}

TEST(TypedCommands, AnOversizedFileIsReportedWithItsTrueSize) {
    ShopDaemon shop;
    std::filesystem::resize_file(shop.file(), 1U << 30U);
    EXPECT_THAT(shop.type("check").err, HasSubstr("has 1073741824 bytes"));
    EXPECT_THAT(shop.shell("head -c 5242880 /dev/zero | $0 check -").err, HasSubstr("has 5242880 bytes"));
}

TEST(TypedCommands, OutputThatCannotBeWrittenIsAFailure) {
    ShopDaemon shop;
    for (std::string const typed : {"show defaults", "status", "show config", "--help", "--version", "agent try load"}) {
        Ran const ran = shop.shell("$0 " + typed + " >/dev/full");
        EXPECT_EQ(ran.code, 1) << typed;
        EXPECT_THAT(ran.err, HasSubstr("No space left on device")) << typed;
    }
    EXPECT_EQ(shop.shell("$0 status >&-").code, 1);
}

TEST(TypedCommands, ControlCharactersNeverReachTheTerminal) {
    std::string const hostile = "a\xc2\x9b-\xe2\x80\xae-\xc3\xa4";  // NOLINT(misc-misleading-bidirectional)
    std::string const shown = "a<U+009B>-<U+202E>-\xc3\xa4";
    ShopDaemon shop;
    shop.on_loop([&] {
        shop.record({"e1", 1'764'000'000'000, "alpha", "info", "", "", hostile});
        shop.backend.force_refusal = hostile + "\x1b";
    });
    EXPECT_THAT(shop.type("events").out, HasSubstr(shown));
    EXPECT_THAT(shop.type("fence beta").err, HasSubstr(shown + "?"));
    EXPECT_THAT(shop.type("events --json").out, HasSubstr("a\\u009b-\\u202e-\xc3\xa4"));
    EXPECT_THAT(shop.type("check /nonexistent\x9b").err, HasSubstr("/nonexistent<0x9B>"));
    EXPECT_THAT(shop.shell("$0 agent try exec 'command=/bin/echo " + hostile + "'").out, Not(HasSubstr("\xc2\x9b")));
    shop.on_loop([&] { shop.backend.xml = "<!-- " + hostile + " -->"; });
    EXPECT_EQ(shop.type("show config").out, "<!-- " + hostile + " -->") << "a saved configuration must be exact";
    EXPECT_EQ(tool::escape_controls("\xc0\x9b\xe2\x80", tool::Escaping::line), "<0xC0><0x9B><0xE2><0x80>");
}

TEST(TypedCommands, ACharacterSurvivesTheEndOfTheOutputBuffer) {
    ShopDaemon shop;
    std::string message;
    for (int i = 0; i < 20'000; ++i) message += "\xe4\xb8\xad";
    shop.on_loop([&] { shop.record({"e1", 1'764'000'000'000, "alpha", "info", "", "", message}); });
    EXPECT_NE(shop.type("events").out.find(message), std::string::npos);
}

}  // namespace
}  // namespace clusterd::typed_commands_test
