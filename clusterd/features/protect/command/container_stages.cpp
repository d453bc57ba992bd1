#include "clusterd/features/protect/command/container_stages.hpp"

#include "clusterd/core/model/text.hpp"
#include "clusterd/platform/machine/container_engine.hpp"
#include "clusterd/platform/machine/system.hpp"
#include "clusterd/platform/os/files.hpp"
#include "clusterd/platform/os/systemctl.hpp"
#include "config/attributes.hpp"
#include "config/edit/edits.hpp"
#include "config/edit/xml_text.hpp"
#include "config/resource_types/data_layout.hpp"
#include "config/text/sizes.hpp"

#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sodium.h>

#include <fcntl.h>
#include <algorithm>
#include <filesystem>

namespace clusterd::tool::protect {
namespace {

using applications::ContainerFacts;

// A larger part would hold up the decisions that share its connection.
constexpr std::size_t image_part_size = 1U << 20U;
constexpr int engines_stop_seconds = 10;

procedures::ContainerDefinitions definitions_of(std::vector<ContainerFacts> const& containers) {
    procedures::ContainerDefinitions definitions;
    for (ContainerFacts const& each : containers) definitions.push_back(each.definition);
    return definitions;
}

procedures::PreviewContainers::Reply containers_of_peer(procedures::MachinePair& pair, applications::Facts const& facts,
                                                        bool starts) {
    auto found = pair.nodes[1]->perform(procedures::PreviewContainers{definitions_of(facts.containers), starts});
    for (ContainerFacts const& each : facts.containers)
        if (procedures::HandedContainer const& container = each.definition.container;
            !each.is_managed && std::ranges::count(found.foreign, container.name) > 0)
            throw procedures::Stop{
                procedures::exit_refused,
                fmt::format("refused: {0} has a container {1} of its own. Save what you need of it, and remove it "
                            "there with '{2} rm --force {1}'",
                            pair.nodes[1]->name, container.name, container.engine)};
    return found;
}

// The archive has no name while it is sent, so that an interruption leaves nothing behind.
UniqueFd saved_image(procedures::ContainerDefinition const& definition) {
    std::filesystem::create_directories(data_directory);
    std::string const path = fmt::format("{}/outgoing-image.tar", data_directory);
    ::unlink(path.c_str());
    auto const saved =
        machine::ask_engine(definition.container.engine, {"save", "--output=" + path, definition.image}, std::chrono::hours(1));
    UniqueFd archive(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
    ::unlink(path.c_str());
    procedures::value_or_stop(saved);
    return archive;
}

// An image that is loaded into the other kind of store gets another id.
void require_same_image_store(procedures::MachinePair& pair, std::optional<bool> peer_uses_containerd) {
    constexpr char settings_file[] = "/etc/docker/daemon.json";
    auto const own = machine::docker_image_store();
    if (!own) return;
    auto const command = systemctl::property("docker.service", "ExecStart");
    std::string const settings = machine::text_of_file(settings_file) + (command ? *command : "");
    if (peer_uses_containerd.value_or(machine::new_docker_uses_containerd(*own, settings)) == own->is_containerd) return;
    std::string const& peer = pair.nodes[1]->name;
    throw procedures::Stop{
        procedures::exit_refused,
        fmt::format(
            R"(refused: Docker uses {} image store here, and {} the other one on {}, where the images would get other ids. )"
            R"(Add "features": {{"containerd-snapshotter": {}}} to {} {})",
            own->is_containerd ? "containerd's" : "its classic", peer_uses_containerd ? "uses" : "would use", peer,
            own->is_containerd, settings_file,
            peer_uses_containerd ? fmt::format("on both nodes, and restart Docker on {}. That hides its present images and "
                                               "containers",
                                               peer)
                                 : "here. That needs no restart, and the file is copied")};
}

// Someone has created these containers again, in a form that the cluster cannot start.
void replace_unfit_containers(procedures::MachinePair& pair, applications::Facts const& facts, std::string const& group) {
    procedures::ContainerDefinitions unfit;
    for (ContainerFacts const& each : facts.containers)
        if (each.is_managed && each.definition.must_be_replaced) unfit.push_back(each.definition);
    if (unfit.empty()) return;
    pair.say("Restarting the group " + group);
    pair.give({.verb = Verb::offline, .target = group});
    auto const failure = pair.attempt([&] { pair.nodes[0]->perform(procedures::SeizeContainers{unfit}); });
    pair.give({.verb = Verb::online, .target = group});
    if (failure) throw procedures::Stop{*failure};
}

int checked_port_of(ContainerFacts const& container, std::string const& address) {
    std::set<int> ports;
    for (auto const& [listening, port] : container.listeners)
        if (listening.empty() || listening == address || (listening == "0.0.0.0" && address.find(':') == std::string::npos))
            ports.insert(port);
    return ports.empty() || address.empty() ? 0 : *ports.begin();
}

}  // namespace

void preview_containers(procedures::MachinePair& pair, applications::Facts const& facts, applications::Plan& plan) {
    if (facts.containers.empty()) return;
    auto found = containers_of_peer(pair, facts, false);
    if (std::ranges::any_of(facts.containers, [&found](ContainerFacts const& each) {
            return each.definition.container.engine == "docker" &&
                   std::ranges::count(found.missing_images, each.definition.image) > 0;
        }))
        require_same_image_store(pair, found.uses_containerd_store);
    for (ContainerFacts const& each : facts.containers) {
        std::string const& name = each.definition.container.name;
        if (std::erase(found.missing_images, each.definition.image) > 0)
            plan.images.push_back(fmt::format("{} ({})", each.image, disk_size_text(each.image_bytes)));
        if (each.is_managed && (each.definition.must_be_replaced || std::ranges::count(found.missing, name) > 0))
            plan.renewed.push_back(name);
    }
}

void send_archive(procedures::Machine& peer, int archive) {
    for (std::int64_t offset = 0;;) {
        std::string const part = procedures::value_or_stop(os::read_up_to(archive, image_part_size));
        if (part.empty()) break;
        std::string text(sodium_base64_encoded_len(part.size(), sodium_base64_VARIANT_ORIGINAL), '\0');
        sodium_bin2base64(text.data(), text.size(), reinterpret_cast<unsigned char const*>(part.data()), part.size(),
                          sodium_base64_VARIANT_ORIGINAL);
        text.pop_back();
        peer.perform(procedures::StoreImagePart{offset, std::move(text)});
        offset += std::ssize(part);
    }
}

void copy_containers(procedures::MachinePair& pair, applications::Facts const& facts, applications::Plan const& plan) {
    if (plan.containers.empty() && plan.renewed.empty()) return;
    procedures::Machine& peer = *pair.nodes[1];
    auto found = containers_of_peer(pair, facts, true);
    for (ContainerFacts const& each : facts.containers) {
        if (std::erase(found.missing_images, each.definition.image) == 0) continue;
        pair.say(fmt::format("Copying the image {} to {}", each.image, peer.name));
        send_archive(peer, saved_image(each.definition).get());
        peer.perform(procedures::LoadImage{each.definition.container.engine, each.definition.image});
    }
    peer.perform(procedures::CreateContainers{definitions_of(facts.containers)});
    replace_unfit_containers(pair, facts, plan.group);
}

void seize_containers(procedures::MachinePair& pair, applications::Plan const& plan) {
    if (!plan.containers.empty()) pair.nodes[0]->perform(procedures::SeizeContainers{definitions_of(plan.containers)});
}

std::vector<procedures::HandedContainer> handed_containers(applications::Plan const& plan, GroupSpec const& group) {
    std::vector<procedures::HandedContainer> containers;
    for (ContainerFacts const& each : plan.containers) {
        procedures::HandedContainer& container = containers.emplace_back(each.definition.container);
        for (ResourceSpec const& resource : group.resources)
            if (Attributes const given(resource.attributes);
                given.text("engine") == container.engine && given.text("container") == container.name)
                container.resource = resource.name;
    }
    return containers;
}

// Each container starts after the one that was created before it. It may exit until that one is ready, as under its old policy.
procedures::Texts container_elements(applications::Plan const& plan, procedures::Texts const& names, procedures::Texts const& base,
                                     std::string const& address) {
    std::string const host = address.substr(0, address.find('/'));
    procedures::Texts lines;
    for (std::size_t index = 0; index < plan.containers.size(); ++index) {
        ContainerFacts const& facts = plan.containers[index];
        procedures::HandedContainer const& container = facts.definition.container;
        editing::Attributes attributes{{"name", names[index]}, {"engine", container.engine}, {"container", container.name}};
        if (!container.former_unit.empty()) attributes.emplace_back("former-unit", container.former_unit);
        attributes.emplace_back("former-restart", container.former_restart);
        if (facts.stop_seconds > engines_stop_seconds) {
            int const seconds = std::min(facts.stop_seconds, 3600);
            attributes.emplace_back("stop-timeout", fmt::format("{}s", seconds));
            attributes.emplace_back("offline-timeout", fmt::format("{}s", std::max(seconds + 30, 300)));
        }
        std::string const needed = index == 0 ? fmt::format("{}", fmt::join(base, " ")) : names[index - 1];
        if (!needed.empty()) attributes.emplace_back("depends", needed);
        procedures::Texts inner;
        if (int const port = checked_port_of(facts, host); port != 0) inner.push_back(editing::port_check_line(host, port));
        if (index > 0) inner.push_back(editing::start_tag("restart", {{"limit", "15"}, {"period", "2min"}, {"delay", "2s"}}, true));
        lines.push_back(editing::start_tag("container", attributes, inner.empty()));
        for (std::string const& line : inner) lines.push_back("\t" + line);
        if (!inner.empty()) lines.emplace_back("</container>");
    }
    return lines;
}

}  // namespace clusterd::tool::protect
