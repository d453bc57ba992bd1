// Any bytes as a server's configuration, as the output of a tool, or as a machine's survey: read, and never a crash.
#include "clusterd/features/data/job/mirrors/drbd_file.hpp"
#include "clusterd/features/data/model/messages/mirror_watch.hpp"
#include "clusterd/features/standby/job/starts/line_formats.hpp"
#include "clusterd/platform/machine/packages/package_manager.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "clusterd/platform/os/apparmor_denials.hpp"
#include "clusterd/platform/os/log_lines.hpp"
#include "clusterd/wire/adopted_server.hpp"
#include "clusterd/wire/database_step.hpp"
#include "clusterd/wire/machine_facts.hpp"
#include "config/text/sizes.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/storage/drbd_dump.hpp"
#include "resources/storage/mirror_words.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    if (clusterd::read_ganesha_settings(text).server_scope.size() > size) std::abort();
    if (clusterd::read_cups_settings(text).names.size() > size) std::abort();
    clusterd::nfsd_states_use_device(text, 8, 1);
    clusterd::mirror_obstacle(clusterd::read_mirror_state(text), "r0");
    clusterd::what_mirror_lacks(text);
    if (clusterd::section_of_dump(text, "resource r0").size() > size || clusterd::addresses_in_dump(text).size() > size)
        std::abort();
    if (auto const bytes = clusterd::parse_size(text); bytes && (*bytes <= 0 || *bytes % clusterd::mirror_file_unit != 0))
        std::abort();
    clusterd::MirrorReply used;
    clusterd::mirrors::note_used_by_drbd(text, used);
    if (auto const request = clusterd::parse_mirror_request(text); request && request->record.name.find('/') != std::string::npos)
        std::abort();
    if (auto const probe = clusterd::parse_position_probe(text); probe && probe->mirror.find('/') != std::string::npos)
        std::abort();
    static_cast<void>(clusterd::parse_mirror_memories(text));
    static_cast<void>(clusterd::parse_mirror_order(text));
    static_cast<void>(clusterd::parse_mirror_sight(text));
    if (auto const assignment = clusterd::unit_assignment(text); assignment && assignment->first.empty()) std::abort();
    if (clusterd::os::most_telling_line(text).find_first_of("\n\033") != std::string::npos) std::abort();
    if (clusterd::os::remark_on_denial(text).find_first_of("\n\033") != std::string::npos) std::abort();
    if (clusterd::os::absolute_paths_in(text).size() > size) std::abort();
    namespace machine = clusterd::machine;
    machine::references_in(machine::effective_lines("/postgresql.auto.conf", text));
    machine::included_paths(text);
    machine::document_roots(text, {"root", "DocumentRoot"});
    machine::firewall_rules(text);
    machine::family_in_os_release(text);
    for (auto const family : {clusterd::layouts::Family::debian, clusterd::layouts::Family::red_hat})
        if (machine::package_manager(family).read_simulation(0, text)->versions.size() > size) std::abort();
    machine::configured_routes(text, "default");
    if (machine::without_words(std::string(text), {"alpha", "10.0.0.1"}).size() > size) std::abort();
    static_cast<void>(machine::from_json<machine::Survey>(text));
    static_cast<void>(clusterd::parse_database_request(text));
    static_cast<void>(clusterd::parse_database_reply(text));
    static_cast<void>(clusterd::parse_database_audit(text));
    static_cast<void>(clusterd::parse_audit_order(text));
    clusterd::AuditFinding finding;
    finding.add(text, text);
    if (finding.objects.front().size() > 500 || finding.objects.front().find_first_of("\n\033") != std::string::npos) std::abort();
    static_cast<void>(clusterd::parse_adopted_servers(text));
    static_cast<void>(clusterd::parse_unit_request(text));
    static_cast<void>(clusterd::parse_unit_reply(text));
    return 0;
}
