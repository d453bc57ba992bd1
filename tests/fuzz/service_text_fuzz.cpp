// Any bytes as a service's configuration and as its answer. No link-local address may come out as a back end.
#include "clusterd/features/protect/model/web_page.hpp"
#include "clusterd/features/standby/job/clients/answers.hpp"
#include "clusterd/features/standby/job/clients/mentions.hpp"
#include "clusterd/features/standby/job/clients/share_list.hpp"
#include "clusterd/features/standby/model/messages/usual_answers.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd;
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    Profile profile;
    profile.names = {{{"zone", "ServerName"}, "dns"}};
    profile.back_ends = {{{"server"}, "http"}, {{"forwarders"}, "dns"}};
    clients::Reading reading;
    clients::read_mentions(text, profile, reading);
    for (clients::ServedName const& each : reading.names)
        if (each.name.find_first_of(" \r\n") != std::string::npos) std::abort();
    for (clients::Mention const& each : reading.mentions)
        if (each.place.host.starts_with("fe80:") || (each.place.host.starts_with("169.254.") && parse_address(each.place.host)))
            std::abort();
    for (clients::ShareNeed const& need : clients::needs_of_shares(text))
        if (need.name.empty() || need.name.starts_with('-') ||
            (need.kind == clients::ShareNeed::Kind::directory) != need.name.starts_with('/'))
            std::abort();
    (void)clients::modules_of_samba(text);
    std::string_view const answer = text.substr(0, clients::longest_answer);
    for (Protocol const& protocol : known_protocols()) {
        (void)answer_matches(protocol.complete, answer);
        auto const graded = clients::grade_answer(protocol, {}, answer, size % 2 == 0);
        if (clients::noted_answer(clients::answer_note(graded)).grade != graded.grade) std::abort();
    }
    (void)clients::protocol_of_greeting(answer);
    std::string const path = applications::path_on_site(applications::read_web_page(text).redirect, "http://shop.test", "/a/b");
    if (!path.empty() && (!path.starts_with('/') || path.find_first_of(" \r\n") != std::string::npos)) std::abort();
    return 0;
}
