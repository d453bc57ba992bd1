// Writes a plan as text and as configuration. Pure.
#pragma once

#include "clusterd/features/protect/machine/parts.hpp"
#include "clusterd/wire/json_builder.hpp"
#include "config/edit/edits.hpp"

namespace clusterd::tool::protect {

using namespace applications;

// The first change gives the group its address and its <files>, and affects no program. `address` is the addition of the address,
// and has no subject if there is none.
Result<std::string> with_address_and_files(std::string const& xml, Plan const& plan, editing::Addition const& address);

struct ApplicationEdit {
    std::string xml = {};
    std::vector<procedures::ProtectedUnit> units = {};
    std::map<std::string, std::string> data = {};  // The resources' names by path.
};

// The second change adds the units and the directories. No new <data> gets one of the names in `marked`.
Result<ApplicationEdit> with_application(std::string const& xml, Plan const& plan, std::string const& address,
                                         std::string const& storage, Names const& marked);

// A vendor's repository that the other node gets.
struct PlannedRepository {
    std::string entry = {};  // With this name, --without declines it.
    std::string file = {};
    Texts addresses = {};
    Texts companions = {};  // The files with its keys and its pins.
};

// What is known about the other node and the storage.
struct Surroundings {
    std::string peer = {};
    std::string promise = {};  // Of the storage.
    procedures::PreviewRequirements::Reply equipment = {};
    Texts replaced = {};                             // The other node's files that the first copy changes or removes.
    std::map<std::string, std::string> checks = {};  // The health checks of each new service, in words.
    std::string reach = {};                          // The attribute of the new database.
    Texts supplied = {};                             // The other node cannot download these packages.
    std::vector<PlannedRepository> repositories = {};
    std::string failover = {};  // The group's verdict, in sentences.
    std::string backups = {};
    Texts backup_risks = {};
    Texts stored_databases = {};
    std::map<std::string, std::string> successors = {};  // By resource, the new units of a major upgrade.
};

// `spec` has the plan's services.
std::map<std::string, std::string> checks_of(Spec const& spec, Plan const& plan);

// A part of the application, which has a tick box in a form.
struct PlanEntry {
    std::string name = {};  // For --with and --without.
    std::string text = {};
    bool is_fixed = false;  // The user cannot change whether it is included.
    bool is_included = true;
};

struct PlanRow {
    std::string label = {}, text = {};
    std::optional<std::vector<PlanEntry>> entries = {};  // A form shows them in the place of the text.
};

std::vector<PlanRow> plan_rows(Plan const& plan, Facts const& facts, Surroundings const& surroundings);
std::string parts_in_words(std::vector<Part> const& parts, std::string const& peer);
JsonArray parts_as_json(std::vector<Part> const& parts);
JsonObject plan_members(Plan const& plan, Surroundings const& surroundings);

}  // namespace clusterd::tool::protect
