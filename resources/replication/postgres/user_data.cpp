#include "resources/replication/postgres/user_data.hpp"

#include "clusterd/platform/os/clock.hpp"

#include <utility>

namespace clusterd::postgres {

void UserDataWatch::look(bool is_adopted, CopyState& state, Instant deadline) {
    constexpr Duration check_interval = std::chrono::seconds(1);
    if (std::exchange(role_, state.role) != state.role) answer_.reset();
    if (state.role != CopyRole::primary && state.role != CopyRole::replica) {
        state.has_data = !installation_.data.is_empty();
        return;
    }
    if (!answer_ || (!*answer_ && boot_now() >= next_check_)) {
        auto const objects = server_.has_user_objects(deadline);
        answer_ = objects ? std::optional(*objects) : std::nullopt;
        next_check_ = boot_now() + check_interval;
    }
    state.has_data = answer_.value_or(true);
    bool const was_too_slow = !answer_ && ms_left(deadline) <= 0;
    if (!was_too_slow || state.role != CopyRole::replica || state.following || (is_adopted && !state.foreign)) return;
    state.role = CopyRole::starting;
    state.message = "checking whether the copy has data";
}

}  // namespace clusterd::postgres
