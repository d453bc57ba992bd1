// The plan in the journals of setup, replace-node, witness connect and the cut-over.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

inline constexpr char const* setup_kind = "setup";
inline constexpr char const* witness_kind = "witness";
inline constexpr char const* replacement_kind = "replacement";
inline constexpr char const* cutover_kind = "cutover";
inline constexpr char const* cutover_undo_kind = "cutover-undo";

// A witness has one journal for each pair.
inline std::string witness_journal(std::string const& cluster) {
    return "witness-" + cluster;
}

struct ReplacementChoices {
    bool rotates_key = false, has_files = false, has_mirror = false;
    bool pauses = false, was_paused = false;
    bool had_permit = false;  // Of the survivor.
    Texts missing_packages = {}, missing_programs = {};
};

struct StoredSetup {
    std::string cluster = {};
    Texts nodes = {};
    Texts hosts = {};  // For each node, how the other one reaches it.
    std::string witness = {};
    ReplacementChoices replacement = {};
};

}  // namespace clusterd::procedures
