// Remembers in the state directory which filesystem each <filesystem>'s device had when an owner mounted it.
#pragma once

#include "clusterd/core/model/spec.hpp"
#include "clusterd/duties/stored_document.hpp"
#include "clusterd/wire/readiness.hpp"

#include <map>
#include <string>

namespace clusterd {

class KnownFilesystems {
public:
    KnownFilesystems(Loop& loop, std::string const& state_dir);

    // Forgets the devices that the configuration no longer has, so that another name for a device accepts what is there.
    void follow(Spec const& spec);
    // `report` has just been made, and is `own` itself or the peer's. Returns whether anything is new.
    bool learn(Readiness const& report, Readiness const* own);

    std::string uuid_of(std::string const& device) const;  // It is empty if it is not known.
    // Whether no other filesystem may be mounted. A mirror's halves have an identity of their own.
    bool is_binding(std::string const& device) const;

private:
    std::map<std::string, bool> binding_;       // By device, for all that are configured.
    std::map<std::string, std::string> uuids_;  // By device.
    StoredDocument file_;                       // One line for each: the UUID, a space and the device.
};

}  // namespace clusterd
