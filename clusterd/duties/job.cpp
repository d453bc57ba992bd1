#include "clusterd/duties/job.hpp"

#include "clusterd/platform/loop/io_thread.hpp"
#include "clusterd/platform/os/child_process.hpp"
#include "clusterd/wire/job_lines.hpp"

#include <sys/socket.h>
#include <array>
#include <cerrno>
#include <cstring>
#include <utility>

namespace clusterd {
namespace {

// Starting a program reads the disk, and a killed process may hang in the kernel, so the loop waits for neither.
struct JobChildren {
    Loop& loop;
    std::string program;
    std::unique_ptr<IoThread> starter = {};  // A job gets SIGKILL when this thread exits.
    std::list<os::ChildProcess> killed = {};
    Loop::HandlePtr next_reaping = {};

    void kill(os::ChildProcess child) {
        if (!child) return;
        child.kill();
        killed.push_back(std::move(child));
        reap_after(std::chrono::milliseconds(20));
    }

    void reap_after(Duration delay) {
        next_reaping = loop.at(loop.now().mono + delay, [this] {
            killed.remove_if([](os::ChildProcess const& child) { return child.wait_for(Duration{0}); });
            if (!killed.empty()) reap_after(std::chrono::seconds(1));
        });
    }
};

class JobLink : public std::enable_shared_from_this<JobLink> {
public:
    JobLink(JobChildren& processes, std::string name, Job::Callbacks callbacks)
        : processes_(processes), name_(std::move(name)), callbacks_(std::move(callbacks)) {}

    void start() {
        std::array<int, 2> ends{};
        if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()) != 0)
            return end_after(Duration{0}, std::string("could not be started: ") + std::strerror(errno));
        socket_ = UniqueFd(ends[0]);
        if (!processes_.starter) processes_.starter = std::make_unique<IoThread>("jobs", processes_.loop);
        os::ChildOptions options{.argv = {processes_.program, "job", name_},
                                 .descriptors = {{0, os::null_device}, {1, os::null_device}, {job_descriptor, ends[1]}},
                                 .own_process_group = true};
        if (shared_ >= 0) options.descriptors[job_shared_descriptor] = shared_;
        processes_.starter->run([link = weak_from_this(), all = &processes_, back = processes_.starter->back(),
                                 options = std::move(options), theirs = std::make_shared<UniqueFd>(ends[1])] {
            as_any_thread();
            back->post([link, all, child = std::make_shared<Result<os::ChildProcess>>(os::ChildProcess::start(options))] {
                if (auto const self = link.lock(); self && !self->closed_) return self->started(*child);
                if (*child) all->kill(std::move(**child));
            });
        });
    }

    void send(std::string_view line) {
        if (closed_) return;
        if (unsent_.size() + line.size() > longest_job_line) return end_after(Duration{0}, "does not read its input");
        unsent_.append(line).push_back('\n');
        if (child_) flush();
    }

    void end_after(Duration delay, std::string why) {
        deadline_ = processes_.loop.at(processes_.loop.now().mono + delay, [this, why = std::move(why)] { end(why); });
    }

    void close_after_first_line() { one_line_ = true; }
    void share(int descriptor) { shared_ = descriptor; }

    void close() {
        closed_ = true;
        readable_.reset();
        writable_.reset();
        deadline_.reset();
        socket_ = UniqueFd();
        processes_.kill(std::exchange(child_, {}));
    }

private:
    void started(Result<os::ChildProcess>& child) {
        if (!child) return end("could not be started: " + processes_.program + ": " + child.error());
        child_ = std::move(*child);
        readable_ = processes_.loop.on_readable(socket_.get(), [this] { read(); });
        flush();
    }

    void flush() {
        ssize_t const sent = ::send(socket_.get(), unsent_.data(), unsent_.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
        if (sent >= 0)
            unsent_.erase(0, static_cast<std::size_t>(sent));
        else if (errno != EAGAIN && errno != EINTR)
            unsent_.clear();  // The job has gone, which read() reports after its last lines.
        if (unsent_.empty())
            writable_.reset();
        else if (!writable_)
            writable_ = processes_.loop.on_writable(socket_.get(), [this] { flush(); });
    }

    void read() {
        auto const keep = shared_from_this();
        std::array<char, 32768> piece{};
        ssize_t const count = ::recv(socket_.get(), piece.data(), piece.size(), MSG_DONTWAIT);
        if (count < 0 && (errno == EAGAIN || errno == EINTR)) return;
        if (count <= 0) return end("has exited");
        if (!received_.add({piece.data(), static_cast<std::size_t>(count)})) return end("sent a line that is too long");
        while (!closed_) {
            auto const line = received_.next();
            if (!line) break;
            if (one_line_) close();
            callbacks_.line(*line);
        }
    }

    void end(std::string const& why) {
        auto const keep = shared_from_this();
        std::string const message = "'cluster-agent job " + name_ + "' " + why;
        close();
        callbacks_.ended(message);
    }

    JobChildren& processes_;
    std::string name_;
    Job::Callbacks callbacks_;
    bool closed_ = false;
    bool one_line_ = false;
    int shared_ = -1;
    os::ChildProcess child_;
    UniqueFd socket_;
    std::string unsent_;
    JobLines received_;
    Loop::HandlePtr readable_, writable_, deadline_;
};

// The link outlives its owner until a callback that destroyed the owner has returned.
class JobOwner : public Job {
public:
    explicit JobOwner(std::shared_ptr<JobLink> link) : link_(std::move(link)) { link_->start(); }
    ~JobOwner() override { link_->close(); }
    void send(std::string_view line) override { link_->send(line); }

private:
    std::shared_ptr<JobLink> link_;
};

class JobProcesses final : public Jobs {
public:
    JobProcesses(Loop& loop, std::string program) : processes_{loop, std::move(program)} {}
    ~JobProcesses() override {
        for (os::ChildProcess& child : processes_.killed)
            if (!child.wait_for(std::chrono::milliseconds(50))) child.detach();
    }

    std::unique_ptr<Job> start(std::string const& name, Job::Callbacks callbacks) override {
        return std::make_unique<JobOwner>(std::make_shared<JobLink>(processes_, name, std::move(callbacks)));
    }

    std::unique_ptr<Job> run_sharing(int shared, std::string const& name, std::string_view line, Duration patience,
                                     std::function<void(Result<std::string>)> done) override {
        Job::Callbacks callbacks;
        callbacks.line = [done](std::string const& answer) { done(answer); };
        callbacks.ended = [done = std::move(done)](std::string const& why) { done(Error{why}); };
        auto link = std::make_shared<JobLink>(processes_, name, std::move(callbacks));
        link->close_after_first_line();
        link->share(shared);
        link->end_after(patience, "did not answer within " + std::to_string(to_ms(patience) / 1000) + " s");
        link->send(line);
        return std::make_unique<JobOwner>(std::move(link));
    }

private:
    JobChildren processes_;
};

}  // namespace

std::unique_ptr<Jobs> make_job_processes(Loop& loop, std::string program) {
    return std::make_unique<JobProcesses>(loop, std::move(program));
}

void JobSet::run(std::string const& name, std::string_view line, Duration patience, std::function<void(Result<std::string>)> done) {
    auto const job = running_.emplace(running_.end());
    *job = jobs_.run(name, line, patience, [this, job, done = std::move(done)](Result<std::string> const& answer) {
        done(answer);
        running_.erase(job);
    });
}

}  // namespace clusterd
