// What `clusterctl add` does besides the change of the configuration: it keeps a running service on its node, disables the unit,
// and copies the files.
#pragma once

#include "clusterd/features/protect/command/new_directories.hpp"
#include "clusterd/features/standby/command/service_files.hpp"
#include "clusterd/programs/clusterctl/procedures/daemon_pair.hpp"

namespace clusterd::tool {

class AdditionCommand {
public:
    // It first ends an unfinished procedure. It keeps `directories` once the user has agreed to the change.
    AdditionCommand(Options const& options, ApplyChoices const& choices, bool dry_run, protect::NewDirectories& directories);

    Result<editing::Edit> edit(std::string const& xml, Spec const& spec, editing::Addition addition, bool with_files);
    // These need a successful edit().
    bool disables_unit() const { return !plan_.retiring.empty(); }
    procedures::Procedure procedure(Spec const& proposed) const;
    int apply(std::string const& original, CheckedFile file);

private:
    void inspect_service(editing::Addition& addition);
    Result<Done> check_placement(editing::Edit& edit) const;
    procedures::Texts check_privacy(Spec const& present, editing::Edit const& edit) const;
    int perform(procedures::Procedure steps, std::function<int()> const& give);

    Options const& options_;
    ApplyChoices const& choices_;
    protect::NewDirectories& directories_;
    DaemonPair pair_;
    procedures::ResourceAddition plan_;
    std::vector<std::string> running_on_, notes_;
    std::optional<ServiceFiles> files_;
};

}  // namespace clusterd::tool
