// A model of a running pair, whose configuration has the group "new" or not.
#pragma once

#include "clusterd/features/protect/model/unfinished.hpp"
#include "clusterd/operations/procedures/configuration_steps.hpp"
#include "clusterd/wire/actions/cluster.hpp"
#include "clusterd/wire/config_hash.hpp"
#include "config/edit/command_stamp.hpp"
#include "tests/unit/procedures/model.hpp"

#include <gtest/gtest.h>

#include <map>

namespace clusterd::procedures::model {

inline std::string pair_with_group(std::string const& group, std::string const& resource = "added") {
    return "<cluster name='c'>\n<node name='alpha'><link address='10.0.0.1'/></node>\n"
           "<node name='beta'><link address='10.0.0.2'/></node>\n<quorum disk='/dev/q'/>\n" +
           (group.empty() ? "" : "<group name='" + group + "'><dummy name='" + resource + "'/></group>\n") + "</cluster>\n";
}

class ConfiguredWorld : public World {
public:
    void equip(Box& /*box*/, Performer& performer) override {
        performer.offer<QueryDaemon>([this](QueryDaemon const& query) {
            return as_applied(query.path == "/v1/config" ? revisions.size() - 1
                                                         : std::stoul(query.path.substr(query.path.rfind('/') + 1)));
        });
        performer.offer<PushFiles>([this](auto const&) { has_pushed = true; });
    }

    Status status_on(Box& /*box*/) override {
        Status status;
        status.nodes[0].name = "alpha";
        status.nodes[1].name = "beta";
        status.origin.revision = revisions.size() - 1;
        status.origin.reason = reason;
        if (is_managed()) status.groups.push_back({.name = "new", .state = GroupState::online, .owner = NodeIndex::a});
        return status;
    }

    std::string state() const override { return World::state() + revisions.back(); }
    bool is_managed() const { return revisions.back() == with; }

    std::string const without = pair_with_group(""), with = pair_with_group("new");
    Texts revisions{without};  // Without the stamps that commands add.
    bool has_pushed = false;
    std::string reason;

protected:
    void obey(Command const& order) override {
        std::string const active = as_applied(revisions.size() - 1);
        if (order.base != hash_config(active)) throw Stop{exit_refused, "the configuration has changed"};
        if (order.config->xml == active) return;
        stamped_[revisions.size()] = order.config->xml;
        revisions.push_back(text_of(order));
        reason = order.reason;
    }

    static std::string text_of(Command const& order) { return editing::without_stamp(order.config->xml); }

private:
    std::string as_applied(std::size_t revision) const {
        return stamped_.contains(revision) ? stamped_.at(revision) : revisions.at(revision);
    }

    std::map<std::size_t, std::string> stamped_;
};

}  // namespace clusterd::procedures::model
