"""Plots of failover's results as SVG, by hand; readable on light and dark pages. Used by report.py."""
import math
from xml.sax.saxutils import escape

STYLE = """<style>
  .page { fill: #ffffff } text { fill: #1f2933 } .quiet { fill: #52606d } .grid { stroke: #d9e2ec } .base { stroke: #9aa5b1 }
  .ours { fill: #2563eb; stroke: #2563eb } .theirs { fill: #7b8794; stroke: #7b8794 } text.two { fill: #b91c1c } text.first { font-weight: 600 }
  text { stroke: none }
  @media (prefers-color-scheme: dark) {
    .page { fill: #0d1117 } text { fill: #e6edf3 } .quiet { fill: #9da7b1 } .grid { stroke: #2a313a } .base { stroke: #57606a }
    .ours { fill: #6ea8fe; stroke: #6ea8fe } .theirs { fill: #9aa5b1; stroke: #9aa5b1 } text.two { fill: #ff8f87 }
  }
</style>"""
WIDTH, ROW, PANEL, NAMES, VALUES = 960, 18, 464, 172, 138
LEAST_MS, MOST_MS = 4, 20000


def text(x, y, words, kind="", anchor="start", size=12):
    return f'<text x="{x:g}" y="{y:g}" class="{kind}" text-anchor="{anchor}" font-size="{size}">{escape(words)}</text>'


def document(height, title, parts):
    return (f'<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 {WIDTH} {height:g}" width="{WIDTH}" height="{height:g}" role="img" aria-labelledby="t" '
            "font-family=\"system-ui, -apple-system, 'Segoe UI', 'DejaVu Sans', sans-serif\">\n"
            f'<title id="t">{escape(title)}</title>\n{STYLE}\n<rect width="{WIDTH}" height="{height:g}" rx="8" class="page"/>\n' + "\n".join(parts) + "\n</svg>\n")


def duration(ms):
    return f"{ms:.0f} ms" if ms < 1000 else f"{ms / 1000:.1f} s"


def kind_of(who):
    return "ours" if who[0] == "clusterd" else "theirs"


def blackouts(results):
    """A panel for each fault: on a logarithmic axis the median and the range of each manager; in words where two nodes had the address."""
    parts = [text(16, 28, "How long a client had no answer", "first", size=16),
             text(16, 47, "Median and range on a logarithmic scale. Red: the longest time in which both nodes responded.", "quiet")]
    wide = PANEL - NAMES - VALUES

    def x_of(ms):
        return NAMES + wide * math.log(min(max(ms, LEAST_MS), MOST_MS) / LEAST_MS) / math.log(MOST_MS / LEAST_MS)
    top = 66
    for at, fault in enumerate(results.faults):
        managers = [who for who in results.managers if (who, fault) in results.figures]
        left = 12 + (at % 2) * (PANEL + 8)
        panel = [text(4, 14, fault[0].upper() + fault[1:], "first", size=14)]
        bottom = 24 + ROW * len(managers)
        for mark, name in ((10, "10 ms"), (100, "100 ms"), (1000, "1 s"), (10000, "10 s")):
            panel += [f'<line x1="{x_of(mark):.1f}" x2="{x_of(mark):.1f}" y1="22" y2="{bottom}" class="grid"/>', text(x_of(mark), bottom + 13, name, "quiet", "middle", 10)]
        for row, who in enumerate(managers):
            y = 22 + ROW * (row + 0.5)
            figure = results.figures[who, fault]
            panel.append(text(NAMES - 10, y + 4, " ".join(who), "first" if kind_of(who) == "ours" else "", "end"))
            middle, least, most = figure.spread("blackout_ms")
            panel += [f'<g class="{kind_of(who)}"><line x1="{x_of(least):.1f}" x2="{x_of(most):.1f}" y1="{y:g}" y2="{y:g}" stroke-width="3" stroke-linecap="round" opacity="0.45"/>'
                      f'<circle cx="{x_of(middle):.1f}" cy="{y:g}" r="4.5" stroke="none"/></g>',
                      text(NAMES + wide + 8, y + 4, duration(middle) + (" †" if figure.busy else ""))]
            two = figure.most("two_answered_ms")
            if two >= 0.5:
                panel.append(text(PANEL - 4, y + 4, f"both {duration(two)}", "two", "end", 11))
        parts.append(f'<g transform="translate({left},{top})">' + "\n".join(panel) + "</g>")
        tallest = max(bottom, tallest if at % 2 else 0)
        if at % 2 or at == len(results.faults) - 1:
            top += tallest + 32
    return document(top, "How long a client had no answer: clusterd, keepalived and Pacemaker, by fault", parts)


def idle(results):
    """Bars: CPU time and memory."""
    parts = [text(16, 28, "Idle cost of both nodes together", "first", size=16)]
    costs = results.idle
    for at, (name, title, form) in enumerate((("cpu_s", f"CPU seconds in {next(iter(costs.values()))['seconds']:.0f} s", "{:.2f}"), ("pss_mib", "Memory, MiB", "{:.0f}"))):
        panel = [text(4, 14, title, "first", size=14)]
        most = max(each[name] for each in costs.values()) or 1
        for row, (who, cost) in enumerate(costs.items()):
            y = 22 + ROW * row
            long = (PANEL - NAMES - 60) * cost[name] / most
            panel += [text(NAMES - 10, y + 13, " ".join(who), "first" if kind_of(who) == "ours" else "", "end"),
                      f'<rect x="{NAMES}" y="{y + 3}" width="{max(1, long):.1f}" height="{ROW - 6}" rx="2" class="{kind_of(who)}" stroke="none"/>',
                      text(NAMES + long + 7, y + 13, form.format(cost[name]) + (" †" if cost["busy"] and name == "cpu_s" else ""))]
        panel.append(f'<line x1="{NAMES}" x2="{NAMES}" y1="22" y2="{22 + ROW * len(costs)}" class="base"/>')
        parts.append(f'<g transform="translate({12 + at * (PANEL + 8)},46)">' + "\n".join(panel) + "</g>")
    return document(46 + 34 + ROW * len(costs), "CPU time and memory of clusterd, keepalived and Pacemaker while nothing happens", parts)
