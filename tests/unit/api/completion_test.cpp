// The shells' completion as it is used: bash and zsh on a terminal, a line typed, the tab key pressed, and what stands there then.
#include "tool_process.hpp"
#include "tests/paths.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <pty.h>
#include <chrono>
#include <filesystem>

namespace clusterd {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::Not;

std::string const scripts = source_dir() + "/packaging/completion/";

class Shell {
public:
    Shell(std::vector<std::string> command, std::string const& socket) {
        pid_ = forkpty(&terminal_, nullptr, nullptr, nullptr);
        if (pid_ == 0) {
            std::string const path = "PATH=" + binary_dir() + "/bin:/usr/bin:/bin", asked = "CLUSTERD_SOCKET=" + socket;
            std::vector<std::string> environment{path, asked, "TERM=dumb", "HOME=/nonexistent", "LC_ALL=C.UTF-8", "COLUMNS=200", "LINES=100"};
            std::vector<char*> argv, env;
            for (auto& word : command) argv.push_back(word.data());
            for (auto& word : environment) env.push_back(word.data());
            argv.push_back(nullptr);
            env.push_back(nullptr);
            execvpe(argv[0], argv.data(), env.data());
            _exit(127);
        }
        if (pid_ < 0) throw std::runtime_error("forkpty");
    }
    ~Shell() {
        kill(pid_, SIGKILL);
        waitpid(pid_, nullptr, 0);
        close(terminal_);
    }
    Shell(Shell const&) = delete;
    Shell& operator=(Shell const&) = delete;

