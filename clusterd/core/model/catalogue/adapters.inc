// Errors of the links, the quorum disk, the state directory and the address gate. See all.inc for the form of an entry.

REASON(newer_format, "what found supported",
       "{what} has format {found}, but this version of clusterd reads only formats up to {supported}. Install the newer version",
       "The data was written by a newer version of clusterd. The data is not damaged.",
       "Install the version of clusterd that wrote the data. Do not empty the state directory, and do not initialise the quorum "
       "disk again.")

// The quorum disk and the witness.

REASON(quorum_init_has_data, "path content command",
       "{path} contains {content}, so nothing was written. If {path} may be overwritten, run: {command}",
       "The device, file or witness that you gave to 'clusterctl quorum init' is not empty. The command would destroy the "
       "existing content.",
       "Check the path. Add --force only if you are sure that the content is no longer needed.")
REASON(quorum_init_repeated, "path content",
       "{path} contains {content}, so nothing was written. A third vote is initialised only once, not on each node. Your next "
       "step is to start clusterd on both nodes. Use --force only if 'clusterctl status' advises it, because a running cluster "
       "would lose its third vote",
       "The disk is already the quorum disk of a cluster with the same name, and that cluster may be using the disk.",
       "Start clusterd on both nodes, and follow the advice of 'clusterctl status'.")
REASON(quorum_init_force_mismatch, "forced path",
       "--force names {forced}, not {path}. Give the same path twice, so that the wrong device cannot be overwritten by mistake",
       "The option --force confirms which device may be overwritten. The value of --force must therefore be the same as the path "
       "argument.",
       "Check which path is correct. Give that path twice: as the argument, and after --force.")
REASON(disk_helper_not_started, "program cause",
       "cannot start {program}, which reads and writes the quorum disk: {cause}",
       "clusterd accesses the quorum disk through a separate process, so that an unresponsive disk cannot block clusterd. The "
       "separate process could not be started.",
       "Check that the clusterd package is completely installed. Also check that the node has free memory and file descriptors.")
REASON(disk_helper_exited, "pid",
       "the process that reads and writes the quorum disk (pid {pid}) has exited. A new process will be started",
       "The process clusterd-disk was killed, crashed or was replaced by an upgrade. If a request to the quorum disk was in "
       "progress, the request failed.",
       "No action is needed after a single exit. If the process exits repeatedly, look for the cause in the journal.")
REASON(witness_client_unusable, "cause",
       "{cause}",
       "This node cannot send requests to the witness. Either libcurl cannot be used, or a file named in <quorum> cannot be used.",
       "Install libcurl, or correct the file that the message names.")
REASON(witness_certificate_untrusted, "url cause",
       "{url} responds, but this node does not accept the server's certificate ({cause})",
       "The server's certificate was replaced, has expired, or does not contain the address in the URL. A reinstalled witness "
       "also has a new certificate.",
       "If the server has a new certificate authority, put its certificate into the 'ca-file' of <quorum> on both nodes. "
       "Otherwise check the certificate's names and dates, and this node's clock.")
REASON(witness_access_denied, "url cause",
       "{url} responds, but access is denied ({cause})",
       "The server does not accept this node's credentials. They were changed or removed, or the server was reinstalled.",
       "Check the attributes 'header-file', 'certificate-file' and 's3-key-file' in <quorum>, and see the server's log. Signed "
       "requests also need a correct clock on this node.")
REASON(etcd_gateway_certificate, "url cause",
       "{url} responds, but etcd rejects its own server certificate as a client certificate ({cause})",
       "clusterd uses etcd's JSON gateway, which logs in to etcd with the server's certificate. etcdctl does not use the gateway.",
       "Give each member a --cert-file that allows both serverAuth and clientAuth, and that its --trusted-ca-file accepts. "
       "etcd's JSON gateway needs this, although etcdctl does not.")
REASON(etcd_users_enabled, "url cause",
       "{url} responds, but has user authentication enabled, and its JSON gateway does not accept this node's certificate as a "
       "login ({cause})",
       "With user authentication, etcd's JSON gateway refuses a client certificate that has a common name, and needs a password "
       "otherwise. etcdctl does not use the gateway.",
       "clusterd cannot log in as an etcd user. Use an etcd that is protected only by client certificates, or another third vote.")

