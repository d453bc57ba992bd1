#include "clusterd/features/data/job/disks/encryption.hpp"
#include "clusterd/features/data/job/jobs.hpp"
#include "resources/data/added_disks.hpp"
#include "resources/data/data_home.hpp"
#include "resources/data/data_survey.hpp"

namespace clusterd::procedures {

void offer_data_actions(Performer& performer) {
    performer.offer<LookAtData>([](auto const& action) { return DataHome(action.place).facts(); });
    performer.offer<ResolveDataPath>([](auto const& action) { return resolve_data_path(action.path); });
    performer.offer<MeasureData>([](auto const& action) { return measure_data(action.path); });
    performer.offer<FindEncryption>(disks::find_encryption);
    performer.offer<InspectDataTarget>(inspect_data_target);
    performer.offer<PrepareData>([](auto const& action) { return DataHome(action.place).lock().prepare(); });
    performer.offer<RetireData>(
        [](auto const& action) { return DataHome(action.place).lock().retire(action.keeps_partial.value_or(false)); });
    performer.offer<YieldDataDisk>([](auto const& action) { DataHome(action.place).lock().yield_disk(); });
    performer.offer<FindAddedDisks>([](auto const& action) { return disks_added_to(action.path); });
    performer.offer<AdoptDisk>(adopt_added_disk);
    performer.offer<TransferData>([](auto const& action) { return DataHome(action.place).lock().transfer(action.stage); });
    performer.offer<CopyDataBack>([](auto const& action) { return DataHome(action.place).lock().copy_back(action.is_last); });
    performer.offer<DiscardCopyBack>([](auto const& action) { DataHome(action.place).lock().discard_copy_back(); });
    performer.offer<UncoverData>([](auto const& action) { DataHome(action.place).lock().uncover(); });
}

}  // namespace clusterd::procedures
