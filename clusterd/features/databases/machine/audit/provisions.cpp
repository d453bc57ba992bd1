// Checks what this machine has for each need of a server. Both nodes run the same checks, so their answers can be compared.
#include "clusterd/core/model/text.hpp"
#include "clusterd/features/databases/machine/audit/report.hpp"
#include "clusterd/features/databases/machine/programs.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <gnu/libc-version.h>
#include <sys/utsname.h>
#include <unistd.h>
#include <clocale>
#include <filesystem>
#include <stdexcept>

namespace clusterd::machine {
namespace {

Provision provision_if(bool exists) {
    return {exists ? ProvisionState::present : ProvisionState::missing};
}

Provision provision_of(std::string const& value) {
    return {ProvisionState::present, value, value};
}

bool has_locale(std::string const& name) {
    locale_t const loaded = ::newlocale(LC_ALL_MASK, name.c_str(), nullptr);
    if (loaded != nullptr) ::freelocale(loaded);
    return loaded != nullptr;
}

// The last line of a zone's file has the rules that apply today, so two names of the same zone are equal.
Provision machine_time_zone() {
    std::string const file = text_of_file("/etc/localtime");
    std::string_view const rules = trim_end(file, "\n");
    std::error_code error;
    std::string const target = std::filesystem::read_symlink("/etc/localtime", error);
    std::string value = file.empty() ? "UTC0" : std::string(rules.substr(rules.rfind('\n') + 1));
    std::size_t const folder = target.find("zoneinfo/");
    std::string const shown = folder == std::string::npos ? value : target.substr(folder + 9);
    if (value == "GMT0") value = "UTC0";
    return {ProvisionState::present, value, shown};
}

// The server's administrator chooses the paths, so they are opened only with the server's own rights.
class ProvisionChecker {
public:
    explicit ProvisionChecker(AuditedServer const& audited) : audited_(audited), user_(audited.server.user) {}

    Provision check(MachineNeed const& need) {
        std::error_code error;
        switch (need.kind) {
            case NeedKind::library:
            case NeedKind::file:
            case NeedKind::content:
                return check_file(need);
            case NeedKind::directory:
                return provision_if(std::filesystem::is_directory(need.name, error));
            case NeedKind::program:
                return provision_if(need.name.starts_with('/') ? ::access(need.name.c_str(), X_OK) == 0
                                                               : !program_path(need.name).empty());
            case NeedKind::locale:
                return provision_if(has_locale(need.name));
            case NeedKind::collation:
                return provision_of(std::string("glibc ") + ::gnu_get_libc_version());
            case NeedKind::icu:
                return icu_of(need.name);
            case NeedKind::time_zone:
                return machine_time_zone();
            case NeedKind::architecture: {
                utsname system{};
                return ::uname(&system) == 0 ? provision_of(system.machine) : Provision{};
            }
            default:
                return ask_mariadb_about(need);
        }
    }

private:
    // Each line is "NAME => PATH (ADDRESS)" or "NAME => not found".
    std::vector<std::vector<std::string>> libraries_of(std::string const& path) const {
        std::string const listing = try_database_tool({{"ldd", "--", path}, user_}).output;
        std::vector<std::vector<std::string>> lines;
        for (std::string_view const line : split_lines(listing))
            if (auto words = words_between(line, " \t"); words.size() == 4) lines.push_back(std::move(words));
        return lines;
    }

    Provision icu_of(std::string const& program) const {
        for (auto const& words : libraries_of(program)) {
            std::error_code error;
            std::string const file = std::filesystem::canonical(words[2], error).filename();
            if (file.starts_with("libicui18n.so.")) return provision_of("ICU " + file.substr(14));
        }
        return {};
    }

    Provision check_file(MachineNeed const& need) const {
        std::error_code error;
        if (!need.name.starts_with('/') || !std::filesystem::exists(need.name, error)) return provision_if(false);
        bool const is_compared = need.kind == NeedKind::content && std::filesystem::is_regular_file(need.name, error);
        os::RunResult const read = try_database_tool({is_compared ? std::vector<std::string>{"sha256sum", "--zero", need.name}
                                                                  : std::vector<std::string>{"test", "-r", need.name},
                                                      user_});
        if (!read.success()) return {ProvisionState::unusable, "", "the user " + user_ + " cannot read it"};
        if (need.kind == NeedKind::library)
            for (auto const& words : libraries_of(need.name))
                if (words[2] == "not") return {ProvisionState::unusable, "", "it needs " + words[0]};
        return {ProvisionState::present, read.output.substr(0, 64)};
    }

    Provision ask_mariadb_about(MachineNeed const& need) {
        if (!of_mariadb_.contains(need.kind)) of_mariadb_[need.kind] = mariadb_provisions(audited_, need.kind);
        auto const& known = of_mariadb_[need.kind];
        if (known.empty()) return {};
        return known.contains(need.name) ? known.at(need.name) : provision_if(false);
    }

    AuditedServer const& audited_;
    std::string const& user_;
    std::map<NeedKind, std::map<std::string, Provision>> of_mariadb_;
};

}  // namespace

DatabaseAudit check_needs(AuditedServer const& audited, std::vector<MachineNeed> const& needs) {
    DatabaseAudit checked;
    ProvisionChecker checker(audited);
    try {
        for (MachineNeed const& need : needs) checked.provisions.push_back(checker.check(need));
    } catch (std::runtime_error const& error) {
        checked.error = error.what();
    }
    return checked;
}

}  // namespace clusterd::machine
