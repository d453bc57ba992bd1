// The documents of `clusterctl compare`, and of the <files> elements that `setup` and `add` propose. Each has at most 8 MiB.
#pragma once

#include "clusterd/core/model/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace clusterd::machine {

enum class FactKind : std::uint8_t { package, program, unit, file, user, group, disk, setting, route, kernel, firewall };

// What a takeover needs of the standby's Fact::essence.
enum class Need : std::uint8_t { nothing, equal, all_words, not_older };

// One property of one machine.
struct Fact {
    FactKind kind = FactKind::file;
    std::string name = {};
    std::string value = {};  // For a file, it is a hash. It is empty if the machine has no such thing.
    Need need = Need::nothing;
    std::string essence = {};  // The part of the value that a takeover depends on.
    // The other machine may have had no reason to look for it, so it is compared only if both machines list it.
    bool paired = false;
    std::string group = {};
    std::string resource = {};
    std::optional<std::int64_t> installed_ms = {};  // When this version of a package was installed.
};

struct Acknowledgement {
    std::string in, values;
};

struct SurveyOrder {
    std::string xml, node;
};

struct Survey {
    std::string configuration = {};  // The hash of the configuration that was surveyed.
    std::vector<Fact> facts = {};
    std::vector<FactKind> unknown = {};  // These kinds could not be read completely.
    std::vector<Acknowledgement> acknowledged = {};
    std::vector<std::string> watched = {};  // The survey is out of date when the stamp of these paths changes.
    std::uint32_t stamp = 0;
};

struct Difference {
    std::string id = {};  // Such as "file:/etc/nginx/nginx.conf".
    FactKind kind = FactKind::file;
    std::string name = {};
    std::string group = {};
    std::string resource = {};
    std::string standby = {};
    std::vector<std::string> values = {};  // In the order of the nodes. They reveal nothing about a file's content.
    bool affects_takeover = false;
    bool acknowledged = false;
    std::string checksum = {};  // It is empty if the difference cannot be acknowledged.
    std::string next = {};
    std::vector<std::vector<std::string>> lines = {};  // For root: the lines that only the first or only the second node has.
};

struct Comparison {
    std::vector<std::string> nodes = {};
    std::vector<Difference> differences = {};
    std::vector<std::string> not_compared = {};
};

struct FileLines {
    std::string path = {};
    bool shown = false;  // It is false for keys, certificates, binary files and large files.
    std::vector<std::string> lines = {};
};

struct Contents {
    std::vector<FileLines> files = {};
};

struct ProposedSet {
    std::string path = {};
    std::string validate = {};
    std::vector<std::string> excluded = {};  // Relative to the path.
    bool reloads = false;
};

struct ListedFile {
    std::string path, digest;
    bool has_own_address = false;
};

// Asks for the sets that a new resource needs. If `sets` is given, asks only for the files in these sets.
struct ProposalOrder {
    std::string type = {};
    std::string subject = {};  // The unit of a service, or the cluster of PostgreSQL.
    std::vector<std::string> mounts = {};
    std::vector<ProposedSet> sets = {};
};

struct Proposal {
    std::vector<ProposedSet> sets = {};
    std::vector<ListedFile> files = {};
    std::vector<std::string> notes = {};
    bool lacks_samba_include = false;
};

std::string kind_word(FactKind kind);

// They exist for SurveyOrder, Survey, Comparison, Contents, ProposalOrder and Proposal.
template <class Document>
std::string to_json(Document const& document);
template <class Document>
Result<Document> from_json(std::string_view json);

// 32 hexadecimal digits.
std::string digest_of(std::string_view bytes);

}  // namespace clusterd::machine
