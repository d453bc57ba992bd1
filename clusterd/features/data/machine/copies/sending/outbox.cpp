#include "clusterd/features/data/machine/copies/sending/outbox.hpp"

#include "clusterd/features/data/machine/files/disk/disk.hpp"
#include "clusterd/platform/os/files.hpp"

#include <fcntl.h>
#include <cstdlib>

namespace clusterd::copying {
namespace {

constexpr std::size_t bytes_in_a_batch = 512U << 10U;
constexpr std::size_t batches_in_memory = 16;

}  // namespace

void RecordOutbox::add(Record const& record) {
    ++count_;
    append_record(batch_.records, record);
    if (batch_.records.size() >= bytes_in_a_batch) end_batch();
}

void RecordOutbox::end_batch() {
    RecordsCall batch = std::exchange(batch_, {});
    if (!is_held_) return send_(batch);
    if (held_.size() < batches_in_memory) return held_.push_back(std::move(batch));
    if (!overflow_) {
        std::string path = directory_ + "/%outgoing-XXXXXX";
        overflow_ = UniqueFd(::mkostemp(path.data(), O_CLOEXEC));
        if (overflow_) ::unlink(path.c_str());
    }
    if (!overflow_ || !os::write_all(overflow_.get(), batch.records)) files::fail_to("store the changes in", directory_);
}

void RecordOutbox::flush() {
    is_held_ = false;
    RecordsCall const last = std::exchange(batch_, {});
    for (RecordsCall const& batch : std::exchange(held_, {})) send_(batch);
    if (UniqueFd const overflow = std::move(overflow_)) {
        read_records(overflow.get(), directory_, [this](Record const& record) { add(record); });
        end_batch();
    }
    if (!last.records.empty()) send_(last);
}

}  // namespace clusterd::copying
