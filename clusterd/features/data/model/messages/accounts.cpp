#include "clusterd/features/data/model/messages/accounts.hpp"

#include "clusterd/features/data/model/messages/access.hpp"
#include "clusterd/wire/actions/codec.hpp"

namespace clusterd::procedures {

using AccountWeight = AccountProblem::Weight;
BOOST_DESCRIBE_ENUM(AccountWeight, note, differs, missing)
BOOST_DESCRIBE_STRUCT(AccountSelection, (),
                      (group, resource, users, groups, except, needs_equal_ids, has_named_copies, mounts, is_owned))
BOOST_DESCRIBE_STRUCT(AccountProblem, (), (weight, group, resource, message, next))
CLUSTERD_MESSAGE(AccountsOrder, (id, state_directory, node, peer, selections, record));
CLUSTERD_MESSAGE(AccountsReport, (id, record, problems, events));
CLUSTERD_MESSAGE(StoredAccounts, (format, record, seen, standing, agreed, own, selections, written, backed_up));

BOOST_DESCRIBE_ENUM(AccessStep, watch, preview, adopt)
BOOST_DESCRIBE_STRUCT(ParentRights, (), (path, user, group, mode, acl, default_acl))
BOOST_DESCRIBE_STRUCT(AccessFacts, (), (parents, memberships, users, owning_groups, mount_options))
BOOST_DESCRIBE_STRUCT(AccessPath, (), (path, is_data, follows, lacks_options))
BOOST_DESCRIBE_STRUCT(AccessProblem, (), (message, next, is_of_account))
CLUSTERD_MESSAGE(AccessOrder, (step, paths, node, peer, known_paths, selections, share_users, peers));
CLUSTERD_MESSAGE(AccessReport, (facts, problems, changes, watched, stamp));

BOOST_DESCRIBE_STRUCT(ConsoleStanding, (), (user, revoked, suspended, resumed))
CLUSTERD_PACKABLE(ConsoleStandings);
CLUSTERD_MESSAGE(StoredConsoleUsers, (standings, holders, closed, former));
CLUSTERD_MESSAGE(ConsoleUsersOrder, (state_directory, peers));
CLUSTERD_MESSAGE(ConsoleUsersReport, (standings, error, events, watched, stamp));

}  // namespace clusterd::procedures
