"""What the harness must know about one kind of server."""
import config

DATA = "/run/data"  # Each node mounts its own data disk here.


def timing_element(permit_s):
    """With a long permit, `suspect` is longer too, so that a short stall of the machine does not outdate the replica."""
    return f'<timing permit="{round(permit_s * 1000)}ms" suspect="{700 if permit_s >= 2 else 300}ms"/>'


class Adapter:
    """A subclass describes the resource and acts as its client. Every client call must end within about 15 seconds."""

    resource = "db"  # The name of the replicated resource.
    group = "data"
    programs = ()  # The file names of the server's executables, after symbolic links are resolved.
    disk_mib = 256
    permit_s = 3
    copy_ends_with_process = False  # A killed server may leave no current copy, so a refusal can outlast the fault.
    may_lose = False  # The configuration allows the loss of confirmed writes. Such writes are counted, and the run passes.
    accepts_loss = False  # The resource has accept-loss="auto", so the harness never runs `copy accept-loss`.
    strict = False  # No write is acknowledged without the replica.
    move_options = ()  # Of the random faults' moves.
    managed = True  # False for an OCF agent that manages replication itself.

    # ---- The nodes.

    def resource_xml(self):
        """The element of the replicated resource. A high <restart limit=> and a short hang-timeout keep a run quick."""
        raise NotImplementedError

    def extra_xml(self):
        """Further groups."""
        return ""

    def cluster_xml(self, quorum):
        nodes = "".join(
            f'  <node name="{name}"> <link address="{config.HEARTBEAT_NET}.{host}"/> '
            f'<link address="{config.SERVICE_NET}.{host}"/> </node>\n' for host, name in enumerate(config.NODES, 1))
        return f"""<cluster name="lab" version="1">
{nodes}  <quorum disk="{quorum}"/>
  {timing_element(self.permit_s)}
  <group name="{self.group}" preferred="alpha" failback="never" failover-limit="100">
    {self.resource_xml()}
    <ip-address name="{self.resource}-ip" address="{config.ADDRESS}/24" interface="eth0" depends="{self.resource}"/>
  </group>
{self.extra_xml()}</cluster>
"""

    def boot_commands(self, node):
        """Shell commands that run on the node at each boot, after the data disk is mounted. Examples are bind mounts."""
        return []

    def prepare(self, node):
        """Runs once for each node before clusterd starts, to create directories, password files and the first data."""

    def server_processes(self, node):
        return node.processes(*self.programs)

    # ---- The client. These methods run in the client's network namespace, and raise any exception to report a failure.

    def connect(self, address):
        """Returns a connection that has a close() method. The connection must not reconnect or retry by itself."""
        raise NotImplementedError

    def create_schema(self, connection):
        """Runs on the first primary, and is repeated until it succeeds."""

    def write(self, connection, key):
        """Stores a signed 64-bit integer. Returns True if the server promises to keep the write, and otherwise False."""
        raise NotImplementedError

    def contains(self, connection, key):
        raise NotImplementedError

    def keys(self, connection):
        """All integers that are stored."""
        raise NotImplementedError

    def repair(self, node, message):
        """Does what the manual says about a server that cannot load its files. Returns whether it changed anything."""
        return False

    def use_disk_space(self, connection):
        """Makes the servers ask for new disk space. The harness calls this while a disk is full, and ignores failures."""
