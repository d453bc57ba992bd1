// The thread that copies the directories of one group. It sends or receives moments, as the latest situation says.
#pragma once

#include "clusterd/features/data/machine/copies/home_texts.hpp"
#include "clusterd/features/data/machine/copies/receiving/moment_receiver.hpp"
#include "clusterd/features/data/machine/copies/sending/rounds.hpp"
#include "clusterd/features/data/machine/files/exchange/parcels.hpp"
#include "clusterd/wire/copy_messages.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <mutex>

namespace clusterd::copying {

// The homes of all groups.
Homes homes_in(CopySetup const& setup);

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
    // These may be called from any thread.
    void post(CopySituation situation);
    void post(CopyOrder order);
    void post(files::Parcel parcel);
    [[noreturn]] void run();

private:
    std::optional<files::Parcel> await_parcel(Instant deadline, bool or_order = false);
    void take_orders();
    void choose(CopyOrder const& order);
    CopySituation latest_situation();
    bool ends_work(CopySituation const& next) const;
    void follow(CopySituation next);
    void learn_from_peer();
    void proceed();
    void prepare(CopiedDirectory const& directory);
    bool is_in_use(CopiedDirectory const& directory) const;

    void take(files::Parcel const& parcel);
    std::string serve(std::string const& request);
    MomentReceiver::Outputs receiver_outputs();
    SendingRounds::Surroundings surroundings();
    files::Parcel round_trip(files::Parcel parcel);

    void look_after_homes();
    void update_owners(std::string const& home);
    void tell_conditions();
    void tell(CopyNote note) const;
    void tell_peer(files::Parcel parcel) const;

    CopiedGroup group_;
    Hash key_;
    std::string node_, peer_;
    Outputs outputs_;
    Homes homes_;
    CopyHistory history_;
    DirectoriesByHome directories_;
    Cgroups cgroups_;
    Freezer freezer_;
    MomentReceiver receiver_;
    files::ParcelServer server_;
    CopySituation situation_;
    SendingRounds rounds_;
    std::set<std::string> prepared_;  // The resources in use that have been prepared.
    std::map<std::string, KeptInventory> kept_;
    std::map<std::string, CopyCondition> conditions_, told_conditions_;
    Instant next_listing_ = long_ago;

    std::mutex mutex_;  // It guards the members below.
    std::condition_variable wake_;
    std::deque<files::Parcel> inbox_;
    std::vector<CopyOrder> orders_;
    CopySituation posted_;
    std::atomic<bool> has_news_ = false;
};

}  // namespace clusterd::copying
