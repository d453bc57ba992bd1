"""What prepare-nfs-ganesha and prepare-nfs-kernel find in a server's files, and what they change there."""
import os
import pathlib
import subprocess
import tempfile
import unittest

PROGRAMS = pathlib.Path(__file__).resolve().parents[2] / "packaging/prepare"


class Preparing(unittest.TestCase):
    server = None

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = pathlib.Path(folder.name).resolve()
        for name in ("a", "b c", "other"):
            (self.root / "srv" / name).mkdir(parents=True)

    def write(self, path, text):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def read(self, path):
        return (self.root / path).read_text()

    def prepare(self, *arguments, address="10.0.0.5"):
        variables = os.environ | {"CLUSTERD_PREPARE_ROOT": str(self.root), "CLUSTERD_GROUP": "files", "CLUSTERD_ADDRESS": address}
        return subprocess.run([PROGRAMS / f"prepare-nfs-{self.server}", *arguments], env=variables, check=True, text=True,
                              stdout=subprocess.PIPE).stdout

    def planned(self, *kinds, **options):
        lines = (line.split(" ", 1) for line in self.prepare("plan", **options).splitlines())
        return [text for kind, text in lines if kind in kinds]

    def settings(self, **options):
        return [text.split()[0] for text in self.planned("set", "tune", **options)]


class Ganesha(Preparing):
    server, main = "ganesha", "etc/ganesha/ganesha.conf"

    def test_local_exports_of_all_included_files_are_data(self):
        self.write(self.main, "EXPORT { Path = /srv/a; CLIENT { Clients = *; } FSAL { Name = VFS; } }\n"
                   "# EXPORT { Path = /srv/other; FSAL { Name = VFS; } }\n"
                   "EXPORT { Path = /srv/other; FSAL { Name = CEPH; } }\n%dir more\n")
        self.write("etc/ganesha/more/b.conf", 'export{path="/srv/b c";fsal{name=vfs;}} NFSV4 { RecoveryRoot = /srv/records; }')
        self.assertEqual(self.planned("data"), ["/srv/records", "/var/lib/nfs/sm", "/srv/a", "/srv/b c"])
        self.assertIn("/etc/ganesha/more/b.conf", self.planned("files"))

    def test_settings_go_into_the_present_block_once(self):
        self.write(self.main, '%include "v4.conf"\n')
        self.write("etc/ganesha/v4.conf", 'NFSV4\n{ # {\n graceless=yes ; Server_Scope = "mine"; }\n')
        self.assertEqual(self.settings(), ["nfs-locks", "nfs-lease", "nfs-grace", "nfs3-no-locks", "nfs-tcp"])
        for _ in range(2):
            self.prepare("apply", "nfs-locks", "nfs-lease", "nfs-grace", "nfs3-no-locks", "nfs-tcp")
        self.assertEqual(self.settings() + self.settings(address=""), [])
        self.assertEqual(self.read("etc/ganesha/v4.conf").split(),
                         'NFSV4 { Grace_Period = 20; Lease_Lifetime = 10; Server_Owner = "clusterd-10.0.0.5"; # { '
                         'graceless= false; Server_Scope = "mine"; }'.split())
        self.assertEqual([self.read(self.main).count(text) for text in ("NFSv4", "%dir", "Enable_NLM = false;")], [0, 1, 1])

    def test_library_is_preloaded_only_with_its_setting(self):
        self.write(self.main, "")
        drop_in = "etc/systemd/system/nfs-ganesha.service.d/zz-clusterd-nfs.conf"
        self.prepare("apply", "nfs-locks")
        self.assertNotIn("LD_PRELOAD", self.read(drop_in))
        (self.root / drop_in).unlink()
        self.prepare("apply", "nfs-grace")
        self.assertRegex(self.read(drop_in), r"^\[Service]\nEnvironment=LD_PRELOAD=\S+\n$")
        self.prepare("apply", "nfs-locks", "nfs-grace")
        self.assertEqual(self.read(drop_in).count("LD_PRELOAD"), 1)
        self.assertEqual(self.settings(), ["nfs-lease", "nfs3-no-locks", "nfs-tcp"])

    def test_nfs3_locks_stay_if_a_client_has_some(self):
        self.write(self.main, "")
        self.write("var/lib/nfs/sm/client", "")
        self.assertNotIn("nfs3-no-locks", self.settings())
        self.assertTrue(any("NFSv3" in note for note in self.planned("note")))

    def test_server_that_the_group_cannot_reach_is_refused(self):
        for text in ("Bind_addr = 10.0.0.1;", "NFS_Port = 2050;", "Protocols = 3;"):
            self.write(self.main, f"NFS_CORE_PARAM {{ {text} }}")
            self.assertIn(text.split()[0], "".join(self.planned("refuse")))

    def test_file_that_includes_itself_ends(self):
        self.write(self.main, "%include ganesha.conf\n" * 8)
        self.assertIn("nfs-locks", self.settings())


class Kernel(Preparing):
    server = "kernel"

    def test_exports_are_data_and_become_synchronous(self):
        self.write("etc/exports",
                   '/srv/a -async,rw my-async(ro,async)\n#/srv/other *(async)\n"/srv/b c" \\\n *(async)\n/srv/gone *\n')
        self.write("etc/exports.d/b.exports", "/srv/b\\040c host(sec=krb5p)\n")
        self.assertEqual(self.planned("data"), ["/var/lib/nfs/nfsdcld", "/var/lib/nfs/sm", "/srv/a", "/srv/b c"])
        self.assertTrue(any("keytab" in note for note in self.planned("note")))
        self.assertEqual(self.settings(), ["nfs-locks", "nfs-lease", "nfs-sync"])
        self.prepare("apply", *self.settings())
        self.assertEqual(self.settings(), [])
        self.assertEqual(self.read("etc/exports"),
                         '/srv/a -sync,rw my-async(ro,sync)\n#/srv/other *(async)\n"/srv/b c" \\\n *(sync)\n/srv/gone *\n')

    def test_new_address_needs_the_setting_again(self):
        self.prepare("apply", "nfs-locks", "nfs-lease")
        self.assertEqual(self.settings(address=""), [])
        self.assertEqual(self.settings(address="10.0.0.6"), ["nfs-locks"])

    def test_own_lease_is_kept_and_one_address_is_refused(self):
        self.write("etc/nfs.conf", "[nfsd]\n# port=1\nlease-time=30\nhost=10.0.0.1\n")
        self.assertEqual(self.settings(), ["nfs-locks"])
        self.assertEqual(len(self.planned("refuse")), 1)


if __name__ == "__main__":
    unittest.main()
