"""Results of failover (lines of JSON) as Markdown tables and plots. Used by failover."""
import json
import os
import statistics

import plot

SPOILED_SHARE = 0.2  # so many of a figure's repetitions may be disturbed


class Figure:
    """The repetitions of one fault under one manager."""

    def __init__(self, lines):
        self.lines = lines
        self.runs = len(lines)
        self.busy = sum(each["busy"] for each in lines) > SPOILED_SHARE * len(lines)
        self.until_undone = sum(each["two_until_undone"] for each in lines) > len(lines) / 2

    def spread(self, name):
        values = [each[name] for each in self.lines]
        return statistics.median(values), min(values), max(values)

    def medians(self):
        told = [each["phases"] for each in self.lines if each.get("phases")]
        names = dict.fromkeys(name for each in told for name in each)
        return {name: statistics.median(each.get(name, 0) for each in told) for name in names}

    def phases(self):
        return ", ".join(f"{name} {ms:.0f}" for name, ms in self.medians().items())

    def most(self, name):
        return max(each[name] for each in self.lines)


class Results:
    def __init__(self, path):
        with open(path) as file:
            lines = [json.loads(line) for line in file]
        def of(kind):
            return [each for each in lines if each["kind"] == kind]
        self.machine, self.end = of("machine")[0], (of("end") or [None])[0]
        self.managers = {self.who(each): each for each in of("manager")}
        self.idle = {self.who(each): each for each in of("idle")}
        self.spoiled = of("spoiled")
        self.notes = [each["text"] for each in of("note")]  # by who looked at the results
        self.faults = list(dict.fromkeys(each["fault"] for each in of("fault")))
        self.figures = {}
        for who in self.managers:
            for fault in self.faults:
                runs = [each for each in of("fault") if self.who(each) == who and each["fault"] == fault]
                if runs:
                    self.figures[who, fault] = Figure(runs)

    @staticmethod
    def who(line):
        return line["manager"], line["timing"]


def number(value):
    return f"{value:,.0f}"


def table(head, rows, right=True):
    return "\n".join("| " + " | ".join(cells) + " |" for cells in [head, ["---"] + ["---:" if right else "---"] * (len(head) - 1), *rows]) + "\n"


def cell(figure, name):
    if figure is None:
        return "-"
    middle, least, most = figure.spread(name)
    endless = sum(each["still_silent"] for each in figure.lines)  # the end of the silence wasn't waited for
    more = " and more" if endless else ""
    return f"**{'at least ' if 2 * endless >= len(figure.lines) else ''}{number(middle)}**<br>{number(least)} to {number(most)}{more}" + ("<br>machine too busy" if figure.busy else "")


def idle_cell(cost):
    spread = "<br>{:.2f} to {:.2f}".format(*cost["cpu_spread"]) if "cpu_spread" in cost else ""
    return f"**{cost['cpu_s']:.2f}**{spread}{'<br>machine too busy' if cost.get('busy') else ''}"


def two_cell(figure):
    """Had the address / answered."""
    if figure is None:
        return "-"
    had, answered = figure.spread("two_had_ms"), figure.spread("two_answered_ms")
    if had[2] < 0.5 and answered[2] < 0.5:
        return "0"
    text = f"{number(had[0])} / {number(answered[0])}<br>at most {number(had[2])} / {number(answered[2])}"
    return text + ("<br>until undone" if figure.until_undone else "")


# What is to be reached: what, the goal, who, and where the figure is.
DEFAULT, FENCED, FAST = ("clusterd", "default"), ("clusterd", "default, fenced"), ("clusterd", "fast")
GOALS = (
    ("power cut, ms", 1050, DEFAULT, "power cut"), ("power cut, ms", 330, FAST, "power cut"), ("power cut with a fence device, ms", None, FENCED, "power cut"),
    ("planned move, ms", 20, DEFAULT, "planned move"), ("service killed: until it answers again, its own start with it, ms", None, DEFAULT, "service killed"),
    ("idle, CPU s in 30 s", 0.2, DEFAULT, "cpu_s"), ("idle, CPU s in 30 s", 0.45, FAST, "cpu_s"), ("idle, memory, MiB", 16, DEFAULT, "pss_mib"))


def goals(results):
    rows = []
    for what, goal, who, name in GOALS:
        figure, idle = results.figures.get((who, name)), results.idle.get(who, {})
        value = figure.spread("blackout_ms")[0] if figure else idle.get(name)
        if value is None:
            continue
        if goal is None:  # it depends on how long something else takes, which was measured with it
            steps = (figure if who == FENCED else results.figures.get((DEFAULT, "power cut"), figure)).medians()
            if not steps:
                continue
            goal = steps.get("detect", 0) + steps.get("fence", 0) + 50 if who == FENCED else 30 + steps.get("online web-server", 0)
        if name == "cpu_s":
            value *= 30 / idle["seconds"]
        form = "{:,.0f}" if name in results.faults else "{:.2f}" if name == "cpu_s" else "{:.1f}"
        verdict = "yes" if value <= goal else "**no**"
        if figure.busy if figure else name == "cpu_s" and idle["busy"]:  # only what the quietest moment misses, too, is missed for certain
            least = figure.spread("blackout_ms")[1] if figure else idle.get("cpu_spread", [0])[0] * 30 / idle["seconds"]
            verdict = f"**no**, the least is {form.format(least)}" if least > goal else "machine too busy"
        rows.append([f"`{who[1]}`: {what}", "≤ " + f"{goal:,g}", form.format(value), verdict])
    return "\n**What was to be reached:**\n\n" + table(["", "goal", "measured", "reached"], rows) if rows else ""