    void run(std::string const& line) {
        send(line + "; echo DONE$((40 + 2))\r");
        until("DONE42");
    }
    // What the shell makes of the line when tab is pressed at its end, and what it shows for choice meanwhile.
    struct Completed {
        std::string line, shown;
    };
    Completed tab(std::string const& typed) {
        send(typed + "\t");
        send("\x01" "echo +$((40 + 2))+ '\x05'+\r");  // home, and to the end again: the line itself is printed
        std::string said = until("+42+ ");
        std::string line = until("+\r\n");
        return {line.substr(0, line.size() - 3), said};
    }

private:
    void send(std::string const& text) const {
        if (write(terminal_, text.data(), text.size()) != static_cast<ssize_t>(text.size())) throw std::runtime_error("the shell has ended");
    }
    // All that comes up to there; the rest stays for the next one.
    std::string until(std::string const& mark) {
        auto const deadline = std::chrono::steady_clock::now() + 60s;
        std::size_t at;
        while ((at = read_.find(mark)) == std::string::npos) {
            pollfd in{terminal_, POLLIN, 0};
            char buffer[4096];
            if (std::chrono::steady_clock::now() > deadline) throw std::runtime_error("no " + mark + " in: " + read_);
            if (poll(&in, 1, 1000) <= 0) continue;
            ssize_t const n = read(terminal_, buffer, sizeof buffer);
            if (n <= 0) throw std::runtime_error("the shell has ended: " + read_);
            read_.append(buffer, static_cast<std::size_t>(n));
        }
        std::string const found = read_.substr(0, at + mark.size());
        read_.erase(0, at + mark.size());
        return found;
    }
    pid_t pid_ = -1;
    int terminal_ = -1;
    std::string read_;
};

struct Bash : Shell {
    explicit Bash(std::string const& socket) : Shell({"bash", "--norc", "--noprofile", "-i"}, socket) {
        run("bind 'set show-all-if-ambiguous on'; bind 'set completion-query-items 0'; bind 'set page-completions off'");
        run(std::string("source ") + scripts + "clusterctl.bash");
    }
};

TEST(Completion, BashCompletesVerbsOptionsAndLiveNames) {
    FakeDaemon daemon;
    Bash bash(daemon.socket());
    EXPECT_EQ(bash.tab("clusterctl mov").line, "clusterctl move ");
    EXPECT_EQ(bash.tab("clusterctl move w").line, "clusterctl move web ");
    EXPECT_EQ(bash.tab("clusterctl move web --t").line, "clusterctl move web --t");
    EXPECT_EQ(bash.tab("clusterctl move web --to b").line, "clusterctl move web --to beta ");
    EXPECT_EQ(bash.tab("clusterctl move web --to=b").line, "clusterctl move web --to=beta ");
    EXPECT_EQ(bash.tab("clusterctl fail web-s").line, "clusterctl fail web-server ");
    EXPECT_EQ(bash.tab("clusterctl pause al").line, "clusterctl pause alpha ");
    EXPECT_EQ(bash.tab("clusterctl quorum in").line, "clusterctl quorum init ");
    EXPECT_EQ(bash.tab("clusterctl show type ip-a").line, "clusterctl show type ip-address ");
    EXPECT_EQ(bash.tab("clusterctl agent try http ur").line, "clusterctl agent try http url=");
    EXPECT_EQ(bash.tab("clusterctl check /etc/pass").line, "clusterctl check /etc/passwd");
    EXPECT_THAT(bash.tab("clusterctl online ").shown, AllOf(HasSubstr("web-ip"), HasSubstr("web-server"), Not(HasSubstr("alpha"))));
    EXPECT_THAT(bash.tab("clusterctl pause ").shown, AllOf(HasSubstr("alpha"), HasSubstr("beta"), Not(HasSubstr("web"))));
    EXPECT_THAT(bash.tab("clusterctl pause alpha --").shown, AllOf(HasSubstr("--drain"), HasSubstr("--reason"), Not(HasSubstr("--failback"))));
}

TEST(Completion, WithoutADaemonItIsSilent) {
    Bash bash("/nonexistent/clusterd.sock");
    EXPECT_EQ(bash.tab("clusterctl mov").line, "clusterctl move ");
    auto const nothing = bash.tab("clusterctl move w");
    EXPECT_EQ(nothing.line, "clusterctl move w");
    EXPECT_THAT(nothing.shown, AllOf(Not(HasSubstr("daemon")), Not(HasSubstr("clusterctl: "))));
    Ran const asked = run({"--complete", "move", "w"}, "", {"CLUSTERD_SOCKET=/nonexistent/clusterd.sock"});
    EXPECT_EQ(asked.code, 0);
    EXPECT_EQ(asked.out + asked.err, "");
}

TEST(Completion, EveryVerbIsOfferedWithWhatItDoes) {
    std::string const offered = run({"--complete", ""}).out;
    for (std::string_view const verb : {"status", "online", "move", "maintenance", "events", "why", "apply", "plan", "quorum", "show"})
        EXPECT_THAT("\n" + offered, HasSubstr("\n" + std::string(verb) + "\t"));
}

TEST(Completion, Zsh) {
    if (!std::filesystem::exists("/usr/bin/zsh") && !std::filesystem::exists("/bin/zsh")) GTEST_SKIP() << "zsh is missing: run 'sudo packaging/install-deps'";
    FakeDaemon daemon;
    std::filesystem::copy_file(std::string(scripts) + "clusterctl.zsh", daemon.directory() + "/_clusterctl");  // its name is what zsh finds it by
    Shell zsh({"zsh", "-f", "-i", "-o", "no_list_beep"}, daemon.socket());
    zsh.run("bindkey -e; fpath=(" + daemon.directory() + " $fpath); autoload -U compinit; compinit -u -D");
    // The blank behind a word goes with whatever is typed next but another word.
    EXPECT_EQ(zsh.tab("clusterctl mov").line, "clusterctl move");
    EXPECT_EQ(zsh.tab("clusterctl move web --to b").line, "clusterctl move web --to beta");
    EXPECT_EQ(zsh.tab("clusterctl move web --to=b").line, "clusterctl move web --to=beta");
    EXPECT_EQ(zsh.tab("clusterctl agent try http ur").line, "clusterctl agent try http url=");
    EXPECT_THAT(zsh.tab("clusterctl pause ").shown, AllOf(HasSubstr("alpha"), HasSubstr("beta")));
}

}  // namespace
}  // namespace clusterd
