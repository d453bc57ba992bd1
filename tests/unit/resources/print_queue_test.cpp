// The driver print-queue with a real cupsd of the test's own and a printer that is a TCP server (CUPS's backend `socket`); and what is read of
// lpstat. A move between two machines with a client on a third is seen in tests/system/printserver.py.
#include "tests/unit/resources/driver_world.hpp"
#include "tests/unit/resources/programs.hpp"

#include "resources/shares/print_queue.hpp"
#include "resources/shares/print_words.hpp"

#include <gmock/gmock.h>

#include <pwd.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/wait.h>

namespace clusterd {
namespace {

using ::testing::HasSubstr;
namespace fs = std::filesystem;

// ---- words ------------------------------------------------------------------------------------------------------------------

TEST(Lpstat, AQueueThatIsWell) {
    QueueSeen const seen = read_lpstat("scheduler is running\nprinter laser is idle.  enabled since Fri Nov 27 16:16:37 2026\nlaser accepting requests since Fri Nov 27 16:16:37 2026\n", "laser");
    EXPECT_TRUE(seen.server && seen.there && seen.enabled && seen.accepting);
    EXPECT_EQ(seen.reason, "");
}

TEST(Lpstat, OneThatPrintsAndWhosePrinterIsOffIsWellToo) {
    QueueSeen const seen = read_lpstat("scheduler is running\nprinter laser now printing laser-1.  enabled since Fri Nov 27 16:16:37 2026\n\tThe printer may not exist or is unavailable at this time.\nlaser accepting requests since Fri\n", "laser");
    EXPECT_TRUE(seen.enabled && seen.accepting);
    EXPECT_EQ(seen.reason, "");
}

TEST(Lpstat, OneThatWasStoppedWithItsReason) {
    QueueSeen seen = read_lpstat("scheduler is running\nprinter laser disabled since Fri Nov 27 16:16:38 2026 -\n\tout of paper\nlaser not accepting requests since Fri -\n\tRejecting Jobs\n", "laser");
    EXPECT_TRUE(seen.server && seen.there);
    EXPECT_FALSE(seen.enabled || seen.accepting);
    EXPECT_EQ(seen.reason, "out of paper");
    seen = read_lpstat("scheduler is running\nprinter laser disabled since Fri -\n\treason unknown\n", "laser");
    EXPECT_EQ(seen.reason, "");
}

TEST(Lpstat, NoQueueNoServerAndAnothersQueue) {
    EXPECT_TRUE(read_lpstat("scheduler is running\nlpstat: Invalid destination name in list \"laser\".\n", "laser").server);
    EXPECT_FALSE(read_lpstat("scheduler is running\nlpstat: Invalid destination name in list \"laser\".\n", "laser").there);
    EXPECT_FALSE(read_lpstat("scheduler is not running\n", "laser").server);
    EXPECT_FALSE(read_lpstat("scheduler is running\nprinter laser2 is idle.\nlaser2 accepting requests since\n", "laser").there);
}

TEST(Lpstat, JobsAreCountedOfThatQueueOnly) {
    EXPECT_EQ(count_jobs("laser-1                 root              1024   Fri\nlaser-12 ann 5 Fri\nlaser-2nd-3 ann 5 Fri\nlaserjet-1 ann 1 Fri\n", "laser"), 3);  // a queue laser-2nd can't be told apart
    EXPECT_EQ(count_jobs("laser-x root\nlaser-", "laser"), 0);
    EXPECT_EQ(count_jobs("", "laser"), 0);
}

TEST(Lpstat, OnlyAPrinterThatTakesAJobMakesProgress) {
    std::string const printing = "printer laser now printing laser-1.  enabled since Fri\n\tDescription: offline-error\n\tAlerts: ";
    EXPECT_TRUE(is_making_progress(printing + "toner-low-warning\n"));
    EXPECT_FALSE(is_making_progress(printing + "connecting-to-device\n"));
    EXPECT_FALSE(is_making_progress(printing + "toner-low-warning media-empty-error\n"));
    EXPECT_FALSE(is_making_progress("printer laser is idle.  enabled since Fri\n\tAlerts: none\n"));
}

TEST(PrinterConnection, IsFoundByThePortOfTheUri) {
    std::vector<net::SocketEntry> const table{{.state = TCP_LISTEN, .port = 631}, {.state = TCP_ESTABLISHED, .port = 40961, .peer_port = 9100}};
    for (char const* uri : {"socket://printer", "socket://[fd00::1]", "ipp://me:secret@printer:9100/ipp", "usb://HP/Laser"})
        EXPECT_TRUE(may_be_connected(table, uri)) << uri;
    for (char const* uri : {"socket://printer:9101?waiteof=false", "ipp://printer/ipp/print"})
        EXPECT_FALSE(may_be_connected(table, uri)) << uri;
}

// ---- with a real cupsd ------------------------------------------------------------------------------------------------------

// A printer: takes what comes on its port. May be switched off.
class Printer {
public:
    explicit Printer(int port) : port_(port) {}
    ~Printer() { off(); }
    void on(std::chrono::seconds slowness = {}) {
        listener_ = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
        int const yes = 1;
        setsockopt(listener_, SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
        sockaddr_in at{};
        at.sin_family = AF_INET;
        at.sin_port = htons(static_cast<std::uint16_t>(port_));
        at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
        ASSERT_EQ(bind(listener_, reinterpret_cast<sockaddr*>(&at), sizeof at), 0);
        ASSERT_EQ(listen(listener_, 8), 0);
        thread_ = std::thread([this, slowness] {
            for (int fd; (fd = accept(listener_, nullptr, nullptr)) >= 0; close(fd)) {
                std::this_thread::sleep_for(slowness);
                char buffer[4096];
                for (ssize_t n; (n = read(fd, buffer, sizeof buffer)) > 0;) {
                    std::lock_guard const lock(mutex_);
                    paper_.append(buffer, static_cast<std::size_t>(n));
                }
            }
        });
    }
    void off() {
        if (!thread_.joinable()) return;
        shutdown(listener_, SHUT_RDWR);
        thread_.join();
        close(listener_);
    }
    std::string paper() {
        std::lock_guard const lock(mutex_);
        return paper_;
    }

private:
    int const port_;
    int listener_ = -1;
    std::thread thread_;
    std::mutex mutex_;
    std::string paper_;
};

class PrintQueues : public testing::Test {
protected:
    void SetUp() override {
        if (geteuid() != 0) GTEST_SKIP() << "cupsd of one's own needs root";
        if (std::system("command -v cupsd lpadmin lpstat >/dev/null && test -x /usr/lib/cups/backend/socket") != 0) GTEST_SKIP() << "cups is needed";
        port_ = free_port();
        printer_ = std::make_unique<Printer>(port_);
        chmod(world_.dir.c_str(), 0755);
        passwd const* const lp = getpwnam("lp");
        ASSERT_NE(lp, nullptr);
        for (char const* folder : {"root", "cache", "state", "spool", "spool/tmp"}) {
            fs::create_directory(world_.dir + "/" + folder);
            ASSERT_EQ(chown((world_.dir + "/" + folder).c_str(), 0, lp->pw_gid), 0);
            chmod((world_.dir + "/" + folder).c_str(), 0770);
        }
        world_.write("cupsd.conf", "Listen " + world_.dir + "/sock\nWebInterface No\nBrowsing No\nDefaultAuthType None\n<Location />\nOrder allow,deny\nAllow all\n</Location>\n"
                                   "<Location /admin>\nOrder allow,deny\nAllow all\n</Location>\n<Policy default>\n<Limit All>\nOrder deny,allow\n</Limit>\n</Policy>\nJobRetryInterval 1\n");
        std::string const dir = world_.dir;
        world_.write("cups-files.conf", "ServerRoot " + dir + "/root\nCacheDir " + dir + "/cache\nStateDir " + dir + "/state\nRequestRoot " + dir + "/spool\nTempDir " + dir + "/spool/tmp\nAccessLog " + dir +
                                            "/access\nErrorLog " + dir + "/error\nPageLog " + dir + "/page\nUser lp\nGroup lp\nSystemGroup root\n");
        start_cupsd();
    }
    void TearDown() override {
        world_.driver.reset();
        end_cupsd();
    }
    void start_cupsd() {
        cupsd_ = fork();
        if (cupsd_ == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            execlp("cupsd", "cupsd", "-f", "-c", (world_.dir + "/cupsd.conf").c_str(), "-s", (world_.dir + "/cups-files.conf").c_str(), nullptr);
            _exit(127);
        }
        for (int i = 0; i < 400 && cups("lpstat -r").find("scheduler is running") == std::string::npos; ++i) usleep(50'000);
        ASSERT_THAT(cups("lpstat -r"), HasSubstr("scheduler is running")) << world_.read("error");
    }
    void end_cupsd() {
        if (cupsd_ > 0) {
            kill(cupsd_, SIGTERM);
            waitpid(cupsd_, nullptr, 0);
        }
        cupsd_ = -1;
    }
    std::string cups(std::string const& command) const { return output_of("LC_ALL=C CUPS_SERVER=" + world_.dir + "/sock " + command); }
    Driver& make(std::map<std::string, std::string> more = {}) {
        std::map<std::string, std::string> all{{"queue", "laser"}, {"device", "socket://127.0.0.1:" + std::to_string(port_)}, {"model", "raw"}, {"cups-socket", world_.dir + "/sock"}, {"check-every", "200ms"}, {"wait", "1s"}};
        for (auto const& [name, value] : more) all[name] = value;
        return world_.make(make_print_queue_driver, all);
    }
    // A start that fails is tried again, as the policy does; on a busy machine one did, once. Says why.
    static bool comes_online(Driver& queue) {
        for (int i = 0; i < 3; ++i) {
            DriverOutcome const outcome = queue.start(in(60s));
            if (outcome.state == ResourceState::online) return true;
            std::cerr << "a start failed: " << outcome.message << '\n';
        }
        return false;
    }
    void print(std::string const& text) const { ASSERT_THAT(cups("sh -c \"printf '" + text + "' | lp -d laser\""), HasSubstr("request id is")); }
    bool printed(std::string const& text) const {
        for (int i = 0; i < 600 && printer_->paper().find(text) == std::string::npos; ++i) usleep(50'000);
        return printer_->paper().find(text) != std::string::npos;
    }

    DriverWorld world_;
    int port_ = 0;
    std::unique_ptr<Printer> printer_;
    pid_t cupsd_ = -1;
};

TEST_F(PrintQueues, StoppedServerIsAnObstacle) {
    Driver& queue = make();
    EXPECT_EQ(queue.obstacle(in(20s)), "");
    end_cupsd();
    EXPECT_THAT(queue.obstacle(in(20s)), HasSubstr("systemctl start cups"));
    start_cupsd();
    EXPECT_EQ(queue.obstacle(in(20s)), "");
}

TEST_F(PrintQueues, ComesPrintsAndGoes) {
    printer_->on();
    Driver& queue = make({{"info", "The laser printer"}, {"location", "First floor"}});
    EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::offline);
    DriverOutcome const started = queue.start(in(60s));
    ASSERT_EQ(started.state, ResourceState::online) << started.message << world_.read("error");
    EXPECT_THAT(cups("lpstat -l -p laser"), ::testing::AllOf(HasSubstr("The laser printer"), HasSubstr("First floor")));
    print("page one");
    EXPECT_TRUE(printed("page one"));
    EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::online);
    EXPECT_EQ(queue.start(in(60s)).state, ResourceState::online);
    DriverOutcome const stopped = queue.stop(in(60s));
    EXPECT_EQ(stopped.state, ResourceState::offline);
    EXPECT_EQ(stopped.message, "");
    EXPECT_THAT(cups("lpstat -p laser"), HasSubstr("disabled"));
    EXPECT_THAT(cups("lpoptions -p laser"), HasSubstr("printer-is-shared=false"));
    EXPECT_EQ(queue.stop(in(60s)).state, ResourceState::offline);
}

// A printer that is off: its job isn't lost, and is printed once the group is back and the printer on.
TEST_F(PrintQueues, AJobThatCouldNotBePrintedStaysUntilItIsBack) {
    Driver& queue = make();
    ASSERT_TRUE(comes_online(queue));
    print("kept page");
    DriverOutcome const stopped = queue.stop(in(30s));
    EXPECT_EQ(stopped.state, ResourceState::offline);
    EXPECT_THAT(stopped.message, HasSubstr("1 job stays in the queue"));
    EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::offline);
    EXPECT_THAT(cups("sh -c 'echo no | lp -d laser'"), HasSubstr("not accepting"));
    printer_->on();
    ASSERT_TRUE(comes_online(queue));
    EXPECT_TRUE(printed("kept page"));
    EXPECT_EQ(queue.stop(in(60s)).message, "");
}

TEST_F(PrintQueues, AJobThatIsBeingPrintedIsWaitedFor) {
    Driver& queue = make({{"wait", "30s"}});
    ASSERT_TRUE(comes_online(queue));
    printer_->on(3s);
    print("late page");
    for (int i = 0; i < 600 && cups("lpstat -p laser").find("Waiting for printer") == std::string::npos && printer_->paper().empty(); ++i) usleep(50'000);
    EXPECT_EQ(queue.stop(in(60s)).message, "");
    EXPECT_THAT(printer_->paper(), HasSubstr("late page"));
}

// A stop that waited for the printer would outlast the test's time limit.
TEST_F(PrintQueues, APrinterThatIsOffIsNotWaitedForAndTheQueueKeepsItsSettings) {
    Driver& queue = make({{"wait", "1h"}});
    ASSERT_TRUE(comes_online(queue));
    cups("lpadmin -p laser -u deny:mallory");
    print("kept page");
    EXPECT_THAT(queue.stop(in(3600s)).message, HasSubstr("1 job stays"));
    cups("cancel -a laser");
    ASSERT_TRUE(comes_online(queue));
    EXPECT_EQ(queue.stop(in(60s)).message, "");
    ASSERT_TRUE(comes_online(queue));
    EXPECT_THAT(cups("lpstat -l -p laser"), HasSubstr("mallory"));
}

TEST_F(PrintQueues, WhatTheXmlDoesNotNameStaysAndADifferenceIsTold) {
    Driver& queue = make({{"device", "socket://ann:secret@127.0.0.1:9"}, {"location", "First floor"}});
    DriverOutcome const first = queue.start(in(60s));
    ASSERT_EQ(first.state, ResourceState::online);
    EXPECT_EQ(first.message, "");
    cups("lpadmin -p laser -D 'By the door' -o printer-error-policy=abort-job -v socket://127.0.0.2:9 -L Cellar");
    EXPECT_THAT(world_.wait_told().message, HasSubstr(R"(write device="socket://127.0.0.2:9" location="Cellar" with)"));
    EXPECT_EQ(queue.stop(in(60s)).state, ResourceState::offline);
    EXPECT_EQ(queue.start(in(60s)).message, "");
    EXPECT_THAT(cups("lpstat -l -p laser"), HasSubstr("By the door"));
    end_cupsd();
    EXPECT_THAT(world_.read("root/printers.conf"), HasSubstr("ErrorPolicy abort-job"));
}

TEST_F(PrintQueues, APauseIsNoFailureAndOutlastsAStopAndAKill) {
    printer_->on();
    Driver& queue = make();
    ASSERT_TRUE(comes_online(queue));
    cups("cupsdisable -r 'toner change' laser");
    DriverOutcome const told = world_.wait_told();
    EXPECT_EQ(told.state, ResourceState::online);
    EXPECT_THAT(told.message, HasSubstr("paused (toner change)"));
    print("kept page");
    for (bool const is_killed : {false, true}) {
        EXPECT_EQ((is_killed ? queue.kill(in(30s)) : queue.stop(in(30s))).state, ResourceState::offline);
        EXPECT_EQ(queue.stop(in(30s)).state, ResourceState::offline);
        EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::offline);
        EXPECT_EQ(queue.start(in(60s)).message, told.message);
    }
    EXPECT_EQ(printer_->paper(), "");
    cups("cupsenable laser");
    EXPECT_EQ(world_.wait_told().message, "");
    EXPECT_TRUE(printed("kept page"));
}

TEST_F(PrintQueues, AQueueThatWasNeverEnabledIsNotPaused) {
    cups("lpadmin -p laser -v socket://127.0.0.1:1 -m raw");
    EXPECT_EQ(make().start(in(60s)).message, "");
}

TEST_F(PrintQueues, ItsEndIsToldByWhateverEndsIt) {
    Driver& queue = make();
    ASSERT_TRUE(comes_online(queue));
    cups("lpadmin -x laser");
    DriverOutcome const told = world_.wait_told();
    EXPECT_EQ(told.state, ResourceState::failed);
    EXPECT_THAT(told.message, HasSubstr("the queue was deleted"));
    ASSERT_TRUE(comes_online(queue));
    end_cupsd();
    EXPECT_THAT(world_.wait_told().message, HasSubstr("CUPS isn't running on this node"));
    EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::offline);
    EXPECT_EQ(queue.stop(in(30s)).state, ResourceState::offline);
    EXPECT_THAT(queue.start(in(30s)).message, HasSubstr("CUPS isn't running on this node; run: systemctl start cups"));
    start_cupsd();  // it remembers the queue: a clean start takes it over
    ASSERT_TRUE(comes_online(queue));
    EXPECT_EQ(queue.kill(in(30s)).state, ResourceState::offline);
    EXPECT_THAT(cups("lpstat -p laser"), HasSubstr("disabled"));
}

// As lpstat does when cupsd ends while it asks.
TEST_F(PrintQueues, OneThatIsSaidOnceNotToBeThereIsAskedForAgain) {
    world_.write("lpstat", "#!/bin/sh\nif [ -e " + world_.dir + "/lie ]; then rm " + world_.dir + "/lie; echo 'scheduler is running'; exit 1; fi\nPATH=${PATH#*:} exec lpstat \"$@\"\n", 0755);
    std::string const path = getenv("PATH");
    setenv("PATH", (world_.dir + ":" + path).c_str(), 1);
    Driver& queue = make();
    EXPECT_EQ(queue.start(in(60s)).state, ResourceState::online);
    world_.write("lie", "");
    EXPECT_EQ(queue.probe(in(20s)).state, ResourceState::online);
    EXPECT_FALSE(std::filesystem::exists(world_.dir + "/lie"));
    setenv("PATH", path.c_str(), 1);
}

TEST_F(PrintQueues, NoOtherQueueIsTouched) {
    cups("lpadmin -p other -v socket://127.0.0.1:1 -m raw -E");
    Driver& queue = make();
    ASSERT_TRUE(comes_online(queue));
    queue.stop(in(30s));
    QueueSeen const other = read_lpstat(cups("lpstat -r -p other -a other"), "other");
    EXPECT_TRUE(other.there && other.enabled && other.accepting);
}

TEST_F(PrintQueues, APrinterThatCantBeAskedIsSaidSo) {
    DriverOutcome const outcome = make({{"device", "ipp://127.0.0.1:1/ipp/print"}, {"model", "everywhere"}}).start(in(60s));
    EXPECT_EQ(outcome.state, ResourceState::failed);
    // The lpadmin of Debian 12 succeeds, and the driver finds the problem. That of Debian 13 reports it itself.
    EXPECT_THAT(outcome.message, ::testing::AnyOf(HasSubstr("powered on"), HasSubstr("Unable to connect to 127.0.0.1:1")));
    EXPECT_THAT(make({{"model", "no-such-model"}}).start(in(60s)).message, HasSubstr("print queue web (laser): "));
}

}  // namespace
}  // namespace clusterd
