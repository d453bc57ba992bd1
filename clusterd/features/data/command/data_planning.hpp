// What an adoption and a change of the storage share in `add data`: the choice of the storage, its checks, and the plan.
#pragma once

#include "clusterd/core/model/names.hpp"
#include "clusterd/features/data/command/data_commands.hpp"
#include "clusterd/features/data/command/mirrors/group_volume.hpp"

#include <map>

namespace clusterd::tool {

inline constexpr char mirror_storage[] = "mirror";

struct DataOptions {
    std::string path, group, storage, name, size, max_loss;
    std::string place;  // Of a new mirror.
    bool yes = false;
    bool dry_run = false;
    std::optional<std::uint64_t> revision;
};

class DataPlanning {
public:
    DataPlanning(DaemonPair& pair, DataOptions const& requested) : requested_(requested), pair_(pair) {}

protected:
    procedures::Machine& owner() const { return pair_.node(status_.nodes[at(*running_.owner)].name); }
    procedures::Machine& standby() const { return pair_.node(status_.nodes[at(other(*running_.owner))].name); }
    GroupSpec const& group() const { return *find_group(active_.spec, running_.name); }
    bool is_copy() const { return mount_.empty(); }

    // Nothing has been changed yet, so a failure is a refusal.
    template <class Action>
    typename Action::Reply surveyed(procedures::Machine& node, Action const& action) const {
        typename Action::Reply reply;
        if (auto const failure = pair_.attempt([&] { reply = node.perform(action); })) throw data_refusal(failure->message);
        return reply;
    }

    void choose_storage();
    void check_node(procedures::Machine& node);
    Spec checked_edit() const;
    std::string shown_paths() const;
    std::string command() const;
    // Shows the plan, and asks. Returns the exit code of a dry run.
    std::optional<int> propose(procedures::Procedure const& procedure);

    DataOptions const& requested_;
    DaemonPair& pair_;
    Status status_;
    CheckedFile active_;
    GroupStatus running_;
    std::string path_;
    std::map<std::string, std::string> copied_;  // The resources whose storage changes, by path.
    procedures::DataSize size_;
    std::string storage_;  // The attribute's value.
    std::string mount_;    // Of the filesystem. It is empty for a copy.
    bool is_mirrored_ = false;
    std::optional<VolumePlan> volume_;  // Only if it is new.
    std::int64_t ceiling_ = 0;
    std::string mapping_obstacle_;
    editing::Edit edit_;
    std::set<std::string> users_;
    procedures::Texts notes_;

private:
    // Null if the group has no such filesystem.
    ResourceSpec const* wanted_filesystem() const;
    // The weaker promise is never chosen silently.
    void offer_copy(std::string const& obstacle) const;
    void check_copy_limits() const;
    void check_room(std::string const& node, std::int64_t needed, procedures::InspectDataTarget::Reply const& found) const;
    void check_accounts(procedures::InspectDataTarget::Reply const& found);
    procedures::Texts paths() const;
    std::string storage_text() const;
    void show_plan(procedures::Procedure const& procedure);
};

// Moves the copied data of the chosen group to the requested storage, and returns the exit code.
int leave_copies(DataPlanning const& begun);

}  // namespace clusterd::tool