def beside(results):
    """clusterd's median as so many times each peer's."""
    rows = []
    for who in results.managers:
        ours = next((each for each in (DEFAULT, FAST) if ("default" in who[1]) == (each is DEFAULT)), DEFAULT)
        cells = []
        for fault in results.faults:
            mine, theirs = results.figures.get((ours, fault)), results.figures.get((who, fault))
            cells.append(f"{mine.spread('blackout_ms')[0] / max(0.1, theirs.spread('blackout_ms')[0]):.2g}" if mine and theirs else "-")
        if who[0] != "clusterd" and set(cells) != {"-"}:
            rows.append([f"{' '.join(ours)} beside {' '.join(who)}", *cells])
    return "\n**Beside the peers**: clusterd's blackout is so many times theirs (medians of this run).\n\n" + table(["", *results.faults], rows) if rows else ""


def by_program(results):
    rows = [[f"{' '.join(who)}", ", ".join(f"{name} {cpu:.2f} s, {woken}" for name, (cpu, woken) in each["by_name"].items())] for who, each in results.idle.items() if who[0] == "clusterd" and "by_name" in each]
    return "\nBy program: CPU time, and wake-ups a second.\n\n" + table(["", ""], rows, right=False) if rows else ""


def tables(results):
    machine = results.machine
    rows = [[" ".join(who)] + [cell(results.figures.get((who, fault)), "blackout_ms") for fault in results.faults] for who in results.managers]
    twos = [[" ".join(who)] + [two_cell(results.figures.get((who, fault))) for fault in results.faults] for who in results.managers]
    versions = {}
    for (name, _), line in results.managers.items():
        versions[name] = line["version"]
    counts = sorted({figure.runs for figure in results.figures.values()})
    if not results.figures:
        return "Nothing was measured.\n" + spoiled(results)
    text = (f"{machine['cpu']}, {machine['processors']} processors, {machine['memory_gib']} GiB, Linux {machine['kernel']}, {machine['system']}; "
            f"load {machine['load']} before" + (f", {results.end['load']} after {results.end['seconds'] / 60:.0f} minutes" if results.end else "")
            + f". {', '.join(f'{name} {version}' for name, version in versions.items())}. Repetitions: {' to '.join(map(str, counts[:1] + counts[1:][-1:]))}.\n\n"
            "**The client's blackout**, in ms: median, and least to most.\n\n" + table(["", *results.faults], rows)
            + "\n**Two owners**, in ms: how long both nodes had the address / how long both answered for it; the median, and the most. "
            f"What both nodes survive was undone {machine['lasts_s']:g} s after the other one had taken over.\n\n" + table(["", *results.faults], twos) + beside(results))
    if results.idle:
        text += "\n**While nothing happens**, both nodes together: the mean of those parts of the time in which the machine was quiet, and least to most. Where it was too busy, of all of them.\n\n" + table(
            ["", "CPU s", "packets alone, CPU s", "in s", "wake-ups a second", "memory, MiB", "processes"],
            [[" ".join(who), idle_cell(each), f"{each['packets_s']:.2f}" if "packets_s" in each else "-", f"{each['seconds']:.0f}", str(each.get("wake_ups", "-")), f"{each['pss_mib']:.1f}", str(each["processes"])]
             for who, each in results.idle.items()]) + by_program(results)
    text += goals(results)
    phases = [[f"{' '.join(who)}, {fault}", figure.phases()] for (who, fault), figure in results.figures.items() if figure.phases()]
    if phases:
        text += "\n**Where clusterd's time goes**, as `clusterctl failovers` tells it: ms of each step, medians. Steps may overlap.\n\n" + table(["", "steps"], phases, right=False)
    return "".join(f"{each}\n\n" for each in results.notes) + text + spoiled(results)


def spoiled(results):
    return "".join(f"\n{' '.join(results.who(each))}: a repetition of `{each['what']}` came to no end and was {'given up' if each['given_up'] else 'begun again'}: {each['why']}\n"
                   for each in results.spoiled)


def write(path, out):
    """Writes the tables and plots into the folder `out`, and prints the tables."""
    results = Results(path)
    text = tables(results)
    with open(os.path.join(out, "failover.md"), "w") as file:
        file.write(text)
    pictures = {"bench-failover.svg": plot.blackouts(results)} if results.figures else {}
    if results.idle:
        pictures["bench-idle.svg"] = plot.idle(results)
    for name, picture in pictures.items():
        with open(os.path.join(out, name), "w") as file:
            file.write(picture)
    print("\n" + text.replace("<br>", ", "))
