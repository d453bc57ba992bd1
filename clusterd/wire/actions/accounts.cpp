#include "clusterd/wire/actions/accounts.hpp"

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

}  // namespace clusterd::procedures
