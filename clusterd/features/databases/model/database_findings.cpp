#include "clusterd/features/databases/model/database_findings.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <map>
#include <set>

namespace clusterd {
namespace {

// {0} is the node that lacks something, or else the replica's.
struct NeedWording {
    char const* kind;
    char const* statement;
    char const* remedy;
};

// In the order of NeedKind.
constexpr std::array<NeedWording, 13> need_wordings{{
    {"libraries", "{0} lacks these libraries of the server", "Install them on {0}."},
    {"files", "{0} lacks these files of the server",
     "Put them on {0}, with the same owner and mode. A <files> element keeps them equal."},
    {"contents", "These files must be equal on both nodes, but are missing or different on {0}",
     "Install the same versions on {0}, or copy them there with their owner and mode."},
    {"directories", "{0} lacks these directories of the server", "Create them on {0}, with the same owner and mode."},
    {"programs", "{0} lacks these programs, which the server runs", "Install them on {0}."},
    {"locales", "{0} lacks these locales, so its server could not start or could not use all data",
     "On {0}, enable them in /etc/locale.gen and run locale-gen, or install their langpack. Restart a server that runs there."},
    {"collations", "The nodes may sort text differently, so indexes can give wrong results on {0}",
     "Give both nodes the same release of the distribution, or run REINDEX DATABASE after each move and failover."},
    {"icu", "The nodes have different versions of ICU, so indexes can give wrong results on {0}",
     "Install the same build of PostgreSQL on both nodes, or run REINDEX DATABASE after each move and failover."},
    {"time-zone", "The nodes have different time zones, and the server's configuration names none",
     "Give both nodes the same zone with 'timedatectl set-timezone', or name a zone in the server's configuration."},
    {"architecture", "The nodes have different processors, between which PostgreSQL does not support replication",
     "Use two machines of the same architecture."},
    {"options", "These options decide how the data is stored, and differ between the nodes",
     "Set the same values in the configuration files on {0}."},
    {"plugins", "The server on {0} has not loaded these plugins, because INSTALL PLUGIN is not replicated",
     "Run the same INSTALL SONAME on {0}, or add 'plugin_load_add' to the configuration."},
    {"replica-filters", "The servers have different replication filters, so the replica may skip writes",
     "Remove the filters on {0}, and then run 'clusterctl copy verify'."},
}};

AuditWeight weight_of_need(MachineNeed const& need) {
    if (need.kind == NeedKind::time_zone) return need.vital ? AuditWeight::risk : AuditWeight::note;
    return need.vital ? AuditWeight::obstacle : AuditWeight::risk;
}

class NeedJudge {
public:
    NeedJudge(NodeProvisions const& primary, NodeProvisions const& replica) : primary_(primary), replica_(replica) {}

    void judge(MachineNeed const& need, Provision const& own, Provision const& theirs) {
        if (own.state == ProvisionState::unknown || theirs.state == ProvisionState::unknown) return;
        bool const has_own = own.state == ProvisionState::present;
        bool const has_theirs = theirs.state == ProvisionState::present;
        if (has_own == has_theirs && (!has_own || own.value == theirs.value)) return;
        std::string const& node = has_own ? replica_.node : primary_.node;
        std::vector<std::string> details{need.purpose, (has_own ? theirs : own).shown};
        if (has_own && has_theirs && !own.shown.empty())
            details[1] = fmt::format("{} on {}, {} on {}", own.shown, primary_.node, theirs.shown, replica_.node);
        std::erase(details, "");
        Entry& entry = entries_[{need.kind, node}];
        entry.finding.weight = std::max(entry.finding.weight, weight_of_need(need));
        entry.finding.hinders_takeover = has_own && entry.finding.weight == AuditWeight::obstacle;
        entry.finding.add(need.name, fmt::format("{}", fmt::join(details, "; ")));
        if (!need.package.empty() && entry.packages.size() < 10) entry.packages.insert(need.package);
    }

    std::vector<AuditFinding> findings() const {
        std::vector<AuditFinding> all;
        for (auto const& [key, entry] : entries_) {
            auto const& [kind, node] = key;
            // A plugin cannot be loaded without its library.
            if (kind == NeedKind::plugin && entries_.contains({NeedKind::library, node})) continue;
            NeedWording const& wording = need_wordings.at(static_cast<std::size_t>(kind));
            AuditFinding& finding = all.emplace_back(entry.finding);
            bool const is_mutual = node == primary_.node && entries_.contains({kind, replica_.node});
            finding.kind = wording.kind + std::string(is_mutual ? "-of-primary" : "");
            finding.statement = fmt::format(fmt::runtime(wording.statement), node);
            finding.remedy = fmt::format(fmt::runtime(wording.remedy), node);
            if (!entry.packages.empty())
                finding.remedy += fmt::format(" On {}, they come from {}.", primary_.node, fmt::join(entry.packages, " and "));
        }
        return all;
    }

private:
    struct Entry {
        AuditFinding finding{.weight = AuditWeight::note};
        std::set<std::string> packages = {};
    };

    NodeProvisions const& primary_;
    NodeProvisions const& replica_;
    std::map<std::pair<NeedKind, std::string>, Entry> entries_;
};

}  // namespace

std::vector<AuditFinding> unmet_needs(std::vector<MachineNeed> const& needs, NodeProvisions const& primary,
                                      NodeProvisions const& replica) {
    NeedJudge judge(primary, replica);
    std::size_t const answered = std::min({needs.size(), primary.provisions.size(), replica.provisions.size()});
    for (std::size_t index = 0; index < answered; ++index)
        judge.judge(needs[index], primary.provisions[index], replica.provisions[index]);
    return judge.findings();
}

AuditFinding incomplete_audit(std::string const& node, std::string const& error) {
    AuditFinding finding{.kind = "incomplete",
                         .weight = AuditWeight::note,
                         .statement = "The audit on " + node + " is incomplete, so it may have missed a problem",
                         .remedy = "In a running pair, 'clusterctl check-standby' repeats it."};
    finding.add(error);
    return finding;
}

std::string audit_sentence(AuditFinding const& finding, std::size_t room) {
    std::string list;
    std::uint32_t named = 0;
    for (std::string const& object : finding.objects) {
        if (named > 0 && list.size() + object.size() > room) break;
        list += (named++ > 0 ? ", " : "") + object;
    }
    if (named < finding.count) list += fmt::format(" and {} more", finding.count - named);
    return finding.statement + ": " + list + ".";
}

std::string audit_name(AuditFinding const& finding) {
    return "database:" + finding.resource + ":" + finding.kind;
}

std::string audit_checksum(AuditFinding const& finding) {
    return fmt::format("{:08x}", finding.checksum);
}

bool is_acknowledged(AuditFinding const& finding, std::vector<AuditAcknowledgement> const& all) {
    return std::ranges::any_of(all, [&](AuditAcknowledgement const& each) {
        return each.in == audit_name(finding) && (each.values.empty() || each.values == audit_checksum(finding));
    });
}

}  // namespace clusterd
