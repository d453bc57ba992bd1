// See protection_text.hpp.
#include "clusterd/programs/clusterctl/text/protection_text.hpp"

#include <fmt/format.h>

namespace clusterd::tool {
namespace {

struct Kind {
    Protection protection;
    Tone tone;
    std::string_view meaning;
};
constexpr Kind kinds[] = {
    {Protection::reservation, Tone::good, "reserved by the node that runs the group; the disk refuses the other node's writes"},
    {Protection::fence, Tone::good, "taken over only after the other node has been fenced"},
    {Protection::watchdog, Tone::warn, "watchdog: a hung node is reset, but possibly after the other node took over"},
    {Protection::permit, Tone::warn, "permit only: a hung node that resumes can still write to the disk"},
};

}  // namespace

std::string protection_text(Status const& status, Paint const& paint) {
    std::string out;
    for (Kind const& kind : kinds) {
        std::string groups;
        for (auto const& g : status.groups)
            if (g.shared_disk && g.protection == kind.protection) groups += (groups.empty() ? "" : ", ") + g.name;
        if (groups.empty()) continue;
        out += "  " + paint(kind.tone, wrapped(fmt::format("{}: {}", groups, kind.meaning), paint.width - 2, 4)) + "\n";
        if (kind.protection == Protection::permit)
            out += "  " + wrapped("> To prevent writes from a hung node, use <disk protection=\"reservation\"> or a fence device. A <watchdog> lowers the risk by resetting a hung node (without watchdog hardware: modprobe softdog).", paint.width - 2, 4) + "\n";
    }
    return out.empty() ? out : "\n" + paint(Tone::faint, "SHARED DISKS") + "\n" + out;
}

std::string freezing_text(Status const& status, Paint const& paint) {
    std::string frozen, killed;
    for (auto const& g : status.groups) {
        std::string& groups = g.failover.freezes ? frozen : killed;
        groups += (groups.empty() ? "" : ", ") + g.name;
    }
    if (frozen.empty()) return "";
    std::string out = "\n" + paint(Tone::faint, "WITHOUT QUORUM") + "\n";
    out += "  " + wrapped(frozen + ": frozen, and killed only after a takeover or ten minutes", paint.width - 2, 4) + "\n";
    return killed.empty() ? out : out + "  " + wrapped(killed + ": killed", paint.width - 2, 4) + "\n";
}

}  // namespace clusterd::tool
