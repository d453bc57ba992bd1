#include "clusterd/programs/worker/standby/unit_drop_ins.hpp"

#include "clusterd/core/model/hold.hpp"
#include "clusterd/platform/os/unit_files.hpp"
#include "config/types.hpp"

#include <fmt/format.h>
#include <systemd/sd-bus.h>

#include <algorithm>
#include <cctype>
#include <map>
#include <vector>

namespace clusterd {
namespace {

constexpr char const* systemd_name = "org.freedesktop.systemd1";
constexpr char const* systemd_path = "/org/freedesktop/systemd1";
constexpr char const* systemd_manager_interface = "org.freedesktop.systemd1.Manager";
constexpr char const* systemd_service_interface = "org.freedesktop.systemd1.Service";
constexpr char const* runtime_drop_in_name = "zzz-clusterd-runtime.conf";
constexpr char const* runtime_drop_in_title = "# Written by clusterd from its configuration. Changes are overwritten.\n";

// A connection to systemd. If a call fails, its result is empty or zero.
class SystemdQueries {
public:
    SystemdQueries() {
        char const* const for_tests = std::getenv("CLUSTERD_SYSTEMD_ADDRESS");
        if (sd_bus_new(&bus_) < 0) return;
        if (sd_bus_set_address(bus_, for_tests != nullptr ? for_tests : "unix:path=/run/systemd/private") >= 0) sd_bus_start(bus_);
    }
    ~SystemdQueries() { sd_bus_close_unref(bus_); }
    SystemdQueries(SystemdQueries const&) = delete;
    SystemdQueries& operator=(SystemdQueries const&) = delete;

    void reload() {
        sd_bus_call_method(bus_, systemd_name, systemd_path, systemd_manager_interface, "Reload", nullptr, nullptr, nullptr);
    }

    std::vector<std::string> related_units(std::string const& unit, char const* relation) {
        std::vector<std::string> units;
        char** names = nullptr;
        sd_bus_get_property_strv(bus_, systemd_name, path_of(unit).c_str(), "org.freedesktop.systemd1.Unit", relation, nullptr,
                                 &names);
        for (char** name = names; name != nullptr && *name != nullptr; ++name) {
            units.emplace_back(*name);
            std::free(*name);
        }
        std::free(static_cast<void*>(names));
        return units;
    }

    std::uint64_t timeout_of(std::string const& unit, std::string const& property) {
        return microseconds(path_of(unit), systemd_service_interface, property);
    }
    std::uint64_t default_timeout(std::string const& property) {
        return microseconds(systemd_path, systemd_manager_interface, "Default" + property);
    }

private:
    // systemd loads a unit when its path is accessed.
    static std::string path_of(std::string const& unit) {
        char* encoded = nullptr;
        if (sd_bus_path_encode("/org/freedesktop/systemd1/unit", unit.c_str(), &encoded) < 0) return {};
        std::string path = encoded;
        std::free(encoded);
        return path;
    }
    std::uint64_t microseconds(std::string const& path, char const* interface, std::string const& property) {
        std::uint64_t value = 0;
        sd_bus_get_property_trivial(bus_, systemd_name, path.c_str(), interface, property.c_str(), nullptr, 't', &value);
        return value;
    }

    sd_bus* bus_ = nullptr;
};

// The same name as `systemd-escape --path --suffix=mount` prints.
std::string mount_unit_name(std::string const& mount_point) {
    std::string path = std::filesystem::path(mount_point).lexically_normal().relative_path();
    if (path.ends_with('/')) path.pop_back();
    std::string name;
    for (char const c : path) {
        auto const byte = static_cast<unsigned char>(c);
        bool const plain = (byte < 0x80 && std::isalnum(byte) != 0) || c == ':' || c == '_' || (c == '.' && !name.empty());
        if (c == '/')
            name += '-';
        else
            name += plain ? std::string(1, c) : fmt::format("\\x{:02x}", byte);
    }
    return name + ".mount";
}

std::string shutdown_order_text(SystemdQueries& systemd, Spec const& spec) {
    std::set<std::string> units = units_needed_by(spec);
    for (std::string const& unit : std::set(units))
        if (unit.ends_with(".timer") || unit.ends_with(".socket"))
            for (std::string& triggered : systemd.related_units(unit, "Triggers")) units.insert(std::move(triggered));
    std::string text = std::string(runtime_drop_in_title) + "[Unit]\n";
    for (std::string const& unit : units) {
        // systemd would resolve an ordering cycle by dropping one of the stop jobs, possibly clusterd's.
        auto const after = systemd.related_units(unit, "After");
        bool const cycle = unit == "clusterd.service" || std::find(after.begin(), after.end(), "clusterd.service") != after.end();
        if (!cycle) text += "After=" + unit + "\n";
    }
    return text;
}

// Empty if the unit's own timeout stays. It is never shortened, and a limit that the unit sets itself yields only to one that the
// configuration sets.
std::string timeout_line(SystemdQueries& systemd, std::string const& unit, std::string const& action, Duration wanted,
                         bool is_written) {
    std::string const property = "Timeout" + action + "USec";
    auto const wanted_us = static_cast<std::uint64_t>(to_ms(wanted)) * 1000;
    std::uint64_t const present_us = systemd.timeout_of(unit, property);
    bool const raise = present_us < wanted_us && (is_written || present_us == systemd.default_timeout(property));
    bool const raised_earlier = present_us == wanted_us;
    return raise || raised_earlier ? fmt::format("Timeout{}Sec={}ms\n", action, to_ms(wanted)) : std::string();
}

// The services that the configuration's socket resources start, under all their names.
std::set<std::string> socket_activated_services(SystemdQueries& systemd, Spec const& spec) {
    std::set<std::string> services;
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!descriptor_of(resource).names_unit || !resource.attributes.at("unit").ends_with(".socket")) continue;
            for (std::string const& service : systemd.related_units(resource.attributes.at("unit"), "Triggers"))
                for (std::string& name : systemd.related_units(service, "Names")) services.insert(std::move(name));
        }
    return services;
}

