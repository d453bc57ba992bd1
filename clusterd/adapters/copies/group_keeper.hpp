// The thread that copies the directories of one group. It sends or receives moments, as the latest situation says.
#pragma once

#include "clusterd/adapters/copies/receiving/moment_receiver.hpp"
#include "clusterd/adapters/copies/sending/moment_sender.hpp"
#include "clusterd/adapters/files/exchange/parcels.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>

namespace clusterd::copying {

class GroupKeeper {
public:
    struct Outputs {
        std::function<void(CopyNote const&)> note;
        std::function<void(files::Parcel const&)> parcel;
    };
    // It forks, so create it before any thread.
    GroupKeeper(CopySetup const& setup, CopiedGroup group, Outputs outputs);

    std::string const& name() const { return group_.name; }
    Hash const& key() const { return key_; }  // Of its parcels.
    // These two may be called from any thread.
    void post(CopySituation situation);
    void post(files::Parcel parcel);
    [[noreturn]] void run();

private:
    std::optional<files::Parcel> await_parcel(Instant deadline);
    CopySituation latest_situation();
    bool ends_work(CopySituation const& next) const;
    void follow(CopySituation next);
    void proceed();
    void prepare(CopiedDirectory const& directory);
    bool is_in_use(CopiedDirectory const& directory) const;

    void take(files::Parcel const& parcel);
    std::string serve(std::string const& request);
    MomentReceiver::Outputs receiver_outputs();
    void list_kept_folders();

    void try_round();
    void send_round(std::int64_t serial);
    files::Parcel round_trip(files::Parcel parcel);

    void tell(CopyNote note) const;
    void tell_peer(files::Parcel parcel) const;

    CopiedGroup group_;
    Hash key_;
    std::string node_, peer_;
    Outputs outputs_;
    Homes homes_;
    std::map<std::string, CopiedDirectory> directories_;  // By home.
    Cgroups cgroups_;
    Freezer freezer_;
    MomentReceiver receiver_;
    files::ParcelServer server_;
    std::optional<MomentSender> sender_;
    std::set<std::string> sent_homes_;
    CopySituation situation_;
    Instant next_round_ = forever, next_listing_ = long_ago;
    Duration retry_after_{};

    std::mutex mutex_;  // It guards the members below.
    std::condition_variable wake_;
    std::deque<files::Parcel> inbox_;
    CopySituation posted_;
    std::atomic<bool> has_news_ = false;
};

}  // namespace clusterd::copying
