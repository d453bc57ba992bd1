// Errors of the links, the quorum disk, the state directory and the address gate. See all.inc for the form of an entry.

REASON(newer_format, "what found supported",
       "{what} has format {found}, but this version of clusterd reads only formats up to {supported}. Install the newer version",
       "The data was written by a newer version of clusterd. It is not damaged.",
       "Install the version of clusterd that wrote the data. Do not empty the state directory or initialise the quorum disk again.")

// The quorum disk and the witness.

REASON(quorum_init_has_data, "path content command",
       "{path} contains {content}, so nothing was written. If it may be overwritten, run: {command}",
       "The device, file or witness is not empty. Initialising it as the third vote would destroy its content.",
       "Check the path. Add --force only if you are sure that the content is no longer needed.")
REASON(quorum_init_repeated, "path content",
       "{path} contains {content}, so nothing was written. A quorum disk is initialised only once, not on each node. Overwriting "
       "it would take the third vote away from a running cluster. Start clusterd on both nodes. If the disk must be overwritten "
       "(--force), 'clusterctl status' shows the command",
       "The disk was already initialised for a cluster of this name, and that cluster may be using it.",
       "Start clusterd on both nodes, and follow the advice of 'clusterctl status'.")
REASON(quorum_init_force_mismatch, "forced path",
       "--force names {forced}, not {path}. Give the same path twice, so that the wrong device cannot be overwritten by mistake",
       "The option --force confirms which device may be overwritten, so it must repeat the path.",
       "Check which path is correct, and give it both as the argument and after --force.")
REASON(disk_helper_not_started, "program cause",
       "cannot start {program}, which reads and writes the quorum disk: {cause}",
       "The worker accesses the quorum disk through a separate process, so that a disk that hangs cannot block the worker.",
       "Check that the clusterd package is completely installed, and that the node has free memory and file descriptors.")
REASON(disk_helper_exited, "pid",
       "the process that reads and writes the quorum disk (pid {pid}) has exited. A new one will be started",
       "The process clusterd-disk was killed, crashed or was replaced by an upgrade. The request that it was handling failed.",
       "No action is needed unless this repeats. If it does, see the journal.")
REASON(witness_client_unusable, "cause",
       "{cause}",
       "This node cannot send requests to the witness, because libcurl or a file that <quorum> names cannot be used.",
       "Install libcurl or correct the file, as the message says.")

// The heartbeat links and the networks.

REASON(link_family_mismatch, "address peer",
       "link {address} - {peer} cannot be used: both addresses must be IPv4, or both IPv6",
       "The two ends of a link have addresses of different IP versions, so no heartbeat can pass.",
       "Correct the <link> addresses of the two nodes.")
REASON(link_address_missing, "link",
       "link {link} cannot be used yet: this node does not have that address (see 'ip address'). clusterd uses the link as soon "
       "as the address appears",
       "The address of a <link> is not configured on any interface of this node. This is common for a short time after boot.",
       "If this lasts, configure the address on the interface, or correct the <link>.")
REASON(link_port_in_use, "link",
       "link {link} cannot be used: another program is using the UDP port. Stop that program, or set a different port= in the "
       "<link> on both nodes",
       "clusterd cannot bind the UDP port on which it receives heartbeats.",
       "Find the program with 'ss -ulpn' and stop it, or change the link's port on both nodes.")
REASON(link_bind_failed, "link cause",
       "link {link} cannot be used: {cause}. Retrying",
       "clusterd cannot open the UDP socket of this link.",
       "Fix the cause that the message names. clusterd retries automatically.")
REASON(link_usable, "link",
       "link {link} can be used now",
       "clusterd has opened the socket of a link that it could not use before.",
       "No action is needed.")
REASON(heartbeat_of_other_cluster, "source link",
       "{source} sends heartbeats of another cluster to link {link}. Clusters on the same network need different addresses or "
       "ports",
       "The heartbeats carry the name of a different cluster. They are dropped.",
       "Check that both nodes have the same cluster name, and that no other cluster uses this address and port.")
REASON(heartbeat_with_own_name, "source link",
       "{source} sends heartbeats with this node's own name to link {link}. Check that clusterd does not run with the same "
       "--node on both nodes",
       "Another machine claims to be this node. Its heartbeats are dropped.",
       "Correct the node name (--node, or NODE= in /etc/default/clusterd) on one of the machines.")
REASON(heartbeat_repeated, "source link",
       "{source} sends duplicate heartbeats to link {link}. Check whether something on the network duplicates or replays packets",
       "These heartbeats were received before. They are dropped.",
       "Check the switches and bonds for loops and duplicated packets.")
REASON(heartbeat_invalid, "source link cause",
       "{source} sent an invalid heartbeat to link {link}: {cause}",
       "A packet from the peer's address could not be authenticated or decoded. It is dropped.",
       "Check that both nodes have the same key file and compatible versions of clusterd.")
