#include "clusterd/programs/console/cluster/call_encoding.hpp"

#include "clusterd/wire/bytes.hpp"

namespace clusterd::console {

std::string encode_call(SignedCall const& message) {
    wire::Writer out;
    out.string(message.credential);
    out.enumeration(message.call.kind);
    out.string(message.call.target);
    out.string(message.call.body);
    out.string(message.call.reason);
    out.u64(message.call.revision);
    out.u64(message.call.confirm_ms);
    return out.take();
}

Result<SignedCall> decode_call(std::string_view bytes) {
    wire::Reader in(bytes);
    SignedCall message;
    message.credential = in.string(64);
    message.call.kind = in.enumeration(Call::Kind::logout);
    message.call.target = in.string(8192);
    message.call.body = in.string(wire::max_xml);
    message.call.reason = in.string(4096);
    message.call.revision = in.u64();
    message.call.confirm_ms = in.u64();
    if ((message.call.target + message.call.reason).find('\0') != std::string::npos) in.fail("a text contains a zero byte");
    if (auto const finished = in.finish("the call"); !finished) return finished.failure();
    return message;
}

std::string encode_answer(Answer const& answer) {
    wire::Writer out;
    out.u32(answer.status);
    out.string(answer.body);
    out.string(answer.warnings);
    return out.take();
}

Result<Answer> decode_answer(std::string_view bytes) {
    wire::Reader in(bytes);
    Answer answer;
    answer.status = in.u32();
    answer.body = in.string(largest_answer);
    answer.warnings = in.string(largest_answer);
    if (auto const finished = in.finish("the answer"); !finished) return finished.failure();
    return answer;
}

}  // namespace clusterd::console
