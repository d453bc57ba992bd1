// What the commands for mirrors share: the two nodes, and the screen. Every failure is thrown as Stop.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/core/model/status.hpp"
#include "clusterd/programs/clusterctl/cli/tool.hpp"
#include "clusterd/wire/mirror_step.hpp"

namespace clusterd::tool {

struct MirrorConsent {
    bool yes = false;
    bool dry_run = false;
    std::vector<std::string> erase = {};  // The nodes whose disks may lose their contents.

    void add_flags(Syntax const& verb);
    void add_erase_option(Syntax const& verb);
};

class MirrorPair {
public:
    MirrorPair(Options const& options, MirrorConsent const& consent);

    // These are from the start of the command.
    std::string const& xml() const { return xml_; }
    Spec const& spec() const { return spec_; }
    Status const& status() const { return status_; }

    std::string const& name(NodeIndex node) const { return spec_.nodes[at(node)].name; }
    bool may_erase(NodeIndex node) const;
    bool is_outdated(NodeIndex node, std::string const& mirror) const;
    // `name` is the name of a <mirror>, or already DRBD's name for it.
    std::string drbd_name(std::string const& name) const;

    MirrorReply perform(NodeIndex node, MirrorRequest const& request) const;
    MirrorReply look(NodeIndex node, std::string const& mirror) const;
    void await_connection(NodeIndex node, MirrorRecord const& record) const;

    // With --json, the line goes to standard error.
    void say(std::string const& line) const;
    // False in a dry run. It throws if the user declines.
    bool may_proceed() const;
    int finish(std::string const& message) const;

private:
    Options const& options_;
    MirrorConsent const& consent_;
    std::string xml_;
    Spec spec_;
    Status status_;
};

Stop mirror_refusal(std::string const& why);
std::string disk_size_text(std::int64_t bytes);
// For example "/dev/vdb on alpha (64.0 MiB) holds ext4".
std::string disk_contents_text(std::string const& path, std::string const& node, MirrorDisk const& disk);

}  // namespace clusterd::tool
