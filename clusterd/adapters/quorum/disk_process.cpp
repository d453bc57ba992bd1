#include "clusterd/adapters/quorum/disk_process.hpp"

#include "clusterd/adapters/quorum/reused_buffers.hpp"
#include "clusterd/core/model/catalogue.hpp"
#include "clusterd/platform/os/child_process.hpp"

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstring>
#include <fcntl.h>
#include <map>
#include <sys/file.h>
#include <sys/socket.h>
#include <thread>
#include <unistd.h>

namespace clusterd {

namespace {

// Both ends are of one build, so what is said is as it lies in memory. An upgrade replaces the program below a worker that still runs: then they part.
constexpr std::uint64_t language = 0x31304b5349444843;  // "CHDISK01": another one for each change of what is said
enum class What : std::uint32_t { open, lock, read, write, close };
struct Ask {  // followed by `size` bytes: open, lock: the path; write: what is written
    std::uint64_t speaks = language;
    What what{};
    DiskAccess access{};
    std::uint64_t offset = 0, size = 0;  // read: so much is wanted
};
struct Answer {  // followed by `size` bytes: why not; or open: a warning; read: what was read
    bool done = false, block_device = false, direct = false;
    std::uint64_t bytes = 0;
    std::int64_t command_time_ns = 0;
    std::uint64_t size = 0;
};
constexpr int socket_there = 3, lock_there = 4;
constexpr std::uint64_t most_bytes = 1u << 30;  // more is no request of ours
constexpr auto lock_patience = std::chrono::milliseconds(250);  // an earlier worker's process ends soon after it

bool send_all(int socket, void const* data, std::size_t size) {
    for (auto const* at = static_cast<char const*>(data); size > 0;) {
        ssize_t const n = ::send(socket, at, size, MSG_NOSIGNAL);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        at += n;
        size -= static_cast<std::size_t>(n);
    }
    return true;
}
bool receive_all(int socket, void* data, std::size_t size) {
    for (auto* at = static_cast<char*>(data); size > 0;) {
        ssize_t const n = ::recv(socket, at, size, 0);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        at += n;
        size -= static_cast<std::size_t>(n);
    }
    return true;
}
bool receive_text(int socket, std::string& text, std::uint64_t size) {
    if (size > most_bytes) return false;
    text.resize(size);
    return receive_all(socket, text.data(), size);
}

class Process {
public:
    Process(os::ChildProcess child, UniqueFd socket) : child_(std::move(child)), socket_(std::move(socket)) {}
    // Waits for the request under way, if there is one: the thread that asks has nothing else to do.
    ~Process() {
        socket_.reset();
        child_.reap();
    }
    Process(Process const&) = delete;
    Process& operator=(Process const&) = delete;

