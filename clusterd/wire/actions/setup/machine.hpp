// The actions on a machine's files, programs and firewall. Only setup's helper offers them.
#pragma once

#include "clusterd/wire/actions/call.hpp"

namespace clusterd::procedures {

// ---- These have no inverse.

struct ProgramOutcome {
    int code = 0;
    std::string output = {};
    std::string failure = {};  // The cause in one line, unless the code is 0.
};

struct RunProgram {
    static constexpr char const* name = "run_program";
    using Reply = ProgramOutcome;
    Texts command;
};

// The output includes standard error.
struct RunClusterctl {
    static constexpr char const* name = "run_clusterctl";
    using Reply = ProgramOutcome;
    Texts arguments;
};

// The reply is the time that the TCP connection took.
struct ConnectTo {
    static constexpr char const* name = "connect_to";
    using Reply = Duration;
    std::string host;
    int port = 0;
};

struct FileContent {
    std::string bytes = {};
    bool secret = false;
    Texts rights = {};  // See features/setup/machine/file_rights.hpp.
};

struct ReadFile {
    static constexpr char const* name = "read_file";
    using Reply = FileContent;
    std::string path;
};

struct MatchFiles {
    static constexpr char const* name = "match_files";
    using Reply = Texts;
    std::string pattern;
};

struct ReadPermissions {
    static constexpr char const* name = "read_permissions";
    struct Reply {
        bool exists = false, executable = false, only_root_writes = false;
    };
    std::string path;
};

// Takes a machine::ProposalOrder, and returns a machine::Proposal.
struct ProposeFiles {
    static constexpr char const* name = "propose_files";
    using Reply = std::string;
    std::string order;
};

// A directory for drop-ins or secrets comes and goes with its files.
struct OverwriteFile {
    static constexpr char const* name = "overwrite_file";
    using Reply = NoReply;
    std::string path;
    FileContent content;
};

// A directory is removed only if it is empty.
struct RemoveFiles {
    static constexpr char const* name = "remove_files";
    using Reply = NoReply;
    Texts paths;
};

// ---- Each of these is followed by its inverse, which the machine notes itself.

// Creates a file and its directories, and returns warnings. RemoveFiles is its other inverse.
struct InstallFile {
    static constexpr char const* name = "install_file";
    using Reply = Texts;
    std::string path;
    FileContent content;
    bool displace = false;  // A file with other content gets the suffix .replaced. Otherwise it is an error.
};

struct PutFileBack {
    static constexpr char const* name = "put_file_back";
    using Reply = NoReply;
    std::string path, saved;
};

// Keeps a copy of a file or tree that clusterd is going to change. `arriving` is the other node's reply to ProposeFiles.
struct SaveTree {
    static constexpr char const* name = "save_tree";
    using Reply = NoReply;
    std::string path, arriving;
};

struct RestoreTree {
    static constexpr char const* name = "restore_tree";
    using Reply = NoReply;
    std::string path, directory;
};

// Admits packets from one address in each active firewall.
struct OpenPort {
    static constexpr char const* name = "open_port";
    using Reply = NoReply;
    std::string from;
    int port = 0;
    Texts protocols;
    bool is_tunnelled = false;  // The packets may also arrive on the tunnel's interface.
};

struct RemoveFirewallRule {
    static constexpr char const* name = "remove_firewall_rule";
    using Reply = NoReply;
    Texts command;
};

}  // namespace clusterd::procedures
