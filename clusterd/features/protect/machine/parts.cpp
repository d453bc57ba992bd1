#include "clusterd/features/protect/machine/parts.hpp"

#include "clusterd/features/protect/machine/database_paths.hpp"
#include "clusterd/features/protect/machine/places.hpp"
#include "config/edit/edits.hpp"
#include "config/file_sets.hpp"

#include <fmt/format.h>
#include <algorithm>

namespace clusterd::applications {
namespace {

constexpr char const* left_out_reason = "you have left it out";

std::string kind_of_state(std::string const& state) {
    if (state.starts_with(link_state)) return "link";
    return state == directory_state ? directory_state : file_state;
}

class Accountant {
public:
    Accountant(Facts const& facts, Plan const& plan, ProtectOptions const& requested, Spec const& spec)
        : facts_(facts), plan_(plan), requested_(requested), spec_(spec), data_(places_that_follow(spec)), files_(plan.files) {
        data_.insert(data_.end(), plan.data.begin(), plan.data.end());
        for (FileSet const& set : file_sets(spec)) files_.push_back(set.files);
    }

    std::vector<Part> run() {
        for (auto const& [path, named] : facts_.named) add_path(path, named);
        add_services();
        for (JobFacts const& job : facts_.jobs) {
            bool const stays = is_left_out(job.name) && group_of_unit(spec_, job.name) == nullptr;
            add(job.name, "job", stays ? Fate::stays : Fate::follows, stays ? left_out_reason : "it runs on the owner");
        }
        for (Names const* const packages : {&facts_.packages, &plan_.packages})
            for (std::string const& package : *packages) add_package(package);
        for (AddedCertificate const& each : facts_.certificates)
            if (is_left_out(each.name))
                add(each.name, "certificate", Fate::stays, left_out_reason);
            else
                parts_[each.name] = {each.name, "certificate", Fate::equal, "both nodes trust " + each.description, trusted_state};
        for (LeftBehind const& each : plan_.left) {
            Part& part = parts_.try_emplace(each.name, Part{each.name, each.name.starts_with('/') ? directory_state : "service"})
                             .first->second;
            part = {part.name, part.kind, Fate::at_risk, each.reason};
        }
        std::vector<Part> parts;
        parts.reserve(parts_.size());
        for (auto& entry : parts_) parts.push_back(std::move(entry.second));
        return parts;
    }

private:
    using Verdict = std::pair<Fate, std::string>;

    void add(std::string const& name, char const* kind, Fate fate, std::string reason) {
        parts_[name] = {name, kind, fate, std::move(reason)};
    }

    bool is_left_out(std::string const& name) const {
        return std::ranges::any_of(requested_.without, [&name](std::string const& each) { return lies_within(name, each); });
    }

    void add_services() {
        for (UnitFacts const& unit : facts_.units)
            add(unit.name, "service", Fate::follows, unit.reason.empty() ? "the cluster runs it" : unit.reason);
        for (ServerFacts const& server : facts_.servers) add_server(server);
        for (ClientFacts const& client : facts_.clients)
            add(client.unit, "service", Fate::stays, client.is_monitor ? "it monitors this node" : left_out_reason);
        for (std::string const& step : facts_.steps) add(step, "service", Fate::follows, "a unit of the application pulls it in");
        for (std::string const& unit : plan_.staying) add(unit, "service", Fate::stays, "it runs only on this node");
        for (std::string const& unit : plan_.on_both)
            if (!unit.empty()) add(unit, "service", Fate::equal, "each node runs its own");
    }

    void add_package(std::string const& package) {
        std::string const name = std::string(package_prefix) + package;
        if (is_left_out(name)) return add(name, "package", Fate::stays, left_out_reason);
        parts_[name] = {name, "package", Fate::equal, "it is installed on both nodes", "installed", {.is_used = true}};
    }

    void add_server(ServerFacts const& server) {
        if (std::ranges::count(plan_.databases, server.unit) > 0 || server.group == plan_.group)
            return add(server.unit, "service", Fate::follows, "it is in the group");
        if (!parts_.contains(server.unit))
            add(server.unit, "service", Fate::stays,
                is_left_out(server.unit) ? left_out_reason : "no connection, library or setting of the application refers to it");
    }

    void add_path(std::string const& path, NamedPath const& named) {
        Part& part = parts_[path] = {.name = path, .kind = kind_of_state(named.state), .facts = named};
        if (std::string const database = database_of_path(facts_, plan_, path); !database.empty() && zone_of(path) != Zone::log)
            return add(path, kind_of_state(named.state).c_str(), Fate::follows, "it belongs to " + database);
        std::tie(part.fate, part.reason) = verdict_on(part);
        if (part.fate == Fate::equal) part.expected = named.state;
        // Its contents may change at any moment, and their own mechanism compares them.
        if (part.fate == Fate::follows && data_around(path).empty())
            part.expected = part.kind == file_state || plan_.unit_copies.contains(path) ? file_state : named.state;
    }

    std::string data_around(std::string const& path) const {
        auto const data = std::ranges::find_if(data_, [&path](std::string const& each) { return lies_within(path, each); });
        return data == data_.end() ? "" : *data;
    }