    // `in`: what is sent with it; `out`: what comes back where it was done, as long as asked for.
    Result<Answer> ask(Ask const& ask, std::string_view in, char* out, std::string* text = nullptr) {
        Answer answer;
        if (ended_ || !send_all(socket_.get(), &ask, sizeof ask) || !send_all(socket_.get(), in.data(), in.size()) || !receive_all(socket_.get(), &answer, sizeof answer)) return gone();
        if (answer.done && out) {
            if (answer.size != ask.size || !receive_all(socket_.get(), out, ask.size)) return gone();
            return answer;
        }
        std::string said;
        if (!receive_text(socket_.get(), said, answer.size)) return gone();
        if (!answer.done) return Error{said};
        if (text) *text = std::move(said);
        return answer;
    }
    bool ended() const { return ended_; }

private:
    Error gone() {
        ended_ = true;
        return error_of(reasons::disk_helper_exited(child_.pid()));
    }
    os::ChildProcess child_;
    UniqueFd socket_;
    bool ended_ = false;
};

class RemoteDisk : public DiskFile {
public:
    RemoteDisk(std::shared_ptr<Process> process, Facts facts) : process_(std::move(process)) { facts_ = std::move(facts); }
    ~RemoteDisk() override { (void)process_->ask({.what = What::close}, {}, nullptr); }
    Result<Done> lock(std::string const& name) override { return done(process_->ask({.what = What::lock, .size = name.size()}, name, nullptr)); }
    Result<Done> read(std::uint64_t offset, BlockBuffer& into) override { return done(process_->ask({.what = What::read, .offset = offset, .size = into.size()}, {}, into.data())); }
    Result<Done> write(std::uint64_t offset, BlockBuffer const& from) override { return done(process_->ask({.what = What::write, .offset = offset, .size = from.size()}, from.view(), nullptr)); }

private:
    static Result<Done> done(Result<Answer> const& answer) { return answer ? Result<Done>(Done{}) : answer.failure(); }
    std::shared_ptr<Process> process_;
};

// The signals stay blocked: it ends when nobody asks any more, not when somebody presses Ctrl-C.
Result<std::shared_ptr<Process>> start(std::string const& program, int lock) {
    auto const failed = [&program](std::string const& why) { return error_of(reasons::disk_helper_not_started(program, why)); };
    int ends[2];
    if (::socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) return failed(std::strerror(errno));
    UniqueFd ours(ends[0]);
    UniqueFd const theirs(ends[1]);
    os::ChildOptions options{.argv = {"clusterd-disk", std::to_string(socket_there)}, .program = program, .inherit_signals = true};
    options.descriptors[socket_there] = theirs.get();
    if (lock >= 0) options.descriptors[lock_there] = lock;
    auto child = os::ChildProcess::start(options);
    if (!child) return failed(child.error());
    return std::make_shared<Process>(std::move(*child), std::move(ours));
}

Answer opened(Ask const& ask, std::string const& path, std::unique_ptr<DiskFile>& file, std::string& text) {
    file.reset();
    auto made = open_disk(path, ask.access);
    if (!made) {
        text = made.error();
        return {};
    }
    file = std::move(*made);
    auto const& facts = file->facts();
    text = facts.warning;
    return {true, facts.block_device, facts.direct, facts.bytes, facts.command_time.count(), 0};
}

// Kept for as long as this process lives.
Result<Done> take_lock(std::string const& name, std::map<std::string, int>& locks) {
    if (locks.contains(name)) return Done{};
    int const fd = ::open(name.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return Error{"the lock file " + name + " can't be opened: " + std::strerror(errno)};
    for (auto const until = std::chrono::steady_clock::now() + lock_patience; ::flock(fd, LOCK_EX | LOCK_NB) != 0; std::this_thread::sleep_for(std::chrono::milliseconds(5))) {
        if (std::chrono::steady_clock::now() < until) continue;
        ::close(fd);
        return Error{"an earlier clusterd-disk process on this node is still waiting for the disk (" + name + " is locked). The earlier process exits when the disk request completes or fails"};
    }
    locks[name] = fd;
    return Done{};
}

}  // namespace

DiskOpener in_own_process(std::string program, std::function<int()> lock) {
    auto const running = std::make_shared<std::shared_ptr<Process>>();
    return [running, program = std::move(program), lock = std::move(lock)](std::string const& path, DiskAccess access) -> Result<std::unique_ptr<DiskFile>> {
        if (!*running || (*running)->ended()) {
            running->reset();
            auto started = start(program, lock());
            if (!started) return started.failure();
            *running = std::move(*started);
        }
        DiskFile::Facts facts;
        auto const answer = (*running)->ask({.what = What::open, .access = access, .size = path.size()}, path, nullptr, &facts.warning);
        if (!answer) return answer.failure();
        facts.bytes = answer->bytes;
        facts.block_device = answer->block_device;
        facts.direct = answer->direct;
        facts.command_time = Duration{answer->command_time_ns};
        return std::unique_ptr<DiskFile>(new RemoteDisk(*running, std::move(facts)));
    };
}

int serve_disk(int socket) {
    std::unique_ptr<DiskFile> file;
    std::map<std::string, int> locks;
    for (Ask ask; receive_all(socket, &ask, sizeof ask);) {
        std::string text;
        Answer answer;
        if (ask.speaks != language || ask.size > most_bytes) return 1;
        if (ask.what != What::read && ask.what != What::close && !receive_text(socket, text, ask.size)) return 0;
        BlockBuffer& block = ReusedBuffers::for_reading(ask.what == What::read ? static_cast<std::size_t>(ask.size) : 0);
        if (ask.what == What::open) {
            std::string const path = std::move(text);
            answer = opened(ask, path, file, text);
        } else if (ask.what == What::lock) {
            auto const taken = take_lock(text, locks);
            answer.done = bool(taken);
            text = taken ? "" : taken.error();
        } else if (ask.what == What::close) {
            file.reset();
            answer.done = true;
            text.clear();
        } else if (!file) {
            text = "no disk is open";
        } else {
            auto const done = ask.what == What::read ? file->read(ask.offset, block) : file->write(ask.offset, ReusedBuffers::for_writing(text));
            answer.done = bool(done);
            text = done ? "" : done.error();
        }
        bool const with_block = answer.done && ask.what == What::read;
        answer.size = with_block ? block.size() : text.size();
        if (!send_all(socket, &answer, sizeof answer) || !send_all(socket, with_block ? block.data() : text.data(), answer.size)) return 0;
    }
    return 0;
}

}  // namespace clusterd
