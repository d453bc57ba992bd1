#include "clusterd/wire/vote_memory.hpp"

#include "clusterd/wire/bytes.hpp"

namespace clusterd {
namespace {

constexpr std::string_view vote_memory_magic = "clusvot1";

}  // namespace

std::string encode_vote_memory(VoteMemory const& memory) {
    wire::Writer out;
    out.raw(vote_memory_magic);
    out.u64(memory.disk);
    for (VoteMemory::Progress const& progress : {memory.own, memory.peer}) {
        out.u64(progress.alone_term);
        out.decision_id(progress.newest);
    }
    out.i64(memory.withdrawn_wall_ms);
    return out.take();
}

VoteMemory decode_vote_memory(std::string_view bytes) {
    if (bytes.size() != vote_memory_bytes || !bytes.starts_with(vote_memory_magic)) return {};
    wire::Reader in(bytes.substr(vote_memory_magic.size()));
    VoteMemory memory;
    memory.disk = in.u64();
    for (VoteMemory::Progress* const progress : {&memory.own, &memory.peer}) {
        progress->alone_term = in.u64();
        progress->newest = in.decision_id();
    }
    memory.withdrawn_wall_ms = in.i64();
    return in.finish("the memory of the third vote") ? memory : VoteMemory{};
}

}  // namespace clusterd
