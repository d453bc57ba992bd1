// Any bytes from a client of clusterd-sentinel. The replies must not depend on how the bytes are split, and a client without the
// password must learn no address.
#include "clusterd/programs/sentinel/session.hpp"

#include <cstdlib>

namespace {

using namespace clusterd;
using namespace clusterd::sentinel;

Directory directory_with_a_primary() {
    Status status;
    status.permit = PermitSource::alone;
    status.permit_remaining_ms = 1000;
    status.nodes[0].links = {{"192.0.2.1"}};
    GroupStatus& group = status.groups.emplace_back();
    group.owner = NodeIndex::a;
    ResourceStatus& resource = group.resources.emplace_back();
    resource.name = "cache";
    resource.type = "redis";
    resource.report.state = ResourceState::online;
    CopyState& primary = status.replicated["cache"].copies[0].state;
    primary.role = CopyRole::primary;
    primary.port = 6379;
    Directory directory({});
    directory.update(status, Instant{});
    return directory;
}

std::string replies_to(std::string_view input, std::size_t piece) {
    static Directory const directory = directory_with_a_primary();
    static Password const password("secret");
    Session session(directory, password, {"192.0.2.1", 26379});
    std::string replies;
    for (std::size_t start = 0; start < input.size() && !session.has_ended(); start += piece) {
        session.receive(input.substr(start, piece), Instant{});
        replies += session.take_output();
    }
    session.announce({"+switch-master", News::About::change_of_primary, "cache", NodeIndex::a, 6379}, Instant{});
    replies += session.take_output();
    if (!session.is_authenticated() && replies.find("192.0.2.1") != std::string::npos) std::abort();
    return replies;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const input(reinterpret_cast<char const*>(data), size);
    if (auto const request = parse_request(input); request && request->length > std::min(size, largest_request)) std::abort();
    if (replies_to(input, 1024) != replies_to(input, 7)) std::abort();
    return 0;
}
