#include "clusterd/programs/worker/votes/vote_memory_file.hpp"

#include "clusterd/platform/os/files.hpp"
#include "clusterd/wire/vote_memory.hpp"

namespace clusterd {
namespace {

constexpr char const* vote_memory_name = "/third-vote";
constexpr Duration vote_memory_delay = std::chrono::milliseconds(300);  // A takeover's own fsyncs go first.
constexpr Duration vote_memory_retry = std::chrono::seconds(5);

}  // namespace

VoteMemory load_vote_memory(std::string const& state_dir) {
    auto const bytes = os::read_file(state_dir + vote_memory_name, vote_memory_bytes);
    return bytes ? decode_vote_memory(*bytes) : VoteMemory{};
}

VoteMemoryFile::VoteMemoryFile(Loop& loop, std::string const& state_dir, VoteMemory const& loaded)
    : loop_(loop), path_(state_dir + vote_memory_name), wanted_(loaded), saved_(loaded) {}

void VoteMemoryFile::update(VoteMemory const& memory) {
    bool const may_exit_now = memory.withdrawn_wall_ms > wanted_.withdrawn_wall_ms;
    wanted_ = memory;
    if (thread_ || wanted_ == saved_) return;
    if (may_exit_now) return save();
    if (!delay_) delay_ = loop_.at(loop_.now().mono + vote_memory_delay, [this] { save(); });
}

void VoteMemoryFile::save() {
    delay_.reset();
    thread_ = std::make_unique<IoThread>("vote-memory", loop_);
    thread_->run([this, back = thread_->back(), path = path_, memory = wanted_] {
        bool const written = static_cast<bool>(os::replace_file(path, encode_vote_memory(memory)));
        back->post([this, written, memory] {
            thread_.reset();
            if (written) {
                saved_ = memory;
            } else {
                delay_ = loop_.at(loop_.now().mono + vote_memory_retry, [this] { save(); });
            }
        });
    });
}

}  // namespace clusterd
