"""Starts the console's servers on a node of the lab, and talks to them as a browser would. Used by scenarios and by the demo.

A server runs in the node's mount, pid and uts namespaces, so it dies with the node, but on this machine's loopback interface."""
import contextlib
import http.client
import json
import os
import queue
import signal
import socket
import subprocess
import threading
import urllib.parse

from tools import LabError, children, dies_with_us, environment, signal_process


def on_node(node, arguments):
    return ["nsenter", "-t", str(node.init[0]), "-m", "-p", "-u", "--", *map(str, arguments)]


class Server:
    def __init__(self, node, arguments, **variables):
        self.log_path = os.path.join(node.directory, f"console-{id(self)}.log")
        with open(self.log_path, "w") as log:
            self.process = subprocess.Popen(on_node(node, arguments), stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log,
                                            text=True, env=environment(variables), preexec_fn=dies_with_us)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        if self.process.poll() is None:
            for pid in children(self.process.pid):
                signal_process(pid, signal.SIGTERM)
        return self.process.wait(timeout=60)

    def log(self):
        with open(self.log_path) as file:
            return file.read()

    def line(self):
        line = self.process.stdout.readline()
        if not line:
            raise LabError(f"the server has exited: {self.log()}")
        return line.strip()


class LocalConsole(Server):
    """`clusterctl console`. `under` is a command that executes it as another user."""

    def __init__(self, node, *options, under=(), program=None, **variables):
        command = [*under, program or node.program("clusterctl"), "--json", "console", "--port", "0", *options]
        super().__init__(node, command, **variables)
        self.port, self.token = self._next_link()

    def _next_link(self):
        printed = json.loads(self.line())
        if "url" not in printed:
            raise LabError(f"clusterctl console: {printed}")
        url = urllib.parse.urlsplit(printed["url"])
        return url.port, url.fragment.removeprefix("token=")

    def new_token(self):
        print(file=self.process.stdin, flush=True)
        return self._next_link()[1]

    def browser(self):
        return Browser(self.port).log_in(token=self.new_token())


class Browser:
    """`tls` is an ssl.SSLContext. `source` is the address to connect from."""

    def __init__(self, port, tls=None, source="127.0.0.1", host="127.0.0.1"):
        self.port, self.tls, self.source, self.host = port, tls, source, host
        self.session = {}

    def open(self, method, path, body=None, headers=None):
        options = {"timeout": 120, "source_address": (self.source, 0)}
        connection = (http.client.HTTPSConnection(self.host, self.port, context=self.tls, **options) if self.tls
                      else http.client.HTTPConnection(self.host, self.port, **options))
        sent = {"Content-Type": "application/json"} if body is not None else {}
        if self.session:
            sent["Authorization"] = "Bearer " + self.session["session"]
        connection.request(method, path, json.dumps(body) if isinstance(body, dict) else body, {**sent, **(headers or {})})
        line = connection.sock
        return line, connection.getresponse()

    def ask(self, path, body=None, headers=None, method=None):
        """The response, with the attribute `value`: its JSON, or else its bytes."""
        line, response = self.open(method or ("GET" if body is None else "POST"), path, body, headers)
        with line:
            content = response.read()
        response.value = json.loads(content) if response.getheader("Content-Type") == "application/json" else content
        return response

    def value(self, path, body=None):
        response = self.ask(path, body)
        if response.status >= 300:
            raise LabError(f"{path}: {response.status} {response.value}")
        return response.value

    def log_in(self, **proof):
        self.session = self.value("/console/login", proof)
        return self

    def act(self, action, **members):
        """Runs an operation to its end, and returns its last document."""
        with self.stream() as stream:
            started = self.value("/console/operations", {"action": action, **members})
            return stream.wait("operation", lambda each: each["id"] == started["id"] and each["state"] != "running")

    def stream(self):
        return Stream(*self.open("GET", "/console/stream"))


class Stream:
    def __init__(self, line, response):
        if response.status != 200:
            raise LabError(f"/console/stream: {response.status} {response.read()}")
        self.line, self.events, self.seen = line, queue.Queue(), []
        threading.Thread(target=self._read, args=(response,), daemon=True).start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        with contextlib.suppress(OSError):
            self.line.shutdown(socket.SHUT_RDWR)

    def _read(self, response):
        name = None
        with contextlib.suppress(OSError, ValueError):
            for line in response:
                field, _, text = line.decode().partition(": ")
                if field == "event":
                    name = text.strip()
                elif field == "data":
                    self.events.put((name, json.loads(text)))
        self.events.put(("closed", None))

    def wait(self, name, condition=lambda data: True, limit=90):
        """The data of the next such event."""
        timer = threading.Timer(limit, self.events.put, [("timeout", None)])
        timer.start()
        try:
            while True:
                self.seen.append(self.events.get())
                kind, data = self.seen[-1]
                if kind == name and condition(data):
                    return data
                if kind in ("closed", "timeout"):
                    raise LabError(f"the stream has no such '{name}' event ({kind}); the last were {str(self.seen[-4:])[:600]}")
        finally:
            timer.cancel()
