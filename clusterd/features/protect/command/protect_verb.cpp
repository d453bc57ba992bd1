// The options of `clusterctl protect`.
#include "clusterd/features/protect/command/protect_verb.hpp"

#include "clusterd/features/protect/command/equip_verb.hpp"
#include "clusterd/features/protect/command/protection.hpp"

namespace clusterd::tool::protect {

void add_plan_options(Syntax const& verb, std::string& storage, std::string& replicate, Texts& with, Texts& without) {
    verb.add_option("--storage", storage,
                    "mirror, copy, or a filesystem of the group (default: the group's storage, or else a mirror). mirror:PLACE "
                    "names a directory, a volume group or an empty disk")
        .type_name("STORAGE");
    verb.add_option("--replicate", replicate,
                    "yes replicates the application's database, and no keeps it on the group's storage (default: no for an "
                    "application's SQL database beside a mirror or a shared filesystem, and otherwise yes)")
        .type_name("yes|no");
    verb.add_option("--with", with, "Also protect this path, job or server; can be repeated").type_name("PATH");
    verb.add_option("--without", without, "Leave out this path, job or server, also in later runs; can be repeated")
        .type_name("PATH");
}

void add_protect(Syntax const& app, Options const& options, Chosen& chosen) {
    auto const request = std::make_shared<Request>();
    ProtectOptions& requested = request->requested;
    Syntax const verb = app.add_subcommand("protect", "Make a running application highly available, with its data, files and jobs");
    verb.add_option("UNIT", requested.units, "The application's running units, such as mosquitto").required();
    verb.add_option("--address", requested.address,
                    "The virtual IP address that clients use. It is added unless it exists (default: that of the unit's group, or "
                    "the pair's only address)")
        .type_name("ADDRESS");
    verb.add_option("--group", requested.group, "The group (default: that of the unit or the address, or the first unit's name)")
        .type_name("NAME");
    add_plan_options(verb, requested.storage, request->replicate, requested.with, requested.without);
    verb.add_option("--root-password-file", request->root_password_file,
                    "MariaDB: a file with the password of root, if root needs one")
        .type_name("FILE");
    verb.add_flag("--yes", requested.yes, "Do not ask for confirmation");
    verb.add_flag("--dry-run", requested.dry_run, "Show the plan without changing anything");
    verb.add_flag("--no-test", requested.no_test, "Do not move the group to the other node and back");
    verb.callback([&options, &chosen, request] {
        chosen = [&options, request] {
            request->requested = normalised_options(request->requested);
            return run_protect(options, *request);
        };
    });
    verb.footer("Example:\n  clusterctl protect nginx --address 10.0.0.100");
    add_equip_peer(app, options, chosen);
}

}  // namespace clusterd::tool::protect
