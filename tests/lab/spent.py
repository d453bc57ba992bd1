"""Where a test's time goes. Only the outermost activity of the main thread counts."""
import collections
import contextlib
import resource
import threading
import time
import types

elapsed, processor = collections.Counter(), collections.Counter()


def own_and_children():
    return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))


_state = types.SimpleNamespace(is_counting=False, source=own_and_children, offset=0.0)


def processor_seconds():
    return _state.source() + _state.offset


def count_processor_with(source):
    """A cgroup also counts the processes that nobody waits for. None returns to the default."""
    so_far, _state.source = processor_seconds(), source or own_and_children
    _state.offset = so_far - _state.source()


@contextlib.contextmanager
def spending(what):
    if _state.is_counting or threading.current_thread() is not threading.main_thread():
        yield
        return
    _state.is_counting, began, used = True, time.monotonic(), processor_seconds()
    try:
        yield
    finally:
        _state.is_counting = False
        elapsed[what] += time.monotonic() - began
        processor[what] += processor_seconds() - used


def table(rows=12):
    lines = [f"{seconds:8.1f} {processor[what]:10.1f}  {what[:100]}" for what, seconds in elapsed.most_common(rows)]
    return "\n".join([" SECONDS  PROCESSOR  ACTIVITY", *lines])