REASON(heartbeat_from_unknown_host, "source link peer port",
       "{source} sends packets to link {link}, which accepts only its peer {peer}. Block other hosts from port {port} in the "
       "firewall",
       "A host that is not the peer sends packets to the heartbeat port. They are dropped.",
       "Find out what the host is, and allow only the peer on this port.")
REASON(interfaces_not_monitored, "cause",
       "cannot monitor the network interfaces: {cause}. Retrying",
       "clusterd cannot receive the kernel's notifications about interfaces, so it does not notice a lost carrier.",
       "Fix the cause that the message names. clusterd retries automatically.")
REASON(ping_not_permitted, "network cause interface",
       "network {network}: its ping targets can't be pinged, because {cause}. Only the carrier of {interface} is checked",
       "Without pings, clusterd cannot detect a network failure beyond this node's own cable.",
       "Run clusterd as root, or add its group to net.ipv4.ping_group_range.")

// The sync channel.

REASON(sync_stalls, "peer",
       "the sync channel with {peer} stalls repeatedly although heartbeats arrive. The link probably drops full-size packets: "
       "check the MTU of both nodes and of the switches between them",
       "Small packets pass on this link, but the TCP connection between the nodes keeps timing out.",
       "Set the same MTU on both nodes and on the switches between them.")
REASON(sync_listen_failed, "address cause",
       "the sync channel can't listen on {address}: {cause}. Retrying",
       "The peer cannot open the TCP connection over which the nodes replicate decisions.",
       "Check with 'ss -tlpn' whether another program uses the port.")
REASON(sync_accept_failed, "cause",
       "the sync channel cannot accept the peer's connection: {cause}. No decisions can be made until it can. To see the open "
       "files, run: ls /proc/$(pidof clusterd-worker)/fd",
       "The worker or the machine has run out of file descriptors or memory.",
       "Find out what uses them, or raise LimitNOFILE= in the systemd unit.")
REASON(sync_from_unknown_host, "source peer",
       "a connection to the sync channel from {source} was refused, because only the peer {peer} may connect",
       "A host that is not the peer connected to the sync channel's TCP port.",
       "Find out what the host is, and allow only the peer on this port.")
REASON(sync_connect_failed, "peer cause",
       "sync channel with {peer}: {cause}",
       "The TCP connection between the nodes could not be established or authenticated. clusterd keeps trying.",
       "Check that the firewalls allow the link's TCP port, and that both nodes have the same key file.")
REASON(sync_config_too_large, "bytes limit",
       "the configuration has {bytes} bytes and cannot be sent to the peer: the limit is {limit}",
       "The configuration is larger than the sync channel allows.",
       "Make the configuration smaller.")
REASON(sync_message_invalid, "cause",
       "ignored a message from the peer: {cause}",
       "The peer sent an authenticated message that this node cannot decode.",
       "Check that both nodes run compatible versions of clusterd.")
REASON(sync_config_unusable, "hash cause",
       "the configuration {hash} that the peer sent cannot be used on this node: {cause}; install the same clusterd on both "
       "nodes",
       "The peer accepted a configuration that this node's version of clusterd rejects.",
       "Install the same version of clusterd on both nodes.")
REASON(sync_apply_unusable, "cause",
       "the configuration that the peer asks to apply cannot be read on this node: {cause}",
       "An operator ran 'clusterctl apply' on the peer, and this node's version of clusterd rejects the configuration.",
       "Install the same version of clusterd on both nodes, and apply the configuration again.")
REASON(sync_config_missing, "term index hash",
       "decision {term}.{index} from the peer was not stored, because its configuration {hash} is not available on this node",
       "A decision can be stored only together with the configuration that it refers to.",
       "See the preceding events for why the configuration was rejected.")

// Address conflicts.

REASON(address_conflict, "address resource mac interface owner",
       "address conflict: another machine ({mac}) responds for address {address} of {resource} on {interface}, in addition to "
       "{owner}. Clients may reach the wrong machine. Find that machine (the switch's MAC address table shows its port), and "
       "remove the address from it",
       "A machine outside the cluster uses one of the cluster's virtual IP addresses.",
       "Remove the address from that machine.")
REASON(address_conflict_with_peer, "address resource peer mac interface owner",
       "address conflict: node {peer} ({mac}) responds for address {address} of {resource} on {interface}, in addition to "
       "{owner}. Clients may reach the wrong machine. Remove the address from that node (ip address del), and find out who added "
       "it",
       "The other node has a virtual IP address although the resource is not online there.",
       "Remove the address from that node, and check its network configuration.")
REASON(address_conflict_over, "address mac",
       "the conflict for address {address} is over: {mac} no longer responds for it",
       "The other machine has stopped using the address. If the address is online on this node, clusterd announces it again.",
       "No action is needed.")
