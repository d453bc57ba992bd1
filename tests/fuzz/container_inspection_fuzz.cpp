// Any bytes as an engine's answers. A container that clusterd creates never gets a restart policy from its original's command.
#include "clusterd/features/protect/machine/containers/inspection.hpp"
#include "clusterd/features/protect/machine/containers/podman_command.hpp"
#include "clusterd/platform/machine/texts.hpp"

#include <cstdlib>

extern "C" int LLVMFuzzerTestOneInput(unsigned char const* data, std::size_t size) {
    using namespace clusterd::applications;
    std::string const text(reinterpret_cast<char const*>(data), size);
    for (char const* const engine : {"docker", "podman"})
        for (Container& container : containers_in(engine, text)) {
            write_creation(container, "image", {});
            own_files_in(text, container.mounts);
        }
    image_in(text);
    [[maybe_unused]] auto const network = network_in(text);
    [[maybe_unused]] auto const volume = volume_in(text);
    if (auto const command = read_podman_command(clusterd::machine::words_between(text, " ")))
        for (std::string const& option : command->options)
            if (option.starts_with("--restart=") || option == "--rm") std::abort();
    return 0;
}
