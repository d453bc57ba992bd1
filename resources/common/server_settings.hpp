// Reads the few settings of nfs-ganesha and CUPS that a takeover depends on, and the state list of the kernel's NFS server.
// Pure. Callers pass at most 1 MiB of text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

namespace clusterd {

struct GaneshaSettings {
    std::string server_scope;  // empty: not set in this file
    std::vector<std::string> included_files;
};
GaneshaSettings read_ganesha_settings(std::string_view text);

struct CupsSettings {
    std::vector<std::string> listen_hosts;  // of Listen and Port, without the port; "*" for every address. No Unix sockets.
    std::vector<std::string> names;         // of ServerName and ServerAlias, in lower case
    bool denies_remote_clients = false;     // <Location /> denies by default, and allows no other machine
};
CupsSettings read_cups_settings(std::string_view text);

// Whether /proc/fs/nfsd/clients/N/states lists an open file, a lock or a delegation on this device.
bool nfsd_states_use_device(std::string_view states, unsigned major_number, unsigned minor_number);

}  // namespace clusterd