std::string activation_delay_lines(ResourceSpec const& resource) {
    return fmt::format("[Unit]\nWants={0}\nAfter={0}\n", "clusterd-activation-delay@" + resource.name + ".service");
}

std::string timeout_lines(SystemdQueries& systemd, ResourceSpec const& resource, std::string const& unit) {
    ResourceSpec const defaults;
    bool const obeys = obeys_unit(resource) && !attribute_is(resource, "runs", "both");  // Its driver raises the defaults.
    std::string lines;
    if (!obeys || resource.written.start)
        lines += timeout_line(systemd, unit, "Start", resource.online_timeout,
                              obeys || resource.online_timeout != defaults.online_timeout);
    if (!obeys || resource.written.stop)
        lines += timeout_line(systemd, unit, "Stop", resource.offline_timeout,
                              obeys || resource.offline_timeout != defaults.offline_timeout);
    return lines;
}

// The text of each drop-in, by the name of its directory.
std::map<std::string, std::string> wanted_runtime_drop_ins(SystemdQueries& systemd, Spec const& spec) {
    std::map<std::string, std::string> texts;
    texts[std::string(unit_files::shutdown_target) + ".d"] = shutdown_order_text(systemd, spec);
    std::set<std::string> const activated = socket_activated_services(systemd, spec);
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            if (!descriptor_of(resource).names_unit) continue;
            std::string const& unit = resource.attributes.at("unit");
            if (!unit.ends_with(".service")) continue;
            std::string lines = timeout_lines(systemd, resource, unit);
            if (activated.contains(unit)) lines += activation_delay_lines(resource);
            if (!lines.empty()) texts[unit + ".d"] = std::string(runtime_drop_in_title) + "[Service]\n" + lines;
        }
    return texts;
}

// True if a file has changed.
bool store_runtime_drop_ins(std::map<std::string, std::string> const& texts) {
    std::filesystem::path const root = unit_files::unit_directories().back();
    bool changed = false;
    for (auto const& directory : unit_files::entries_of_directory(root))
        if (!texts.contains(directory.filename()) && unit_files::remove_drop_in(directory / runtime_drop_in_name)) changed = true;
    for (auto const& [directory, text] : texts) {
        auto const file = root / directory / runtime_drop_in_name;
        if (unit_files::read_text(file) != text && unit_files::replace_text(file, text)) changed = true;
    }
    return changed;
}

}  // namespace

std::set<std::string> units_needed_by(Spec const& spec) {
    std::set<std::string> units;
    for (GroupSpec const& group : spec.groups)
        for (GroupCheckSpec const& check : group.checks)
            if (descriptor_of(check.health).names_unit) units.insert(check.health.attributes.at("unit"));
    for (GroupSpec const& group : spec.groups)
        for (ResourceSpec const& resource : group.resources) {
            for (std::string const& server : descriptor_of(resource).server_units) units.insert(server);
            if (descriptor_of(resource).names_unit) units.insert(resource.attributes.at("unit"));
            if (descriptor_of(resource).mounts) units.insert(mount_unit_name(resource.attributes.at("mount")));
            for (HealthSpec const& check : resource.health)
                if (descriptor_of(check).names_unit) units.insert(check.attributes.at("unit"));
        }
    return units;
}

void update_runtime_drop_ins(Spec const& spec) {
    SystemdQueries systemd;
    // A second pass is needed because an obsolete drop-in hides the unit's own timeout until it is removed.
    for (int pass = 0; pass < 2 && store_runtime_drop_ins(wanted_runtime_drop_ins(systemd, spec)); ++pass) systemd.reload();
}

void ask_systemd_to_reload() {
    SystemdQueries().reload();
}

}  // namespace clusterd
