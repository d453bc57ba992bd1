#include "config/import/formats.hpp"

#include "clusterd/core/model/text.hpp"
#include "config/import/pasted_text.hpp"

#include <algorithm>

namespace clusterd::importing {
namespace {

// A line is typical of the format if its first word is in `first`, and the line contains `part`.
struct FormatSign {
    std::string_view first;
    std::string_view part;
    Format format;
    char const* refusal = nullptr;
};

constexpr char const* is_haresources =
    "this is Heartbeat's haresources, which the import does not read. Run 'clusterctl setup', and make a group of each line with "
    "'clusterctl add'";
constexpr char const* is_status_output =
    "this is Pacemaker's status, which lacks the resources' parameters. Import the output of 'cibadmin --query'";
constexpr char const* is_playbook =
    "this is YAML, such as an Ansible playbook, which the import does not read. Import the keepalived.conf of a node, or the "
    "output of 'cibadmin --query'";

// The first sign that any line has decides.
constexpr FormatSign format_signs[] = {
    {"<cib* <configuration>*", "", Format::cib},
    {"<clusternode*", "", Format::unknown,
     "this is the cluster.conf of CMAN and rgmanager, which the import does not read. Run 'clusterctl setup', and make a group of "
     "each <service> with 'clusterctl add'"},
    {"<cluster", "", Format::unknown, "this is already a configuration of clusterd. Use 'clusterctl apply FILE'"},
    {"-", "- name: ", Format::unknown, is_playbook},
    {"-", "- hosts: ", Format::unknown, is_playbook},
    {"vrrp_instance vrrp_sync_group virtual_server global_defs* vrrp_script", "", Format::keepalived},
    {"Cluster", "Cluster Name:", Format::pcs_config},
    {"crm sudo", "<<", Format::commands},
    {"cat", "crm ", Format::commands},
    {"primitive", " ", Format::crm},
    {"*", " resource create ", Format::commands},
    {"*", " configure primitive ", Format::commands},
    {"Resource:", "(class=", Format::pcs_config},
    {"Current", "Current DC:", Format::unknown, is_status_output},
    {"*", "* Current DC:", Format::unknown, is_status_output},
    {"pcs sudo", "pcs ", Format::commands},
    {"totem* nodelist*", "{", Format::unknown,
     "this is corosync.conf, which has no resources. Import the output of 'cibadmin --query'"},
    {"auto_failback deadtime ucast bcast", "", Format::unknown,
     "this is Heartbeat's ha.cf, which the import does not read. If Heartbeat runs Pacemaker, import the output of 'cibadmin "
     "--query'. Otherwise, run 'clusterctl setup'"},
    {"*", "IPaddr::", Format::unknown, is_haresources},
    {"*", "IPaddr2::", Format::unknown, is_haresources},
    {"*", "Filesystem::", Format::unknown, is_haresources},
    {"*", "drbddisk::", Format::unknown, is_haresources},
    {"meta-disk", "", Format::unknown, "this is DRBD's configuration, which stays in use. Import that of the cluster manager"},
    {"virtual=*", "", Format::unknown, "this is ldirectord.cf, which the import does not read. Write a <virtual-server>"},
    {"include", " ", Format::keepalived},
    {"*", "vrrp_instance ", Format::keepalived},
    {"<*", "", Format::cib},
};

// The shortest form of haresources has a node, an address and the services.
bool is_short_haresources(std::string_view line) {
    std::vector<std::string> const words = split_at(line.substr(0, 256), " \t");
    return words.size() > 1 && !is_one_of(words[0], "#* node") && std::count(words[1].begin(), words[1].end(), '.') == 3 &&
           words[1].find_first_not_of("0123456789.") == words[1].find('/');
}

Format format_of(InputFile const& file) {
    FormatSign const* best = std::end(format_signs);
    std::optional<bool> all_haresources;
    for (std::string_view text = file.text; !text.empty();) {
        std::string_view line = trim(pop_line(text));
        if (line.starts_with("<?xml")) line.remove_prefix(std::min(line.find('<', 1), line.size()));
        if (line.empty()) continue;
        line = after_prompt(line).value_or(line);
        std::string_view const first = line.substr(0, line.find_first_of(white_space));
        best = std::find_if(std::begin(format_signs), best, [&](FormatSign const& sign) {
            return line.find(sign.part) != std::string_view::npos && is_one_of(first, sign.first);
        });
        if (!line.starts_with('#')) all_haresources = all_haresources.value_or(true) && is_short_haresources(line);
    }
    if (all_haresources.value_or(false)) throw Refusal{{file.path}, is_haresources};
    if (best == std::end(format_signs)) return Format::unknown;
    if (best->refusal != nullptr) throw Refusal{{file.path}, best->refusal};
    return best->format;
}

}  // namespace

Result<Format> recognise_format(InputFile const& file) {
    try {
        std::vector<Finding> unused;
        return format_of(with_plain_characters(decoded_input(file), PastedFor::pacemaker, unused));
    } catch (Refusal const& refusal) {
        return refusal.error();
    }
}

}  // namespace clusterd::importing
