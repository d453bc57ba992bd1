"""A small PostgreSQL client on libpq, so that the lab runs with any Python."""
import ctypes
import functools

from tools import LabError

FATAL_ERROR = 7
NoticeProcessor = ctypes.CFUNCTYPE(None, ctypes.c_void_p, ctypes.c_char_p)


@functools.cache
def libpq():
    library = ctypes.CDLL("libpq.so.5")
    library.PQconnectdb.restype = library.PQexec.restype = type("Handle", (ctypes.c_void_p,), {})
    library.PQerrorMessage.restype = library.PQgetvalue.restype = ctypes.c_char_p
    return library


class Connection:
    def __init__(self, **parameters):
        self._handle = libpq().PQconnectdb(" ".join(f"{name}={value}" for name, value in parameters.items()).encode())
        if libpq().PQstatus(self._handle) != 0:
            error = self._error()
            self.close()
            raise error
        self.pid = libpq().PQbackendPID(self._handle)
        self.notices = notices = []
        self._on_notice = NoticeProcessor(lambda _, text: notices.append(text.decode(errors="replace")))
        libpq().PQsetNoticeProcessor(self._handle, self._on_notice, None)

    def _error(self):
        return LabError(libpq().PQerrorMessage(self._handle).decode(errors="replace"))

    def query(self, statement):
        """The rows of the last statement, as lists of text."""
        pq = libpq()
        result = pq.PQexec(self._handle, statement.encode())
        try:
            if pq.PQresultStatus(result) == FATAL_ERROR:
                raise self._error()
            return [[pq.PQgetvalue(result, row, column).decode() for column in range(pq.PQnfields(result))]
                    for row in range(pq.PQntuples(result))]
        finally:
            pq.PQclear(result)

    def close(self):
        libpq().PQfinish(self._handle)
        self._handle = None
