"""Table and plot of what tests/bench/scale has measured: figures is {number of resources: {name: {median, min, max, busy}}}."""
import math

from machine import in_words

# name, what it is, unit, the goal at 10,000 (None: none), factor to the unit
ROWS = (
    ("In the lab: two whole nodes", None, None, None, 1),
    ("decide_ms", "owner lost, its permit over: until the takeover is decided and stored", "ms", 10, 1),
    ("orders_ms", "from the first to the last of all resources online there", "ms", None, 1),
    ("heartbeat_p99_ms", "heartbeat: how far from its time, 99 %", "ms", None, 1),
    ("heartbeat_median_ms", "the same, median", "ms", None, 1),
    ("late_ms", "how late the machine let another waiting process run meanwhile, at most", "ms", None, 1),
    ("idle_cpu_owner_percent", "CPU of all clusterd's processes while nothing happens: owner", "% of one", None, 1),
    ("idle_cpu_standby_percent", "the same: standby", "% of one", None, 1),
    ("memory_owner_bytes", "memory for each resource (PSS of all processes): owner", "bytes", 2048, 1),
    ("memory_standby_bytes", "the same: standby", "bytes", 2048, 1),
    ("status_ms", "clusterctl status --json", "ms", 50, 1),
    ("apply_ms", "clusterctl apply: one attribute of one resource is another", "ms", 1000, 1),
    ("apply_until_online_ms", "clusterctl apply: all but two are new, until they are online", "ms", None, 1),
    ("drain_ms", "clusterctl pause --drain: until all are online on the other node", "ms", None, 1),
    ("The core by itself: CPU time", None, None, None, 1),
    ("heartbeat_us", "a heartbeat of the peer", "µs", None, 1),
    ("restart_us", "a resource fails and is restarted: both nodes, all steps", "µs", None, 1),
    ("command_us", "one resource offline or online by command: both nodes, all steps", "µs", None, 1),
    ("takeover_until_first_order_ms", "takeover of all groups: alone, until the first order", "ms", 10, 1),
    ("takeover_until_online_ms", "the same: all steps, until all is ordered and online", "ms", 100, 1),
    ("takeover_longest_step_ms", "the same: the longest of them", "ms", None, 1),
    ("one_attribute_applied_us", "a configuration in which one attribute of one resource is another: both nodes, all steps", "ms", None, 1e-3),
    ("restart_bytes", "sent to the peer for that restart", "bytes", None, 1),
    ("command_bytes", "sent to the peer for that command", "bytes", None, 1),
    ("one_attribute_applied_bytes", "sent to the peer for that attribute, without the file itself", "bytes", None, 1),
    ("decision_bytes", "the whole decision, as it is stored", "bytes", None, 1),
    ("parse_us", "reading the configuration", "ms", None, 1e-3),
    ("status_us", "the status, as values", "ms", None, 1e-3),
    ("status_json_us", "the status, as JSON", "ms", None, 1e-3),
)

PLOTTED = (
    ("decide_ms", "takeover decided, ms", "#1b6ca8", 1),
    ("status_ms", "status --json, ms", "#c1440e", 1),
    ("apply_ms", "apply of one attribute, ms", "#3b7d3b", 1),
    ("heartbeat_us", "core: a heartbeat, µs", "#8a5ab5", 1),
    ("restart_us", "core: a restart, µs", "#b58b00", 1),
    ("takeover_until_online_ms", "core: all steps of a takeover, ms", "#555555", 1),
)


def number(value):
    if value == 0:
        return "0"
    digits = max(0, 2 - math.floor(math.log10(abs(value)))) if abs(value) < 100 else 0
    return f"{value:,.{digits}f}"


def cell(figure, factor):
    if figure is None:
        return "-"
    text = number(figure["median"] * factor)
    if figure["max"] != figure["min"]:
        text += f" ({number(figure['min'] * factor)} ... {number(figure['max'] * factor)})"
    return text + (" *" if figure["busy"] else "")


def verdict(figure, goal, factor):
    if figure is None or goal is None:
        return ""
    if figure["busy"]:  # only what the quietest repetition misses, too, is missed for certain
        return "**no**" if figure["max"] > figure["min"] > goal / factor else "machine too busy"
    return "yes" if figure["median"] * factor <= goal else "**no**"