// The heartbeat links and the networks.

REASON(link_family_mismatch, "address peer",
       "link {address} - {peer} cannot be used: both addresses must be IPv4, or both IPv6",
       "One end of a link has an IPv4 address and the other end has an IPv6 address, so the link cannot carry heartbeats.",
       "Correct the <link> addresses of the two nodes.")
REASON(link_address_missing, "link",
       "link {link} cannot be used yet: this node does not have the link's IP address (see 'ip address'). clusterd uses the link "
       "as soon as the address appears",
       "The address of a <link> is not configured on any interface of this node. An address is often missing for a short time "
       "after boot.",
       "If the address does not appear, configure the address on the interface, or correct the <link>.")
REASON(link_port_in_use, "link",
       "link {link} cannot be used: another program is using the UDP port. Stop that program, or change the attribute 'port' of "
       "the <link> on both nodes",
       "clusterd cannot bind the UDP port for heartbeats, because another program uses the port.",
       "Find the program with 'ss -ulpn' and stop the program, or change the link's port on both nodes.")
REASON(link_bind_failed, "link cause",
       "link {link} cannot be used: {cause}. Retrying",
       "clusterd cannot open the UDP socket that sends and receives heartbeats on this link.",
       "Fix the cause that the error message names. clusterd retries automatically.")
REASON(link_usable, "link",
       "link {link} can be used now",
       "clusterd could not open the socket of this link earlier, and has now succeeded.",
       "No action is needed.")
REASON(heartbeat_of_other_cluster, "source link",
       "{source} sends heartbeats of another cluster to link {link}. Clusters on the same network need different addresses or "
       "ports",
       "This node receives heartbeats that contain the name of a different cluster. The node drops these heartbeats.",
       "Check that both nodes have the same cluster name. Also check that no other cluster uses this address and port.")
REASON(heartbeat_with_own_name, "source link",
       "{source} sends heartbeats with this node's own name to link {link}. Check that the option --node of clusterd has a "
       "different value on each node",
       "Another machine sends heartbeats with the same node name as this node. This node drops these heartbeats.",
       "Correct the node name (--node, or NODE= in /etc/default/clusterd) on one of the machines.")
REASON(heartbeat_repeated, "source link",
       "{source} sends duplicate heartbeats to link {link}. Check whether something on the network duplicates or replays packets",
       "This node receives copies of heartbeats that arrived earlier. The node drops the copies.",
       "Check the switches and bonds for loops and duplicated packets.")
REASON(heartbeat_invalid, "source link cause",
       "{source} sent an invalid heartbeat to link {link}: {cause}",
       "A packet from the other node's address could not be authenticated or decoded, so this node dropped the packet.",
       "Check that both nodes have the same key file and compatible versions of clusterd.")
REASON(heartbeat_from_unknown_host, "source link peer port",
       "{source} sends packets to link {link}, which accepts packets only from the other node, {peer}. Block other hosts from "
       "port {port} in the firewall",
       "A host outside the cluster sends packets to the heartbeat port. This node drops these packets.",
       "Identify the host. In the firewall, allow only the other node to use this port.")
REASON(interfaces_not_monitored, "cause",
       "cannot monitor the network interfaces: {cause}. Retrying",
       "clusterd cannot receive the kernel's notifications about network interfaces. clusterd therefore does not notice when an "
       "interface loses its carrier.",
       "Fix the cause that the error message names. clusterd retries automatically.")
REASON(ping_not_permitted, "network cause interface",
       "network {network}: the ping targets can't be pinged, because {cause}. Only the carrier of {interface} is checked",
       "clusterd is not permitted to send pings. Without pings, clusterd detects a network failure only if this node's interface "
       "loses its carrier.",
       "Run clusterd as root, or add the group ID of the clusterd process to the sysctl net.ipv4.ping_group_range.")

// The sync channel.

