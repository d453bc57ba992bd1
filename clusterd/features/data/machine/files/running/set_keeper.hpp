// Looks after one set of files on this node: it decides when to scan and to compare, and answers the peer and the operator.
// Each set has its own thread, so a slow validation or a hung filesystem delays no other set.
#pragma once

#include "clusterd/features/data/machine/files/exchange/exchange.hpp"
#include "clusterd/features/data/machine/files/exchange/replica.hpp"
#include "clusterd/features/data/machine/files/running/mailbox.hpp"
#include "clusterd/features/data/machine/files/running/recent_edits.hpp"
#include "clusterd/features/data/machine/files/running/validator.hpp"
#include "clusterd/features/data/machine/files/running/watcher.hpp"

#include <memory>

namespace clusterd::files {

class SetKeeper {
public:
    // They are called on the set's thread.
    struct Outputs {
        std::function<void(JobNote const&)> note;
        std::function<void(Parcel const&)> parcel;
        std::function<void()> changed;
    };

    SetKeeper(JobSetup const& job, SetSetup const& setup, Admission& admission, Outputs outputs);
    [[noreturn]] void run();

    // These four are for any thread.
    void write_admitted_change();
    void post(Letter letter) { mailbox_.post(std::move(letter)); }
    FileSet const& set() const { return set_; }
    Hash const& key() const { return key_; }  // It is equal on nodes that agree on what belongs to the set.

private:
    Replica& replica();
    void attempt(std::function<void()> const& work);
    void read_one_letter();
    void do_what_is_due();
    void follow(Situation const& next);
    void take(Parcel const& parcel);
    void scan();
    void compare();
    void take_result(Exchange const& finished);
    Rejection test_arrivals(std::vector<Arrival> const& arrivals) const;
    Instant lag_due() const;
    void validate_alone();
    void reload();
    Exchange new_exchange();
    Parcel round_trip(Parcel parcel);
    void answer(JobRequest const& request);
    void begin_delivery(std::int64_t request);
    void end_delivery();
    void answer_with_peer(JobRequest const& request, SetReport& report);
    void publish_findings();
    void note(NoteKind kind, std::string text = {}, std::int64_t id = 0) const;
    bool has_peer() const { return situation_ && situation_->session != 0; }

    FileSet const set_;
    Hash const key_;
    NodeNames const nodes_;
    std::size_t const self_;
    std::string const archive_path_, reload_unit_;
    bool const reloads_;
    Validator const validator_;
    Admission& admission_;
    Outputs const outputs_;
    Mailbox mailbox_;
    Watcher watcher_;
    Disk disk_;
    std::unique_ptr<Replica> replica_;
    ParcelServer server_;
    RecentEdits recent_edits_;

    std::optional<Situation> situation_;  // It is empty until the worker knows the group's owner.
    std::uint64_t announced_version_ = 0;
    Instant compare_due_ = forever, retry_due_ = forever, withdraw_due_ = forever, reload_due_ = forever;
    Instant read_all_due_ = long_ago;
    Instant interrupted_since_ = forever, refused_since_ = forever;
    Instant current_until_ = long_ago;  // Forever while the session of the last comparison lasts.
    bool took_over_ = false, took_over_blindly_ = false;

    std::optional<std::int64_t> delivery_;  // The request that waits until the peer has this node's changes.
    bool delivery_is_seen_ = false;         // The next comparison to end includes these changes.

    std::string error_, interruption_, reload_error_, reloaded_invocation_;
    bool systemd_is_current_ = true, apparmor_is_current_ = true;
    std::vector<Finding> compared_;
    std::optional<std::vector<Finding>> published_;
    Rejection rejection_;
};

}  // namespace clusterd::files