def punctuality(figures):
    """Of heartbeats, with the most resources and the fewest."""
    few, many = figures[min(figures)], figures[max(figures)]
    busy = few["heartbeat_p99_ms"]["busy"] or many["heartbeat_p99_ms"]["busy"]
    return (f"With {max(figures):,} resources heartbeats are {many['heartbeat_p99_ms']['median'] / few['heartbeat_p99_ms']['median']:.2g} times as far from their time (99 %) as with {min(figures):,}"
            f"{' *' if busy else ''}; the goal is 1.5 at most, unless the machine's own lateness explains it.")


def markdown(figures, machine):
    sizes = sorted(figures)
    out = ["# Growth", "",
           "What a pair costs with more and more resources: two real ones (an address and nginx), the others of type `dummy`, ten to a group, nine of which need the first.",
           "Written by `sudo tests/bench/scale`; medians, with least and most in brackets.", "",
           in_words(machine), "",
           "| | goal at 10,000 | " + " | ".join(f"{size:,}" for size in sizes) + " | reached |", "|---|---|---|" + "---|" * len(sizes)]
    for name, what, unit, goal, factor in ROWS:
        if what is None:
            out.append(f"| **{name}** | | |" + " |" * len(sizes))
            continue
        cells = [cell(figures[size].get(name), factor) for size in sizes]
        out.append(f"| {what}, {unit} | {'≤ ' + number(goal) if goal else ''} | " + " | ".join(cells) + f" | {verdict(figures.get(10_000, {}).get(name), goal, factor)} |")
    out += ["", punctuality(figures)]
    if any(figure["busy"] for size in sizes for figure in figures[size].values()):
        out += ["", "\\* Others kept the machine busy meanwhile. The figure says nothing, good or bad."]
    return "\n".join(out + ["", "![Cost against number of resources](benchmarks-growth.svg)", ""])


def plot(figures, width=760, height=420):
    """Cost against number, both logarithmic; a hollow point: the machine was too busy."""
    left, right, top, bottom = 60, 250, 20, 45
    sizes = sorted(figures)
    points = {name: [(size, figures[size][name]["median"] * factor, figures[size][name]["busy"]) for size in sizes if figures[size].get(name, {}).get("median", 0) > 0]
              for name, _, _, factor in PLOTTED}
    values = [value for line in points.values() for _, value, _ in line] or [1]
    low, high = math.floor(math.log10(min(values))), math.ceil(math.log10(max(values)))
    high = max(high, low + 1)
    first, last = math.log10(sizes[0]), max(math.log10(sizes[-1]), math.log10(sizes[0]) + 1)

    def x(size):
        return left + (math.log10(size) - first) / (last - first) * (width - left - right)

    def y(value):
        return height - bottom - (math.log10(value) - low) / (high - low) * (height - top - bottom)

    out = [f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {width} {height}" font-family="sans-serif" font-size="12">', f'<rect width="{width}" height="{height}" fill="white"/>']
    for power in range(low, high + 1):
        out.append(f'<line x1="{left}" x2="{width - right}" y1="{y(10 ** power):.1f}" y2="{y(10 ** power):.1f}" stroke="#ddd"/>')
        out.append(f'<text x="{left - 8}" y="{y(10 ** power) + 4:.1f}" text-anchor="end">{10 ** power:g}</text>')
    for size in sizes:
        out.append(f'<text x="{x(size):.1f}" y="{height - bottom + 18}" text-anchor="middle">{size:,}</text>')
    out.append(f'<text x="{(left + width - right) / 2}" y="{height - 8}" text-anchor="middle">resources</text>')
    for at, (name, label, colour, _) in enumerate(PLOTTED):
        line = points[name]
        out.append(f'<polyline fill="none" stroke="{colour}" stroke-width="2" points="' + " ".join(f"{x(size):.1f},{y(value):.1f}" for size, value, _ in line) + '"/>')
        out += [f'<circle cx="{x(size):.1f}" cy="{y(value):.1f}" r="3.5" stroke="{colour}" fill="{"white" if busy else colour}"/>' for size, value, busy in line]
        out.append(f'<rect x="{width - right + 18}" y="{top + 22 * at}" width="12" height="4" fill="{colour}"/><text x="{width - right + 36}" y="{top + 22 * at + 7}">{label}</text>')
    return "\n".join(out + ["</svg>", ""])
