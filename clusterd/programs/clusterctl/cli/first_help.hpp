// What `clusterctl --help` prints. It fits in 40 rows of 80 columns, and `help --all` has the other commands.
#pragma once

namespace clusterd::tool {

constexpr char const* first_help = R"(Usage: clusterctl [OPTIONS] COMMAND

See what is going on:
  status           Show nodes, groups and problems, with the next step
  why              Explain the state of a group, resource or node
  failovers        List past failovers and moves, with their causes
  events           List the cluster's events
  console          Open the web console

Operate:
  move             Move a group to the other node
  online, offline  Start or stop a group or resource
  restart, reload  Restart a service, or make it reread its configuration
  reset            Clear failures, and try again
  maintenance      Suspend recovery while you work on a service
  update           Patch and reboot both machines, one after the other

Set up and change:
  setup            Turn two machines into a pair
  protect          Make a running application highly available, with its data
  add, remove      Add or remove a service, database, share or address
  edit             Edit and apply the cluster's configuration
  replace-node     Put a blank machine in the place of a lost one

Be ready for a failure:
  check-standby    Check that each node could take over now
  compare          Show how the two machines differ
  drill            Test a real failover, and measure the downtime

Examples:
  clusterctl setup --peer 10.0.0.12 --address 10.0.0.100 --service nginx
  clusterctl move web --to beta
  clusterctl why web

'clusterctl help COMMAND' describes a command, and --json prints JSON.
'clusterctl help --all' lists all commands, options and exit codes.
The manual is in /usr/share/doc/clusterd.
)";

}  // namespace clusterd::tool
