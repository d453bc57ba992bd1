// A change of the configuration in words: what differs, and what it does to what runs. For `apply` and `plan apply`.
#pragma once

#include "clusterd/programs/clusterctl/text/terminal.hpp"
#include "clusterd/programs/clusterctl/text/verdict_text.hpp"
#include "clusterd/core/model/change.hpp"
#include "config/telling.hpp"

#include <string>

namespace clusterd::tool {

// A configuration, with what the core knows nothing of.
struct Configuration {
    Spec spec;
    Telling telling;
};
std::string change_text(Configuration const& was, Configuration const& is, NodeAnswers const& answers, Paint const& paint);
std::string change_json(Configuration const& was, Configuration const& is);

// Of the resources that go offline: what else of their groups can't be without them meanwhile.
std::set<std::string> interrupted_by(ConfigChange const& change, Spec const& was);

}  // namespace clusterd::tool
