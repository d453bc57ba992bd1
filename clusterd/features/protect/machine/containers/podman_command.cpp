#include "clusterd/features/protect/machine/containers/podman_command.hpp"

#include "clusterd/platform/machine/texts.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace clusterd::applications {
namespace {

using procedures::Texts;

// Each list has a space before and after every name. All other options take a value.
constexpr std::string_view podman_switches =
    " -d -i -t -P -q --detach --interactive --tty --publish-all --quiet --rm --rmi --replace --init --privileged --read-only"
    " --read-only-tmpfs --no-healthcheck --no-hosts --no-hostname --oom-kill-disable --env-host --http-proxy --sig-proxy "
    "--tls-verify"
    " --disable-content-trust --rootfs --passwd --unsetenv-all --syslog --noout ";
constexpr std::string_view options_of_starter =
    " --rm --rmi --restart --cidfile --sdnotify --cgroups --requires --pod --pod-id-file --health-on-failure --preserve-fds ";
constexpr std::string_view replaced_podman_options =
    " -d --detach --replace --name --conmon-pidfile --pidfile --sig-proxy --detach-keys -a --attach --pull --passwd --authfile -v "
    "--volume"
    " --volumes-from -e --env --env-file --env-host --env-merge -l --label --label-file -h --hostname ";

struct PodmanOption {
    std::string name;
    std::optional<std::string> value;

    bool is_in(std::string_view list) const { return list.find(" " + name + " ") != std::string_view::npos; }
    bool has_part(std::string_view part) const {
        return std::ranges::count(machine::words_between(value.value_or(""), ":,"), part) > 0;
    }
};

// Reads the options in the word at `next`, as in -itp80:80, and moves past them.
void take_podman_options(Texts const& words, std::size_t& next, std::vector<PodmanOption>& options) {
    std::string rest = words[next++];
    while (!rest.empty()) {
        std::size_t const length = rest.starts_with("--") ? std::min(rest.find('='), rest.size()) : 2;
        PodmanOption option{rest.substr(0, length), std::nullopt};
        rest.erase(0, length);
        std::size_t const skipped = rest.starts_with('=') ? 1 : 0;
        if (skipped > 0 || (!rest.empty() && !option.is_in(podman_switches)))
            option.value = std::exchange(rest, {}).substr(skipped);
        else if (!option.is_in(podman_switches) && next < words.size())
            option.value = words[next++];
        if (!rest.empty()) rest.insert(0, "-");
        options.push_back(std::move(option));
    }
}

std::string obstacle_in_option(PodmanOption const& option) {
    if (option.name == "--secret") return "podman's secrets cannot be copied. Mount the secret as a file, or use --env-file";
    if (option.name == "--rootfs") return "it has no image. Make one with 'podman import'";
    if (option.name == "--userns" && option.has_part("auto"))
        return "with --userns=auto, its files would get other owners on the other node. Use --uidmap and --gidmap";
    if (option.is_in(" -v --volume ") && (option.has_part("O") || option.has_part("idmap")))
        return "it has an overlay or an ID-mapped volume. Use a plain volume";
    return {};
}

}  // namespace

Result<PodmanCommand> read_podman_command(Texts const& words) {
    std::vector<PodmanOption> options;
    bool has_verb = false;
    std::size_t next = 1;
    while (next < words.size()) {
        std::string const& word = words[next];
        if (word.size() > 1 && word.starts_with('-') && word != "--") {
            take_podman_options(words, next, options);
        } else if (has_verb) {
            next += word == "--" ? 2U : 1U;
            break;
        } else if (word == "run" || word == "create" || word == "container") {
            has_verb = word != "container";
            ++next;
        } else {
            break;
        }
    }
    if (!has_verb || next > words.size())
        return Error{
            "it was not made by 'podman run' or 'podman create', so podman does not say how to create it again. Create it "
            "with one of these"};
    PodmanCommand command{.program = {words.begin() + static_cast<std::ptrdiff_t>(next), words.end()}};
    for (PodmanOption const& option : options) {
        if (std::string const obstacle = obstacle_in_option(option); !obstacle.empty()) return Error{obstacle};
        bool const is_starters =
            option.is_in(options_of_starter) || (option.name == "--log-driver" && option.has_part("passthrough"));
        bool const is_volume = option.name == "--mount" && !option.has_part("type=tmpfs") && !option.has_part("type=devpts");
        command.needs_its_starter |= is_starters;
        if (!is_starters && !is_volume && !option.is_in(replaced_podman_options))
            command.options.push_back(option.value ? option.name + "=" + *option.value : option.name);
    }
    return command;
}

}  // namespace clusterd::applications
