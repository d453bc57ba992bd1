"""Just enough of LDAP (RFC 4511) for the writer. A client library would take longer to load than a short test runs."""
import socket

BIND, SEARCH, ENTRY, MODIFY, ADD, DELETE = 0x60, 0x63, 0x64, 0x66, 0x68, 0x4A
BOOLEAN, INTEGER, STRING, ENUMERATED, SEQUENCE, SET, PASSWORD, EQUALS = 0x01, 0x02, 0x04, 0x0A, 0x30, 0x31, 0x80, 0xA3
ALREADY_EXISTS = 68


class LdapError(Exception):
    def __init__(self, code, answer):
        super().__init__(f"LDAP result {code}: {answer!r}")
        self.code = code


def element(tag, *parts):
    content = b"".join(parts)
    return bytes([tag, 0x84]) + len(content).to_bytes(4, "big") + content


def small(tag, number):
    return bytes([tag, 1, number])


def string(value):
    return element(STRING, value if isinstance(value, bytes) else str(value).encode())


def attribute(name, value):
    return element(SEQUENCE, string(name), element(SET, string(value)))


class LdapClient:
    def __init__(self, path):
        with socket.socket(socket.AF_UNIX) as connection:
            connection.connect(str(path))
            self.stream = connection.makefile("rwb")

    def close(self):
        self.stream.close()

    def _read(self, size):
        data = self.stream.read(size)
        if len(data) < size:
            raise ConnectionError("slapd closed the connection")
        return data

    def _header(self):
        tag, size = self._read(2)
        return tag, size if size < 0x80 else int.from_bytes(self._read(size & 0x7F), "big")

    def _request(self, tag, *parts):
        """Returns the number of entries in the answer."""
        self.stream.write(element(SEQUENCE, small(INTEGER, 1), element(tag, *parts)))
        self.stream.flush()
        entries = 0
        while True:
            self._header()
            self._read(self._header()[1])  # The message's ID.
            kind, size = self._header()
            answer = self._read(size)
            if kind != ENTRY:
                break
            entries += 1
        if answer[2] != 0:
            raise LdapError(answer[2], answer[3:])
        return entries

    def bind(self, name, password):
        self._request(BIND, small(INTEGER, 3), string(name), element(PASSWORD, password.encode()))

    def add(self, name, **values):
        self._request(ADD, string(name), element(SEQUENCE, *(attribute(*each) for each in values.items())))

    def replace(self, name, **values):
        changes = (element(SEQUENCE, small(ENUMERATED, 2), attribute(*each)) for each in values.items())
        self._request(MODIFY, string(name), element(SEQUENCE, *changes))

    def delete(self, name):
        self._request(DELETE, name.encode())

    def count(self, base, name, value):
        """The number of entries below `base` whose attribute has that value."""
        subtree, no_aliases, no_limit = small(ENUMERATED, 2), small(ENUMERATED, 0), small(INTEGER, 0)
        return self._request(SEARCH, string(base), subtree, no_aliases, no_limit, no_limit, small(BOOLEAN, 0),
                             element(EQUALS, string(name), string(value)), element(SEQUENCE, string("1.1")))
