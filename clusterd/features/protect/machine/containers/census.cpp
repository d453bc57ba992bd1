#include "clusterd/features/protect/machine/containers/census.hpp"

#include "clusterd/features/protect/machine/containers/inspection.hpp"
#include "clusterd/features/protect/machine/processes.hpp"
#include "clusterd/platform/machine/container_engine.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/machine/texts.hpp"
#include "config/attributes.hpp"
#include "config/edit/edits.hpp"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace clusterd::applications {
namespace {

[[noreturn]] void refuse_containers(std::string const& why) {
    throw procedures::Stop{procedures::exit_refused, "refused: " + why};
}

// A container may vanish between the two questions.
std::vector<Container> containers_of_engine(std::string const& engine) {
    for (int attempt = 0;; ++attempt) {
        auto const listed = machine::ask_engine(engine, {"ps", "--all", "--quiet", "--no-trunc"}, std::chrono::seconds(30));
        Texts arguments = machine::words_between(listed ? *listed : "", "\n");
        if (arguments.empty()) return {};
        arguments.insert(arguments.begin(), {"container", "inspect"});
        auto const inspected = machine::ask_engine(engine, arguments);
        if (inspected) return containers_in(engine, *inspected);
        if (attempt == 2) throw procedures::Stop{procedures::exit_failed, inspected.error()};
    }
}

void require_replaceable(Starter const& starter) {
    if (!starter.other_program.empty())
        refuse_containers(
            fmt::format("{} runs both containers and the program {}. Give the containers a unit of their own, and name "
                        "both units",
                        starter.unit, starter.other_program));
}

void refuse_if_rootless(std::string const& name) {
    if (std::string const owner = rootless_owner_of(name); !owner.empty())
        refuse_containers(
            fmt::format("{} runs in rootless podman under the account {}, where the cluster could not keep it from "
                        "running on both nodes. Move it and its volumes to root's podman, and repeat the command",
                        name, owner));
}

}  // namespace

ContainerCensus::ContainerCensus() {
    bool has_any_engine = false;
    for (char const* const engine : {"docker", "podman"}) {
        if (!machine::has_engine(engine)) continue;
        has_any_engine = true;
        std::ranges::move(containers_of_engine(engine), std::back_inserter(containers_));
    }
    if (!has_any_engine) return;
    std::ranges::stable_sort(containers_, {}, &Container::created);
    starters_ = container_starters();
    for (Container const& container : containers_)
        for (Starter const& starter : starters_)
            if (starts(starter, container, containers_)) starter_by_id_.try_emplace(container.id, &starter);
}

template <class Test>
bool ContainerCensus::choose_all(Test const& test) {
    bool has_match = false;
    for (Container const& container : containers_)
        if (container.is_running && test(container)) {
            chosen_.insert(container.id);
            has_match = true;
        }
    return has_match;
}

bool ContainerCensus::choose(std::string const& name) {
    if (std::string const unit = editing::unit_name(name);
        unit == "docker.service" || unit == "containerd.service" || unit == "podman.service")
        refuse_containers(name +
                          " is an engine, which each node runs for itself. Name a Compose project, a container, or its unit");
    if (machine::program_path("docker").empty() && !machine::has_engine("podman")) return false;
    auto properties = properties_of(editing::unit_name(name));
    if (auto const starter = std::ranges::find(starters_, properties["Id"], &Starter::unit); starter != starters_.end()) {
        if (choose_all([&](Container const& each) { return starter_of(each) == &*starter; })) return true;
        refuse_if_rootless(starter->unit);
        if (!starter->other_program.empty()) unclear_units_.push_back(starter->unit);
        if (!starter->other_program.empty() || !starter->is_active) return false;
        unexplained_ = &*starter;
        return true;
    }
    if (properties["ActiveState"] == "active") return false;
    if (choose_all([&name](Container const& each) { return each.project() == name; })) return true;
    if (choose_all([&name](Container const& each) { return each.name() == name; })) return true;
    refuse_if_rootless(name);
    if (std::ranges::any_of(containers_, [&name](Container const& each) { return each.name() == name || each.project() == name; }))
        refuse_containers(name + " is not running here. Run the command where the application runs, or start it");
    if (std::string const owner = properties["LoadState"] == "loaded" ? "" : owner_of_rootless_docker(); !owner.empty())
        refuse_containers(
            fmt::format("root has no service, project or container {}. If it runs in the rootless Docker of {}, move it "
                        "and its volumes to root's engine, where the cluster can end it",
                        name, owner));
    return false;
}

void ContainerCensus::choose_unit(std::string const& unit) {
    choose_all([&](Container const& each) { return starter_of(each) != nullptr && starter_of(each)->unit == unit; });
}

void ContainerCensus::choose_resources(GroupSpec const& group) {
    choose_all([&group](Container const& each) { return resource_of_container(group, each) != nullptr; });
}

void ContainerCensus::complete() {
    if (unexplained_ != nullptr) {
        if (chosen_.empty())
            refuse_containers(
                fmt::format("{0} runs a container engine, but none of root's running containers is known to be its "
                            "own. Name its container or Compose project too, as in 'clusterctl protect {0} NAME'",
                            unexplained_->unit));
        for (std::string const& id : chosen_) starter_by_id_.try_emplace(id, unexplained_);
    }
    for (std::size_t known = 0; std::exchange(known, chosen_.size()) != chosen_.size();)
        for (Container const& chosen : containers_) {
            if (!is_chosen(chosen)) continue;
            choose_all([&](Container const& other) {
                auto const is_partner = [this](Container const& user, Container const& used) {
                    return std::ranges::any_of(user.partners,
                                               [&](std::string const& each) { return find(user.engine(), each) == &used; });
                };
                bool const shares_project = !chosen.project().empty() && other.project() == chosen.project() &&
                                            other.engine() == chosen.engine() && other.label("com.docker.compose.oneoff") != "True";
                if (shares_project && starter_of(chosen) != nullptr) starter_by_id_.try_emplace(other.id, starter_of(chosen));
                return shares_project || is_partner(chosen, other) || is_partner(other, chosen) ||
                       (starter_of(chosen) != nullptr && starter_of(other) == starter_of(chosen));
            });
        }
    for (Container const& container : containers_)
        if (is_chosen(container) && starter_of(container) != nullptr) require_replaceable(*starter_of(container));
}

Starter const* ContainerCensus::starter_of(Container const& container) const {
    auto const found = starter_by_id_.find(container.id);
    return found == starter_by_id_.end() ? nullptr : found->second;
}

Container const* ContainerCensus::find(std::string const& engine, std::string const& reference) const {
    constexpr std::size_t shortest_id = 12;
    auto const found = std::ranges::find_if(containers_, [&](Container const& each) {
        return each.engine() == engine &&
               (each.name() == reference || (reference.size() >= shortest_id && each.id.starts_with(reference)));
    });
    return found == containers_.end() ? nullptr : &*found;
}

ResourceSpec const* resource_of_container(GroupSpec const& group, Container const& container) {
    auto const found = std::ranges::find_if(group.resources, [&container](ResourceSpec const& each) {
        Attributes const given(each.attributes);
        return each.type == "container" && given.text("engine") == container.engine() &&
               given.text("container", "clusterd-" + each.name) == container.name();
    });
    return found == group.resources.end() ? nullptr : &*found;
}

}  // namespace clusterd::applications
