// `clusterctl status`: once, as JSON, or watched.
#include "clusterd/programs/clusterctl/client/history.hpp"
#include "clusterd/programs/clusterctl/text/overview_text.hpp"
#include "clusterd/programs/clusterctl/text/protection_text.hpp"
#include "clusterd/programs/clusterctl/text/status_of_one.hpp"
#include "clusterd/programs/clusterctl/text/status_text.hpp"
#include "clusterd/programs/clusterctl/text/watch.hpp"
#include "clusterd/programs/clusterctl/text/why_text.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/diagnosis/status.hpp"

#include <fmt/format.h>

#include <fcntl.h>
#include <poll.h>
#include <termios.h>
#include <unistd.h>
#include <algorithm>
#include <csignal>
#include <cstdio>
#include <utility>

namespace clusterd::tool {
namespace {

void print_status(Daemon& daemon, Options const& options, Paint const& paint, bool verbose) {
    std::string const json = daemon.get("/v1/status");
    if (options.json) {  // megabytes, where there are thousands of resources: as it came
        std::fwrite(json.data(), 1, json.size(), stdout);
        std::fputc('\n', stdout);
        return;
    }
    auto const status = parse_status(json);
    if (!status) throw Stop{exit_failed, status.error() + ". Check that clusterctl and clusterd have the same version"};
    if (paint.terminal && !verbose) std::fputs(overview_text(*status, paint, wall_now_ms()).c_str(), stdout);
    else std::fputs((status_text(*status, paint, wall_now_ms(), 0, {}, verbose) + protection_text(*status, paint) + (verbose ? freezing_text(*status, paint) : "")).c_str(), stdout);
}

// The terminal's other screen, keys unbuffered, cursor hidden; put back however it ends.
class Screen {
public:
    Screen() {
        tcgetattr(STDIN_FILENO, &before_);
        termios raw = before_;
        raw.c_lflag &= ~static_cast<tcflag_t>(ICANON | ECHO);
        for (int const key : {VSUSP, VQUIT}) raw.c_cc[key] = _POSIX_VDISABLE;  // they would leave the shell with this screen
        tcsetattr(STDIN_FILENO, TCSANOW, &raw);
        std::fputs("\x1b[?1049h\x1b[?25l\x1b[?7l", stdout);  // ?7: a line too long for the window is cut, and doesn't push others out of it
    }
    ~Screen() {
        std::fputs("\x1b[?7h\x1b[?25h\x1b[?1049l", stdout);
        std::fflush(stdout);
        tcsetattr(STDIN_FILENO, TCSANOW, &before_);
    }
    Screen(Screen const&) = delete;
    Screen& operator=(Screen const&) = delete;

    // Overwrites in place: clearing first would flicker.
    static void draw(std::string const& text, int width) {
        std::string const out = redrawn(text, width);
        std::fwrite(out.data(), 1, out.size(), stdout);
        std::fflush(stdout);
    }
    struct Pressed {
        bool any = false, ended = false;  // ended: nobody types any more
        Watch::Key key = Watch::Key::character;
        char character = 0;
    };
    // The next key, or none within so long. `also`: something else that is waited for; -1: nothing.
    static Pressed key_within(int ms, int also) {
        pollfd in[] = {{STDIN_FILENO, POLLIN, 0}, {also, POLLIN, 0}};
        if (poll(in, also < 0 ? 1 : 2, ms) <= 0 || in[0].revents == 0) return {};
        char keys[8] = {};
        ssize_t const n = read(STDIN_FILENO, keys, sizeof keys);
        if (n <= 0) return {true, true};
        if (keys[0] == ' ') return {true, false, Watch::Key::page_down};
        if (keys[0] != '\x1b') return {true, false, Watch::Key::character, keys[0]};
        if (n >= 3 && keys[1] == '[' && (keys[2] == 'A' || keys[2] == 'B')) return {true, false, keys[2] == 'A' ? Watch::Key::up : Watch::Key::down};
        if (n >= 3 && keys[1] == '[' && (keys[2] == '5' || keys[2] == '6')) return {true, false, keys[2] == '5' ? Watch::Key::page_up : Watch::Key::page_down};
        return {true, false, Watch::Key::escape};
    }

private:
    termios before_{};
};

// This very clusterctl, run for a command that a key gave; what it says is shown below the status.
class Ordered {
public:
    ~Ordered() { end(SIGTERM); }
    Ordered() = default;
    Ordered(Ordered const&) = delete;
    Ordered& operator=(Ordered const&) = delete;

