"""The nodes' management controller, with as much of Redfish as fence_redfish uses."""
import base64
import http.server
import json
import ssl
import threading

from harness.network import CLIENT

PASSWORD = "it's a $ecret; \"really\""


class Controller(http.server.ThreadingHTTPServer):
    """Powering off is real. Powering on is left to the scenario."""

    def __init__(self, nodes, certificate, key):
        super().__init__((CLIENT, 443), Request)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(certificate, key)
        # A node can lose its power amid a handshake, which must not block the other node.
        self.socket = context.wrap_socket(self.socket, server_side=True, do_handshake_on_connect=False)
        self.nodes, self.switched_off, self.fenced = nodes, set(), []
        threading.Thread(target=self.serve_forever, daemon=True).start()


class Request(http.server.BaseHTTPRequestHandler):
    def respond(self, status, document):
        body = json.dumps(document).encode()
        self.send_response(status)
        self.send_header("Content-Length", str(len(body)))
        self.end_headers()
        self.wfile.write(body)

    def do_GET(self):
        node = self.server.nodes[self.path.split("/")[-1]]
        if self.headers["Authorization"] != "Basic " + base64.b64encode(f"cluster:{PASSWORD}".encode()).decode():
            return self.respond(401, {})
        state = "Off" if node.nspawn in self.server.switched_off else "On"  # Each boot has another process.
        self.respond(200, {"PowerState": state, "Actions": {"#ComputerSystem.Reset": {"target": self.path}}})

    def do_POST(self):
        node = self.server.nodes[self.path.split("/")[-1]]
        if json.loads(self.rfile.read(int(self.headers["Content-Length"])))["ResetType"] == "On":
            self.server.switched_off.discard(node.nspawn)
        else:
            self.server.fenced.append(node.name)
            node.power_cut()
            self.server.switched_off.add(node.nspawn)
        self.respond(200, {})

    def log_message(self, *_):
        pass
