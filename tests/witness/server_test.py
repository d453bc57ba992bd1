#!/usr/bin/python3
"""Tests `clusterctl witness` and its server on the loopback interface. The argument is the directory of the programs."""
import concurrent.futures
import http.client
import json
import os
import pathlib
import socket
import ssl
import subprocess
import sys
import tempfile
import unittest

PROGRAMS = pathlib.Path(sys.argv.pop(1)).resolve()
NOBODY = 65534


class Witness(unittest.TestCase):
    def setUp(self):
        self.base = pathlib.Path(tempfile.mkdtemp(prefix="clusterd-witness-test-"))
        self.addCleanup(subprocess.run, ["rm", "-rf", self.base])
        self.directory = self.base / "data"
        self.directory.mkdir()
        if os.geteuid() == 0:
            self.base.chmod(0o755)
            os.chown(self.directory, NOBODY, NOBODY)
        # This socket reserves the port without listening, so that no other test can take the port.
        reservation = socket.socket()
        self.addCleanup(reservation.close)
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        self.port = reservation.getsockname()[1]
        self.first_init = self.ctl("init", "-", "--port", str(self.port), "--listen", "127.0.0.1", input="127.0.0.1\n")
        self.pairs = {name: self.ctl("add", "-", input=name + "\n") for name in ("shop", "mail")}
        self.tls = ssl.create_default_context(cadata=self.pairs["shop"]["ca_certificate"])
        self.start()

    def command(self, *words):
        return [PROGRAMS / "clusterctl", "--json", "witness", words[0], "--directory", self.directory, *words[1:]]

    def ctl(self, *words, input="", code=0):
        done = subprocess.run(self.command(*words), input=input, text=True, capture_output=True, timeout=100, cwd=self.base)
        self.assertEqual(done.returncode, code, done.stderr)
        return json.loads(done.stdout) if code == 0 else done.stderr

    def start(self):
        self.server = subprocess.Popen(self.command("serve"), stdout=subprocess.PIPE, text=True)
        self.addCleanup(self.kill)
        self.assertIn("listening", self.server.stdout.readline())

    def kill(self):
        self.server.kill()
        self.server.wait()
        self.server.stdout.close()

    def connect(self):
        connection = http.client.HTTPSConnection("127.0.0.1", self.port, context=self.tls, timeout=100)
        self.addCleanup(connection.close)
        return connection

    def credentials(self, pair):
        return dict([self.pairs[pair]["header"].split(": ")]) if pair else {}

    def ask(self, path, body=None, headers=None, pair="shop", connection=None):
        connection = connection or self.connect()
        connection.request("GET" if body is None else "PUT", path, body, {**self.credentials(pair), **(headers or {})})
        response = connection.getresponse()
        return response.status, response.getheader("ETag"), response.read()

    def announce(self, path, size, pair="shop"):
        """Sends only the head of a write. Returns the first status, which is 100 if the server waits for the body."""
        connection = self.connect()
        connection.putrequest("PUT", path)
        for name, value in {**self.credentials(pair), "Content-Length": size, "Expect": "100-continue"}.items():
            connection.putheader(name, value)
        connection.endheaders()
        return int(connection.sock.recv(4096).split()[1])

    def test_commands_can_be_repeated_and_undone(self):
        self.assertTrue(self.first_init["created"])
        again = self.ctl("init", "127.0.0.1")
        self.assertEqual((again["created"], again["changed"], again["running"]), (False, False, True))
        self.assertEqual(self.ctl("add", "shop"), {**self.pairs["shop"], "created": False})
        self.assertEqual([pair["pair"] for pair in self.ctl("list")["pairs"]], ["mail", "shop"])
        self.assertIn("still serves", self.ctl("erase", "--yes", code=5))
        self.assertIn("--yes", self.ctl("remove", "shop", code=5))
        self.assertEqual([self.ctl("remove", name, "--yes")["removed"] for name in ("shop", "shop", "mail")], [True, False, True])
        self.assertEqual([self.ctl("erase", "--yes")["erased"] for _ in range(2)], [True, False])
        self.assertEqual(os.listdir(self.directory), ["server.lock"])

    def test_bad_names_and_addresses_are_refused(self):
        for name in ("..", "../x", "a/b", ".unfinished", "a b", "$(id)", "x" * 65, "a\nb"):
            self.ctl("add", "-", input=name, code=2)
            self.ctl("remove", "-", "--yes", input=name, code=2)
        for address in ("a,DNS:b", "0.0.0.0", "10.0.0.256", "https://a", ""):
            self.ctl("init", "-", input=address, code=2)
        self.assertIn("already serving", self.ctl("serve", code=5))

    def test_a_further_address_keeps_the_nodes_ca_valid(self):
        self.assertEqual(self.ctl("init", "witness.example", "fd00::9")["addresses"], ["127.0.0.1", "witness.example", "fd00::9"])
        self.assertEqual(self.ctl("add", "shop")["urls"][2], f"https://[fd00::9]:{self.port}/shop")
        self.kill()
        self.start()
        with socket.create_connection(("127.0.0.1", self.port)) as plain:
            self.tls.wrap_socket(plain, server_hostname="witness.example").close()

    def test_nothing_runs_as_root_or_is_readable_by_others(self):
        self.ask("/shop/slot-1", b"x")
        owner = self.directory.stat().st_uid
        self.assertIn(f"Uid:\t{owner}\t{owner}\t{owner}", pathlib.Path(f"/proc/{self.server.pid}/status").read_text())
        self.assertEqual({(path.stat().st_uid, path.stat().st_mode & 0o077) for path in self.directory.rglob("*")}, {(owner, 0)})

    def test_a_node_accepts_the_server(self):
        self.ctl("add", "shop", "--output", "out")
        access = [self.pairs["shop"]["url"], "--header-file", "out/witness-header", "--ca-file", "out/witness.crt"]
        subprocess.run([PROGRAMS / "clusterctl", "quorum", "init", *access, "--cluster", "shop"], cwd=self.base, check=True,
                       stdout=subprocess.DEVNULL)
        self.assertEqual([pair["initialised"] for pair in self.ctl("list")["pairs"]], [False, True])

    def test_exactly_one_of_several_writes_with_the_same_condition_succeeds(self):
        _, etag, _ = self.ask("/shop/slot-1", b"old")
        with concurrent.futures.ThreadPoolExecutor(6) as pool:
            results = list(pool.map(lambda number: self.ask("/shop/slot-1", b"%d" % number, {"If-Match": etag})[0], range(6)))
        self.assertEqual(sorted(results), [200] + 5 * [412])
        self.assertEqual(self.ask("/shop/slot-1")[2], b"%d" % results.index(200))

    def test_a_delayed_write_is_refused_even_after_a_restart_and_the_same_content(self):
        for name, content in (("slot-1", b"a"), ("configuration-1-1", os.urandom(1 << 20))):
            path = "/shop/" + name
            _, first, _ = self.ask(path, content)
            _, second, _ = self.ask(path, content, {"If-Match": first})
            self.kill()
            self.start()
            self.assertEqual(self.ask(path, b"late", {"If-Match": first})[0], 412)
            self.assertEqual(self.ask(path, b"late", {"If-None-Match": "*"})[0], 412)
            self.assertEqual(self.ask(path), (200, second, content))

    def test_a_failed_write_is_not_acknowledged(self):
        _, etag, _ = self.ask("/shop/slot-1", b"old")
        (self.directory / "pairs/shop/spare-5096").mkdir()
        self.assertEqual(self.ask("/shop/slot-1", b"new", {"If-Match": etag})[0], 507)
        self.assertEqual(self.ask("/shop/slot-1"), (200, etag, b"old"))

    def test_a_short_object_keeps_its_length_in_a_longer_file(self):
        for content in (b"long" * 1000, b"long" * 900, b"short\0"):
            _, etag, _ = self.ask("/shop/slot-1", content)
        self.kill()
        (self.directory / "pairs/shop/slot-2").write_bytes(b"0" * 32 + b"\nof version 0.2.0")
        self.start()
        self.assertEqual(self.ask("/shop/slot-1"), (200, etag, b"short\0"))
        self.assertEqual(self.ask("/shop/slot-2")[2], b"of version 0.2.0")

    def test_a_restored_copy_is_marked_until_the_header_is_rewritten(self):
        for name in ("header", "slot-1"):
            self.ask("/shop/" + name, b"x")
        slot = self.directory / "pairs/shop/slot-1"
        if subprocess.check_output(["stat", "-c", "%W", slot]).strip() == b"0":
            self.skipTest("the filesystem records no creation times")
        os.utime(slot, (1, 1))
        for _ in range(2):
            self.kill()
            self.start()
            self.ask("/shop/slot-1", b"y")
            _, etag, _ = self.ask("/shop/header")
            self.assertIn("restored-", etag)
        self.assertEqual(self.ask("/shop/header", b"x", {"If-Match": etag})[0], 200)
        self.kill()
        self.start()
        self.assertNotIn("restored-", self.ask("/shop/header")[1])

    def test_a_pair_reaches_only_its_own_objects(self):
        self.ask("/mail/header", b"mail", pair="mail")
        for body in (None, b"x"):
            for path, pair in (("/mail/header", "shop"), ("/mail/header", None), ("/none/header", "shop"), ("/../ca.crt", "shop")):
                self.assertEqual(self.ask(path, body, pair=pair)[0], 401)
            for path in ("/shop/secret", "/shop/../mail/header", "/shop/%2e%2e/mail/header", "/shop/other", "/shop/"):
                self.assertEqual(self.ask(path, body)[0], 404)
        self.assertEqual(self.ask("/mail/header", pair="mail")[2], b"mail")

    def test_a_removed_pair_loses_access_at_once(self):
        connection = self.connect()
        self.assertEqual(self.ask("/shop/header", b"x", connection=connection)[0], 200)
        self.ctl("remove", "shop", "--yes")
        new = self.ctl("add", "shop")
        self.assertEqual(self.ask("/shop/header", connection=connection)[0], 401)
        self.pairs["shop"] = new
        self.assertEqual(self.ask("/shop/header")[0], 404)

    def test_sizes_are_limited(self):
        self.assertEqual([self.announce("/shop/slot-1", size) for size in (5096, 5097)], [100, 413])
        self.assertEqual(self.announce("/shop/configuration-1-1", 2 << 20), 413)
        self.assertEqual(self.announce("/shop/configuration-1-1", 1 << 20, pair=None), 413)

    def test_one_pair_uses_up_only_its_own_share(self):
        neighbour, oldest = self.connect(), self.connect()
        self.ask("/mail/header", pair="mail", connection=neighbour)
        self.ask("/shop/header", connection=oldest)
        self.assertEqual([self.announce("/shop/configuration-1-1", 1 << 20) for _ in range(5)], 4 * [100] + [503])
        self.assertEqual(self.ask("/mail/configuration-1-1", bytes(1 << 20), pair="mail")[0], 200)
        for _ in range(24):
            self.assertEqual(self.ask("/shop/header")[0], 404)
        with self.assertRaises(OSError):
            self.ask("/shop/header", connection=oldest)
        self.assertEqual(self.ask("/mail/header", pair="mail", connection=neighbour)[0], 404)


if __name__ == "__main__":
    unittest.main()
