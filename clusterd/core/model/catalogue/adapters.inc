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
