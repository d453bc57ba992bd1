"""Results of failover (lines of JSON) as Markdown tables and plots. Used by failover."""
import json
import os
import statistics

import machine
import plot

SPOILED_SHARE = 0.2  # so many of a figure's repetitions may be disturbed


class Figure:
    """The repetitions of one fault under one manager."""

    def __init__(self, lines):
        self.lines = lines
        self.busy = sum(each["busy"] for each in lines) > SPOILED_SHARE * len(lines)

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
        self.machine = of("machine")[0]
        self.managers = {self.who(each): each for each in of("manager")}
        self.idle = {self.who(each): each for each in of("idle")}
        self.spoiled = of("spoiled")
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


def cell(figure):
    if figure is None:
        return "-"
    middle, least, most = figure.spread("blackout_ms")
    endless = any(each["still_silent"] for each in figure.lines)  # The end of the silence was not waited for.
    return f"**{number(middle)}** ({number(least)}–{number(most)}{' or more' if endless else ''})" + (" †" if figure.busy else "")


def by_fault(results, title, faults, text):
    rows = [[" ".join(who), *(text(results.figures.get((who, fault))) for fault in faults)] for who in results.managers]
    return table([title, *(fault.capitalize() for fault in faults)], rows)


def two_owners(results, title, name):
    return by_fault(results, title, results.faults, lambda figure: number(figure.most(name)) if figure else "-")


def idle_costs(results):
    def share(cost, seconds):
        return f"{seconds / cost['seconds']:.2%}"
    return table(["Manager", "Share of one core", "Wake-ups a second", "Memory, MiB", "Processes", "Packets alone", "By program"],
                 [[" ".join(who), share(cost, cost["cpu_s"]) + (" †" if cost["busy"] else ""), number(cost["wake_ups"]),
                   f"{cost['pss_mib']:.1f}", str(cost["processes"]), share(cost, cost["packets_s"]),
                   ", ".join(f"{name} {share(cost, used)}" for name, (used, _) in cost["by_name"].items())]
                  for who, cost in results.idle.items()])


def tables(results):
    versions = {name: line["version"] for (name, _), line in results.managers.items()}
    phases = [[f"{' '.join(who)}, {fault}", figure.phases()] for (who, fault), figure in results.figures.items() if figure.phases()]
    return "\n".join([
        machine.in_words({**results.machine, "clusterd": versions.get("clusterd", "did not run")}),
        "Downtimes are medians and ranges. † marks a figure that other load has disturbed.\n",
        by_fault(results, "Downtime, ms", results.faults, cell), two_owners(results, "Both respond, ms", "two_answered_ms"),
        two_owners(results, "Both have the address, ms", "two_had_ms"), idle_costs(results),
        table(["Failover", "Steps, ms"], phases, right=False), spoiled(results)])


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
    print("\n" + text)
