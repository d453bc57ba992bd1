// What the witness's tests talk to: real web servers on loopback, and somebody between them and the node who does harm.
#pragma once

#include "tests/unit/quorum/support.hpp"
#include "tests/unit/reserved_port.hpp"

#include <arpa/inet.h>
#include <csignal>
#include <fcntl.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <thread>
#include <unistd.h>
#include <vector>

namespace clusterd::test {

inline sockaddr_in loopback(int port) {
    sockaddr_in at{};
    at.sin_family = AF_INET;
    at.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    at.sin_port = htons(static_cast<std::uint16_t>(port));
    return at;
}
inline int listening(int& port) {
    int const fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in at = loopback(0);
    socklen_t size = sizeof at;
    if (::bind(fd, reinterpret_cast<sockaddr*>(&at), size) != 0 || ::listen(fd, 64) != 0 || ::getsockname(fd, reinterpret_cast<sockaddr*>(&at), &size) != 0)
        throw std::runtime_error("no port");
    port = ntohs(at.sin_port);
    return fd;
}
inline int free_port() { return reserved_port(); }
inline int connected(int port) {
    int const fd = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    sockaddr_in const at = loopback(port);
    if (::connect(fd, reinterpret_cast<sockaddr const*>(&at), sizeof at) == 0) return fd;
    ::close(fd);
    return -1;
}

// A program that serves the directory `root`/web by WebDAV until this is gone.
class WebServer {
public:
    using Configure = std::function<std::string(std::string const& dir, int port)>;
    WebServer(std::vector<std::string> command, Configure const& configure) {
        std::filesystem::create_directories(dir_ / "web/cluster");
        std::filesystem::create_directories(dir_ / "run");
        for (auto const* const d : {"", "web", "web/cluster", "run"}) ::chmod((dir_ / d).c_str(), 0777);  // apache2 doesn't run as root
        for (int n = 0; n < 5; ++n) {  // somebody else may take the port in between
            port_ = free_port();
            std::ofstream(dir_ / "conf") << configure(dir_.path(), port_);
            start(command);
            for (int waited = 0; waited < 3000 && ::waitpid(pid_, nullptr, WNOHANG) == 0; ++waited) {
                if (int const fd = connected(port_); fd >= 0) {
                    ::close(fd);
                    return;
                }
                std::this_thread::sleep_for(std::chrono::milliseconds(10));
            }
        }
        throw std::runtime_error(command[0] + " doesn't start: is it installed (packaging/install-deps)? " + read_bytes(dir_ / "log", 0, 2000));
    }
    WebServer(WebServer const&) = delete;
    WebServer& operator=(WebServer const&) = delete;
    ~WebServer() { stop(); }
    void stop() {
        if (pid_ <= 0) return;
        ::kill(pid_, SIGTERM);
        ::waitpid(pid_, nullptr, 0);
        pid_ = 0;
    }
    int port() const { return port_; }
    std::string url() const { return "http://127.0.0.1:" + std::to_string(port_) + "/cluster"; }
    std::string file(std::string const& name) const { return dir_ / ("web/cluster/" + name); }
    std::string path(std::string const& name) const { return dir_ / name; }

private:
    void start(std::vector<std::string> command) {
        command.push_back(dir_ / "conf");
        std::vector<char*> argv;
        for (auto& c : command) argv.push_back(c.data());
        argv.push_back(nullptr);
        std::string const log = dir_ / "log";
        pid_ = ::fork();
        if (pid_ != 0) return;
        ::prctl(PR_SET_PDEATHSIG, SIGTERM);
        int const out = ::open(log.c_str(), O_WRONLY | O_CREAT | O_APPEND, 0600);
        ::dup2(out, 1);
        ::dup2(out, 2);
        ::execv(argv[0], argv.data());
        ::_exit(127);
    }
    TempDir dir_;
    int port_ = 0;
    pid_t pid_ = 0;
};

inline std::string lighttpd_conf(std::string const& dir, int port, std::string const& more = "") {
    return "server.document-root = \"" + dir + "/web\"\nserver.bind = \"127.0.0.1\"\nserver.port = " + std::to_string(port) +
           "\nserver.modules = (\"mod_auth\", \"mod_authn_file\", \"mod_webdav\")\nserver.upload-dirs = (\"" + dir +
           "/run\")\nmimetype.assign = (\"\" => \"application/octet-stream\")\nwebdav.activate = \"enable\"\n" + more;
}
inline std::vector<std::string> lighttpd() { return {"/usr/sbin/lighttpd", "-D", "-f"}; }

inline std::string nginx_conf(std::string const& dir, int port) {
    return "daemon off;\npid " + dir + "/run/pid;\nerror_log stderr;\nevents {}\nhttp { access_log off; client_body_temp_path " + dir + "/run; server { listen 127.0.0.1:" +
           std::to_string(port) + "; root " + dir + "/web; dav_methods PUT DELETE; } }\n";
}
inline std::string apache_conf(std::string const& dir, int port, std::string const& etag) {
    std::string text = "ServerRoot " + dir + "\nServerName localhost\nListen 127.0.0.1:" + std::to_string(port) + "\nPidFile " + dir + "/run/pid\nMutex file:" + dir + "/run\nErrorLog " + dir + "/log\n";
    for (std::string const m : {"mpm_event", "authz_core", "dav", "dav_fs"}) text += "LoadModule " + m + "_module /usr/lib/apache2/modules/mod_" + m + ".so\n";
    return text + "User www-data\nGroup www-data\nDocumentRoot " + dir + "/web\nDAVLockDB " + dir + "/run/dav\n<Directory " + dir + "/web>\nDav On\nFileETag " + etag +
           "\nRequire all granted\n</Directory>\n";
}

// Between a node and a server: passes on what both say, until it is told to do otherwise.
class Between {
public:
    enum class Does {
        pass,
        hang,           // takes what is said and never answers
        lose_answers,   // the server gets each request, and the connection breaks before its answer
        say,            // answers by itself, with `words`
        hold_slot,      // keeps a write of a slot back until let_go(), though its sender is long gone
    };
    explicit Between(int server) : server_(server) {
        fd_ = listening(port_);
        accepting_ = std::thread([this] {
            while (!ended_) {
                pollfd at{fd_, POLLIN, 0};
                if (::poll(&at, 1, 20) <= 0) continue;
                int const client = ::accept4(fd_, nullptr, nullptr, SOCK_CLOEXEC);
                if (client >= 0) talks_.emplace_back([this, client] { talk(client); });
            }
        });
    }
    ~Between() {
        ended_ = true;
        accepting_.join();
        for (auto& t : talks_) t.join();
        ::close(fd_);
    }
    std::string url() const { return "http://127.0.0.1:" + std::to_string(port_) + "/cluster"; }
    std::atomic<Does> does{Does::pass};
    std::atomic<char const*> words{""};  // set before `does`
    std::atomic<int> held{0};      // writes kept back
    void let_go() { go_ = true; }
    // The server's first line for the write that was kept back.
    std::string late_answer() {
        for (int n = 0; n < 3000; ++n) {
            {
                std::lock_guard const lock(mutex_);
                if (!late_.empty()) return late_;
            }
            std::this_thread::sleep_for(std::chrono::milliseconds(10));
        }
        return "none";
    }

private:
    static bool pass(int from, int to) {
        char buffer[16384];
        ssize_t const n = ::recv(from, buffer, sizeof buffer, 0);
        return n > 0 && ::send(to, buffer, static_cast<std::size_t>(n), MSG_NOSIGNAL) == n;
    }
    void talk(int client) {
        int const server = connected(server_);
        std::string kept;
        bool keeps = false;
        while (!ended_) {
            pollfd both[] = {{keeps && go_ ? -1 : client, POLLIN, 0}, {server, POLLIN, 0}};
            int const ready = ::poll(both, 2, 20);
            if (keeps && go_ && !kept.empty()) {
                ::send(server, kept.data(), kept.size(), MSG_NOSIGNAL);
                kept.clear();
                continue;
            }
            if (ready <= 0) continue;
            Does const now = does;
            if (both[0].revents) {
                char first[16384];
                ssize_t const n = ::recv(client, first, sizeof first, MSG_PEEK);
                if (n <= 0 && !keeps) break;
                std::string const said(first, static_cast<std::size_t>(std::max<ssize_t>(n, 0)));
                if (!keeps && now == Does::hold_slot && said.starts_with("PUT /cluster/slot-")) {
                    keeps = true;
                    ++held;
                }
                if (keeps || now == Does::hang || now == Does::say) {
                    ::recv(client, first, said.size(), 0);  // no more than was looked at: a body may have come since
                    if (keeps) kept += said;
                    if (keeps && n <= 0) std::this_thread::sleep_for(std::chrono::milliseconds(5));  // its sender is gone
                    if (now != Does::say || keeps) continue;
                    std::string_view const reply = words.load();
                    ::send(client, reply.data(), reply.size(), MSG_NOSIGNAL);
                    break;
                }
                if (!pass(client, server)) break;
            }
            if (both[1].revents) {
                if (keeps) {
                    char answer[200];
                    ssize_t const n = ::recv(server, answer, sizeof answer, 0);
                    std::lock_guard const lock(mutex_);
                    late_ = n > 0 ? std::string(answer, static_cast<std::size_t>(n)).substr(0, 12) : "closed";
                    break;
                }
                if (now == Does::lose_answers || !pass(server, client)) break;
            }
        }
        ::close(client);
        if (server >= 0) ::close(server);
    }

    int const server_;
    int fd_ = -1, port_ = 0;
    std::atomic<bool> ended_{false}, go_{false};
    std::mutex mutex_;
    std::string late_;
    std::thread accepting_;
    std::vector<std::thread> talks_;  // the accepting thread's, until that has ended
};

}  // namespace clusterd::test
