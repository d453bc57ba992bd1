// Observes an application, examines both nodes, and makes the whole plan. It changes nothing, and throws Stop.
#pragma once

#include "clusterd/features/protect/command/request.hpp"
#include "clusterd/features/protect/command/storage_choice.hpp"
#include "clusterd/wire/actions/answers.hpp"

namespace clusterd::tool::protect {

// The first node runs the application, and this program.
struct Site {
    TerminalPair& pair;
    DaemonPair* daemons = nullptr;  // It is the same pair, or null while setup is still planning the cluster.
    CheckedFile active = {};
};

struct Protection {
    Request request = {};  // With the answers to the survey's questions.
    std::string address = {};
    Texts wrappers = {};
    Facts facts = {};
    Plan plan = {};
    std::vector<Part> parts = {};
    StorageChoice storage = {};
    procedures::PeerRequirements equipment = {};
    Surroundings surroundings = {};
    std::string initial_xml = {};  // The configuration with the address, the files and the remembered choices.
    bool changes_configuration = false;
    std::vector<procedures::ServiceAnswer> answers = {};  // The application gave them before any change.
    std::string database_port = {};                       // Of the plan's database, if it has one.

    bool installs() const { return !surroundings.equipment.installed.empty(); }
    bool equips() const {
        return installs() || !surroundings.equipment.accounts.empty() || !surroundings.equipment.memberships.empty() ||
               !surroundings.repositories.empty();
    }
    bool changes() const { return plan.changes() || equips() || changes_configuration; }
    bool restarts() const {
        return !plan.services.empty() || !plan.containers.empty() || !plan.data.empty() || !plan.databases.empty() ||
               !plan.settings.empty() || !plan.synced.empty();
    }
    // A test interrupts the clients, so a change that restarts nothing gets none.
    bool tests() const { return restarts() && plan.left.empty() && !request.requested.no_test; }
};

// With `observed`, the application is not observed again.
Protection survey_application(Site const& site, Request request, Facts const* observed = nullptr);

void require_group_here(DaemonPair const& pair, std::string const& group);

// The units that enter the cluster, in the order of their start.
Texts new_units_of(Plan const& plan);

}  // namespace clusterd::tool::protect
