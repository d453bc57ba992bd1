// The actions on packaged database servers, and what the journals store about an adoption and a hand-back. Each action is one
// step of wire/database_step.hpp. A reply of texts has notes for the operator.
#pragma once

#include "clusterd/wire/actions/call.hpp"
#include "clusterd/wire/database_step.hpp"

namespace clusterd::procedures {

struct InspectDatabases {
    static constexpr char const* name = "inspect_databases";
    using Reply = DatabaseReply;
    std::string type = {}, root_password = {};
};

struct AuditDatabase {
    static constexpr char const* name = "audit_database";
    using Reply = DatabaseReply;
    PackagedDatabase server;
    std::string root_password = {};
    std::optional<std::vector<MachineNeed>> needs = {};
};

// This action and the next four have no inverse.
struct TidyDatabase {
    static constexpr char const* name = "tidy_database";
    using Reply = Texts;
    PackagedDatabase server;
};

struct EquipDatabase {
    static constexpr char const* name = "equip_database";
    using Reply = Texts;
    PackagedDatabase server;
};

struct AdmitToDatabase {
    static constexpr char const* name = "admit_to_database";
    using Reply = NoReply;
    PackagedDatabase server;
    std::string root_password, password_file;
};

struct MakeRoomForDatabase {
    static constexpr char const* name = "make_room_for_database";
    using Reply = NoReply;
    PackagedDatabase server;
};

struct RetireDatabase {
    static constexpr char const* name = "retire_database";
    using Reply = NoReply;
    PackagedDatabase server;
};

struct ReleaseDatabase {
    static constexpr char const* name = "release_database";
    using Reply = Texts;
    PackagedDatabase server = {};
    std::string password_file = {};
    Texts own_addresses = {}, peer_addresses = {};
};

struct StopDatabase {
    static constexpr char const* name = "stop_database";
    using Reply = NoReply;
    PackagedDatabase server;
};

// The inverse of StopDatabase. A server that does not start is left stopped.
struct ResumeDatabase {
    static constexpr char const* name = "resume_database";
    using Reply = NoReply;
    ReleaseDatabase stopped;
};

struct SetDatabaseAside {
    static constexpr char const* name = "set_database_aside";
    using Reply = Texts;
    PackagedDatabase server;
    std::string aside;
};

// The inverse of SetDatabaseAside.
struct PutDatabaseBack {
    static constexpr char const* name = "put_database_back";
    using Reply = NoReply;
    PackagedDatabase server;
    std::string aside;
};

struct DatabaseAdoption {
    std::string primary = {}, replica = {}, resource = {};
    ReleaseDatabase adopted = {};
    std::uint64_t revision = 0;  // It was active before.
    std::string proposed = {};   // The hash of the new configuration. It is empty if the resource existed before.
    bool copies_files = false;
    Duration timeout{};
};

struct DatabaseHandBack {
    std::string name = {};  // As the operator has typed it.
    std::string primary = {}, replica = {}, resource = {};
    ReleaseDatabase release = {};
    bool was_serving = false;
    Duration timeout{};
};

}  // namespace clusterd::procedures
