// The plan of a new mirror, on spare disks or in files. Every failure is thrown as Stop.
#pragma once

#include "clusterd/features/data/command/mirrors/mirror_survey.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool {

inline constexpr std::uint16_t first_mirror_port = 7789;

struct MirrorOptions : MirrorConsent {
    std::string disk;
    std::string peer_disk;
    std::string mount;
    std::string type;
    std::string group;
    std::string name;
    std::string link;
    int port = 0;
    bool keep_data = false;
    bool quota = false;
    bool grows = false;
    std::int64_t volume_bytes = 0;  // It is set for a group's volume, whose disks and mount point follow from `place`.
    std::string place;
};

struct MirrorPlan {
    MirrorRecord record;  // This node's.
    std::int64_t bytes = 0;
    std::string group;
    std::string filesystem;  // The name of the new resource.
    editing::Edit edit;
    procedures::MirrorAddition addition;
    procedures::Procedure procedure;
};

std::string plain_mount_point(std::string const& path);
std::string mirror_link_text(MirrorRecord const& record);
void show_new_lines(DaemonPair& pair, editing::Edit const& edit);

// It checks both nodes, and changes nothing.
MirrorPlan plan_mirror(DaemonPair& pair, MirrorSurvey const& survey, MirrorOptions const& requested);

}  // namespace clusterd::tool