    void begin(Options const& options, std::vector<std::string> arguments) {
        end(SIGTERM);
        said_ = "...";
        if (!options.files.certificate.empty()) arguments.insert(arguments.begin(), {"--certificate", options.files.certificate});
        if (!options.files.authority.empty()) arguments.insert(arguments.begin(), {"--ca", options.files.authority});
        arguments.insert(arguments.begin(), {"clusterctl", "--socket", options.socket});
        if (!options.reason.empty()) arguments.insert(arguments.end(), {"--reason", options.reason});
        int out[2];
        if (pipe2(out, O_CLOEXEC) != 0) return;
        UniqueFd reader(out[0]);
        UniqueFd const writer(out[1]);
        auto child = os::ChildProcess::start({.argv = std::move(arguments), .program = "/proc/self/exe", .descriptors = {{0, os::null_device}, {1, writer.get()}, {2, writer.get()}}});
        if (!child) {
            said_ = "cannot run clusterctl: " + child.error();
            return;
        }
        child_ = std::move(*child);
        out_ = std::move(reader);
    }
    int fd() const { return out_.get(); }
    // What it has said since, its last line; once it has ended, that stays.
    std::string const& said() {
        pollfd in{out_.get(), POLLIN, 0};
        char buffer[4096];
        while (out_ && poll(&in, 1, 0) > 0) {
            ssize_t const n = read(out_.get(), buffer, sizeof buffer);
            if (n <= 0) {
                end(0);
                break;
            }
            text_.append(buffer, static_cast<std::size_t>(n));
            std::size_t const last = text_.find_last_not_of('\n');
            if (last == std::string::npos) continue;
            std::size_t const begin = text_.rfind('\n', last);
            said_ = text_.substr(begin == std::string::npos ? 0 : begin + 1, last - (begin == std::string::npos ? std::string::npos : begin));
            if (text_.size() > 65536) text_.erase(0, text_.size() - 4096);
        }
        return said_;
    }

private:
    void end(int signal) {
        if (!out_) return;
        if (signal != 0) child_.kill(signal);
        out_.reset();
        child_.reap();
        text_.clear();
    }
    os::ChildProcess child_;
    UniqueFd out_;
    std::string text_, said_;
};

// False: the key is not one that scrolls.
bool scroll(Viewport& viewport, Watch::Key key) {
    if (key != Watch::Key::page_up && key != Watch::Key::page_down) return false;
    viewport.page(key == Watch::Key::page_up ? -1 : 1);
    return true;
}

// Until a key is pressed that doesn't scroll.
void show_why(Screen& screen, Daemon& daemon, std::string const& name) {
    Paint const paint = stdout_paint();
    std::string text;
    try {
        auto status = parse_status(daemon.get("/v1/status"));
        auto failovers = parse_failovers(daemon.get("/v1/failovers"));
        if (!status || !failovers) throw Stop{exit_failed, !status ? status.error() : failovers.error()};
        auto const found = find_why({std::move(*status), fetch_events(daemon, "", most_events, 0), std::move(*failovers)}, name, wall_now_ms());
        text = found ? why_text(*found, paint, wall_now_ms()) : name + " no longer exists\n";
    } catch (Stop const& stop) {
        text = wrapped(stop.message, paint.width, 2) + "\n";
    }
    for (Viewport viewport; !interrupted;) {
        screen.draw(paint(Tone::faint, "q: back to the status") + "\n" + viewport.show(text, paint.height - 1), paint.width);
        Screen::Pressed const pressed = Screen::key_within(1000, -1);
        if (pressed.any && !scroll(viewport, pressed.key)) return;
    }
}

int watch_on_terminal(Daemon& daemon, Options const& options, bool verbose) {
    Screen screen;
    Watch watch;
    Viewport viewport;
    Ordered ordered;
    while (!interrupted) {
        Paint const paint = stdout_paint();  // each time: the window may have changed
        std::string text;
        try {
            auto const status = parse_status(daemon.get("/v1/status"));
            if (!status) throw Stop{exit_failed, status.error()};
            watch.show(*status);
            text = status_text(*status, paint, wall_now_ms(), paint.height - 2, watch.chosen(), verbose);
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) break;
            text = wrapped(stop.message, paint.width, 2) + "\n";
        }
        std::string const head = paint(Tone::faint, local_date_time(wall_now_ms()).substr(11, 8)) + "  " + paint(Tone::strong, clipped(watch.bar(), paint.width - 11, paint.utf8));
        screen.draw(head + "\n" + paint(Tone::warn, clipped(ordered.said(), paint.width - 1, paint.utf8)) + "\n" + viewport.show(text, paint.height - 2), paint.width);
        Screen::Pressed const pressed = Screen::key_within(1000, ordered.fd());
        if (!pressed.any) continue;
        if (pressed.ended) break;
        Watch::Order const order = watch.on_key(pressed.key, pressed.character);
        if (!scroll(viewport, pressed.key)) viewport.follow_mark();
        if (order.what == Watch::Order::What::quit) break;
        if (order.what == Watch::Order::What::run) ordered.begin(options, order.arguments);
        if (order.what == Watch::Order::What::why) show_why(screen, daemon, order.arguments.front());
    }
    return exit_done;
}

int watch_in_pipe(Daemon& daemon, Options const& options, bool verbose) {
    Paint const paint = stdout_paint();
    while (!interrupted) {
        try {
            print_status(daemon, options, paint, verbose);
        } catch (Stop const& stop) {
            if (stop.code == exit_interrupted) break;
            if (!outlives_a_restart(stop)) throw;
            continue;
        }
        outlives_a_restart({exit_done, {}});
        if (!options.json) std::fputc('\n', stdout);
        if (std::fflush(stdout) != 0 || std::ferror(stdout) != 0) return exit_failed;
        poll(nullptr, 0, 1000);
    }
    return exit_done;
}

int status(Options const& options, bool watch, bool verbose) {
    Daemon daemon(options.socket);
    if (!watch) {
        print_status(daemon, options, stdout_paint(), verbose);
        return exit_done;
    }
    catch_interrupts();
    bool const terminal = isatty(STDOUT_FILENO) == 1 && isatty(STDIN_FILENO) == 1 && !options.json;
    return terminal ? watch_on_terminal(daemon, options, verbose) : watch_in_pipe(daemon, options, verbose);
}

}  // namespace

void add_status(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const verb = app.add_subcommand("status", "Show each problem with its next step, and for each group its state, whether it would fail over, and what it would lose");
    auto const watch = std::make_shared<bool>(false);
    auto const name = std::make_shared<std::string>();
    auto const only = verb.add_option("GROUP|RESOURCE|NODE", *name, "Show only this group, resource or node");
    verb.add_flag("--watch", *watch, "Refresh every second until you press q or Ctrl-C. Keyboard shortcuts run the commands move, online, offline, pause, reset and why").excludes(only);
    auto const verbose = std::make_shared<bool>(false);
    verb.add_flag("-v,--verbose", *verbose, "Show every resource, link and finding, as in a pipe. Also show the leader, the decision's number and what the third vote promises").excludes(only);
    verb.callback([&options, &chosen, watch, verbose, name] {
        chosen = [&options, watch, verbose, name] { return name->empty() ? status(options, *watch, *verbose) : print_status_of_one(options, *name); };
    });
}

}  // namespace clusterd::tool