    Verdict verdict_on(Part const& part) const {
        std::string const& path = part.name;
        auto const risk =
            std::ranges::find_if(plan_.left, [&path](LeftBehind const& each) { return lies_within(path, each.name); });
        std::string const data = data_around(path);
        if (risk != plan_.left.end() && data.size() <= risk->name.size()) return {Fate::at_risk, "it is in " + risk->name};
        if (!data.empty()) return {Fate::follows, "it is in the data " + data};
        for (FilesSpec const& files : files_) {
            if (covers(files, path)) return {Fate::follows, files.path + " is kept equal"};
            if (lies_within(path, files.path)) return {Fate::stays, "it is excluded from " + files.path};
        }
        if (is_left_out(path)) return {Fate::stays, left_out_reason};
        if (std::string reason = reason_to_stay(part); !reason.empty()) return {Fate::stays, std::move(reason)};
        if (!part.facts.package.empty() && part.kind != directory_state)
            return {Fate::equal, "it comes from the package " + part.facts.package};
        return {Fate::equal, "both nodes have this " + part.kind};
    }

    std::string reason_to_stay(Part const& part) const {
        Zone const zone = zone_of(part.name);
        if (!part.facts.stays.empty()) return part.facts.stays;
        if (part.kind == "link" && part.name.starts_with("/etc/alternatives/"))
            return part.facts.state.starts_with(std::string(link_state) + "/run/") ? "it leads to a file of a running service" : "";
        if (zone == Zone::machine || objection_to_path(part.name, {"*"})) return "each machine needs its own";
        if (part.facts.state.starts_with(std::string(link_state) + "private/")) return "systemd makes it at each start";
        if (part.kind == "link" && std::ranges::any_of(plan_.services, [&part](UnitFacts const& unit) {
                return !unit.linked_file.empty() && part.name == "/etc/systemd/system/" + unit.name;
            }))
            return "disabling the unit removes it, so both nodes get this link in /usr/local/lib/systemd/system";
        if (part.kind == "link") return {};
        if (zone == Zone::log || zone == Zone::cache || (zone == Zone::state && part.name.find("/.cache") != std::string::npos))
            return "each node has its own logs and caches";
        if (!part.facts.state.starts_with(part.kind)) return "it is a socket, a pipe or a device";
        auto const* const tree = tree_around(facts_, part.name);
        return tree == nullptr ? "" : reason_of_tree(tree->first, tree->second);
    }

    static std::string reason_of_tree(std::string const& path, PathFacts const& tree) {
        if (tree.is_remote) return "it is on a network filesystem";
        if (tree.is_local) return "each node has its own " + path;
        if (!tree.other_package.empty()) return fmt::format("the package {} keeps it on each node", tree.other_package);
        if (treatment_of(path, tree) != Treatment::none) return {};
        if (!tree.other_user.empty()) return "it belongs to " + tree.other_user;
        return tree.clue == Clue::suspected ? "only a file or link that the application can change leads there" : "";
    }

    Facts const& facts_;
    Plan const& plan_;
    ProtectOptions const& requested_;
    Spec const& spec_;
    Texts data_;
    std::vector<FilesSpec> files_;
    std::map<std::string, Part> parts_;
};

}  // namespace

std::vector<Part> parts_of(Facts const& facts, Plan const& plan, ProtectOptions const& requested, Spec const& spec) {
    return Accountant(facts, plan, requested, spec).run();
}

AddedCertificate const* certificate_of(Part const& part, Facts const& facts) {
    auto const found = std::ranges::find(facts.certificates, part.name, &AddedCertificate::name);
    return found == facts.certificates.end() ? nullptr : &*found;
}

procedures::DescribeParts question_about(std::vector<Part> const& parts) {
    procedures::DescribeParts question;
    Names packages;
    for (Part const& part : parts) {
        if (part.expected.empty()) continue;
        if (part.kind == file_state && part.expected != file_state) question.hashed.push_back(part.name);
        if (!part.facts.package.empty()) packages.insert(std::string(package_prefix) + part.facts.package);
        part.kind == "package" ? (void)packages.insert(part.name) : question.names.push_back(part.name);
    }
    question.names.insert(question.names.end(), packages.begin(), packages.end());
    return question;
}

std::string difference_of(Part const& part, PartStates const& states, std::string const& node) {
    auto const state_of = [&states](std::string const& name) { return states.contains(name) ? states.at(name) : ""; };
    std::string const state = state_of(part.name);
    if (part.expected.empty() || state == part.expected) return {};
    if (part.kind == "package") return state.empty() ? "it is not installed on " + node : "";
    // Another version of the package has other files.
    if (!part.facts.package.empty() && !part.facts.version.empty()) {
        std::string const version = state_of(std::string(package_prefix) + part.facts.package);
        if (!version.empty() && version != part.facts.version) return {};
    }
    if (state.empty()) return "it is missing on " + node;
    if (part.kind == file_state && kind_of_state(state) == file_state) return "it has other contents or rights on " + node;
    return fmt::format("it is a {} here, but a {} on {}", part.kind == "link" ? part.expected : part.kind,
                       state.starts_with(link_state) ? state : kind_of_state(state), node);
}

}  // namespace clusterd::applications