REASON(sync_stalls, "peer",
       "the TCP connection to {peer} stalls repeatedly although heartbeats arrive. The link probably drops full-size packets: "
       "check the MTU of both nodes and of the switches between the nodes",
       "Small packets such as heartbeats arrive over this link, but the TCP connection between the nodes times out repeatedly.",
       "Set the same MTU on both nodes and on the switches between the nodes.")
REASON(sync_listen_failed, "address cause",
       "clusterd can't listen on {address} for the other node's TCP connection: {cause}. Retrying",
       "The nodes exchange the cluster state over TCP. This node cannot listen on the TCP port, so the other node cannot connect.",
       "Check with 'ss -tlpn' whether another program uses the port.")
REASON(sync_accept_failed, "cause",
       "clusterd cannot accept the other node's TCP connection: {cause}. The cluster state cannot be updated until the nodes are "
       "connected. To see the open files, run: ls /proc/$(pidof clusterd-worker)/fd",
       "The process clusterd-worker or the whole machine has no free file descriptors or no free memory.",
       "Find the process that uses the file descriptors or the memory, or raise LimitNOFILE= in clusterd.service.")
REASON(sync_from_unknown_host, "source peer",
       "a TCP connection from {source} was refused, because only the other node, {peer}, may connect",
       "A host outside the cluster connected to the TCP port that the nodes use to exchange the cluster state.",
       "Identify the host. In the firewall, allow only the other node to use this port.")
REASON(sync_connect_failed, "peer cause",
       "TCP connection with {peer}: {cause}",
       "The TCP connection between the nodes could not be established or authenticated. clusterd keeps trying.",
       "Check that the firewalls allow the link's TCP port. Also check that both nodes have the same key file.")
REASON(sync_config_too_large, "bytes limit",
       "the configuration has {bytes} bytes and cannot be sent to the other node: the limit is {limit}",
       "The configuration is too large to be sent over the TCP connection between the nodes.",
       "Make the configuration smaller.")
REASON(sync_message_invalid, "cause",
       "ignored a message from the other node: {cause}",
       "The other node sent an authenticated message that this node cannot decode.",
       "Check that both nodes run compatible versions of clusterd.")
REASON(sync_config_unusable, "hash cause",
       "the configuration {hash} from the other node cannot be used on this node: {cause}; install the same clusterd on both "
       "nodes",
       "The other node accepted a configuration, but the version of clusterd on this node rejects that configuration.",
       "Install the same version of clusterd on both nodes.")
REASON(sync_apply_unusable, "cause",
       "the other node asks to apply a configuration that cannot be read on this node: {cause}",
       "An operator ran 'clusterctl apply' on the other node, but the version of clusterd on this node rejects the new "
       "configuration.",
       "Install the same version of clusterd on both nodes, and apply the configuration again.")
REASON(sync_config_missing, "term index hash",
       "an update of the cluster state (version {term}/{index}) from the other node was not stored. The update needs "
       "configuration {hash}, which is not available on this node",
       "Each cluster state update refers to a configuration. A node can store an update only if the node also has that "
       "configuration.",
       "Run 'clusterctl events'. The earlier events show why this node rejected the configuration.")

// Address conflicts.

REASON(address_conflict, "address resource mac interface owner",
       "address conflict: another machine ({mac}) responds for address {address} of {resource} on {interface}, in addition to "
       "{owner}. Clients may reach the wrong machine. Find the machine {mac} in the switch's MAC address table, and remove the "
       "IP address from that machine",
       "A machine outside the cluster uses one of the cluster's virtual IP addresses.",
       "Find the machine by its MAC address, and remove the IP address from that machine.")
REASON(address_conflict_with_peer, "address resource peer mac interface owner",
       "address conflict: node {peer} ({mac}) responds for address {address} of {resource} on {interface}, in addition to "
       "{owner}. Clients may reach the wrong machine. Remove the address from {peer} (ip address del), and find out who added "
       "the address",
       "The other node has a virtual IP address, although the address's resource is not online on that node.",
       "Remove the address from the other node, and check that node's network configuration.")
REASON(address_conflict_over, "address mac",
       "the conflict for address {address} is over: {mac} no longer responds for the address",
       "The other machine has stopped using the virtual IP address. If the address is online on this node, clusterd announces "
       "the address to the network again.",
       "No action is needed.")
