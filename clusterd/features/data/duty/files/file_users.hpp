// The resources that use a set of files. They do not start in the middle of a change, and are told to reload after it.
#pragma once

#include "clusterd/duties/duty.hpp"

#include <map>
#include <set>

namespace clusterd::files {

class FileUsers {
public:
    FileUsers(DutyContext const& context, DutyPost& post) : context_(context), post_(post) {}
    void configure(ConfigPtr config);

    void set_writing(std::string const& set, bool writing);
    void release_all();
    // Called for each start.
    bool holds_back(std::string const& resource);
    void see(Event const& event);

    // The job reloads a unit itself, because that takes time.
    std::string unit_to_reload(std::string const& set) const;
    void reload(std::string const& set);
    std::string main_user(std::string const& set) const;

private:
    struct Use {
        GroupSpec const* group = nullptr;
        ResourceSpec const* reloaded = nullptr;
    };
    Use use_of(std::string const& set) const;
    void stop_waiting();

    DutyContext context_;
    DutyPost& post_;
    ConfigPtr config_;
    std::map<std::string, Use> uses_;
    std::set<std::string> writing_, starting_, reloads_due_;  // Names of sets.
    bool is_waiting_ = false;
    Loop::HandlePtr patience_, reload_timer_;
};

}  // namespace clusterd::files
