// Any bytes as the configuration of Samba, nfs-ganesha or CUPS, or as the output of DRBD's programs: read, and never a crash.
#include "clusterd/programs/agent/mirrors/drbd_file.hpp"
#include "resources/common/server_settings.hpp"
#include "resources/storage/mirror_words.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    std::string_view const text(reinterpret_cast<char const*>(data), size);
    if (clusterd::samba_included_files(text).size() > size) std::abort();
    if (clusterd::read_ganesha_settings(text).server_scope.size() > size) std::abort();
    if (clusterd::read_cups_settings(text).names.size() > size) std::abort();
    clusterd::nfsd_states_use_device(text, 8, 1);
    clusterd::mirror_obstacle(clusterd::read_mirror_state(text), "r0");
    clusterd::what_mirror_lacks(text);
    clusterd::MirrorReply used;
    clusterd::mirrors::note_used_by_drbd(text, used);
    if (auto const request = clusterd::parse_mirror_request(text); request && request->record.name.find('/') != std::string::npos)
        std::abort();
    return 0;
}
