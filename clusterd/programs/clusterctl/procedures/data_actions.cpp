#include "clusterd/programs/clusterctl/procedures/data_actions.hpp"

#include "clusterd/platform/os/clock.hpp"
#include "clusterd/programs/clusterctl/client/ask_duty.hpp"
#include "clusterd/programs/clusterctl/procedures/terminal_pair.hpp"
#include "clusterd/wire/actions/applications.hpp"
#include "clusterd/wire/actions/containers.hpp"
#include "clusterd/wire/actions/data.hpp"
#include "clusterd/wire/actions/units.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <thread>

namespace clusterd::tool {
namespace {

// A node refuses some actions until it has activated the configuration without the resource.
constexpr Duration activation_patience = std::chrono::seconds(30);

std::string perform_on_data(std::string const& socket, std::string const& node, procedures::PackedAction const& action) {
    using namespace procedures;
    Instant const began = boot_now();
    std::string const request = pack(DataRequest{fmt::format("{}-{}", ::getpid(), began.ns), action});
    bool const follows_removal =
        action.name == RetireData::name || action.name == StartReleasedUnit::name || action.name == ReleaseContainers::name;
    for (Daemon daemon(socket);; throw_if_interrupted()) {
        Reply const reply = try_duty(daemon, "data/perform", request, node);
        if (reply.status == 409 && follows_removal && boot_now() < began + activation_patience) {
            std::this_thread::sleep_for(std::chrono::milliseconds(200));
            continue;
        }
        if (!reply.ok()) throw failure_of(reply);
        auto const answer = unpack<ActionAnswer>(reply.body);
        if (!answer.error.empty()) throw Stop{exit_failed, fmt::format("on {}, {}", node, answer.error)};
        if (!answer.reply.empty()) return answer.reply;
    }
}

template <class... Actions>
void offer_each(procedures::Performer& performer, std::string const& socket, std::string const& node) {
    (performer.offer<Actions>([socket, node](Actions const& action) {
        return procedures::unpack<typename Actions::Reply>(perform_on_data(socket, node, packed(action)));
    }),
     ...);
}

}  // namespace

void offer_data_duty(procedures::Performer& performer, std::string const& socket, std::string const& node) {
    using namespace procedures;
    offer_each<PreviewContainers, StoreImagePart, LoadImage, CreateContainers, SeizeContainers, ReleaseContainers>(performer,
                                                                                                                   socket, node);
    offer_each<LookAtData, ResolveDataPath, MeasureData, InspectDataTarget, PrepareData, RetireData, CopyDataBack, DiscardCopyBack,
               UncoverData, StartReleasedUnit, ReleaseJobs>(performer, socket, node);
    offer_each<PreviewEquipment, Equip, ReloadUnitFiles, ChangeUnits>(performer, socket, node);
}

}  // namespace clusterd::tool
