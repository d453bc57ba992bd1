"""Writes VRRP instances with the mistakes that real files have, and compares their import with `keepalived --dump-conf`."""
import re
import subprocess

INSTANCES = 10
PEER_PRIORITY = 120
HOOKS = {"start": "Master", "stop": "Backup", "fail": "Fault", "shutdown": "Stop", "start stop fail shutdown": "Generic"}


def block(draw, head, lines):
    if head.startswith(("vrrp_", "virtual_", "track_")) and lines and draw.random() < 0.04:
        return "\n".join([head, *lines, "}\n"])
    return head + draw.choice([" {\n"] * 8 + ["\n{\n", "{\n", " { # comment\n"]) + "".join(f"  {line}\n" for line in lines) + "}\n"


def some(draw, choices, most):
    return draw.choices(choices, k=draw.randint(0, most))


def generate(draw, number):
    names = [f"s{number}a", f"s{number}b"]
    settings = ["weight -30", "weight 60", "weight -40;", "weight -5", "weight high", "weight -50 reverse", "weight 0", "fall 3",
                "fall 0", "rise 2", "rise 2;", "interval 5", "interval 3s", "interval 0", "timeout 2", "timeout 0", "user root"]
    scripts = [block(draw, f"vrrp_script {name}", [f'script "/bin/true {name}{index}"', *some(draw, settings, 4)])
               for index, name in enumerate(names + some(draw, names, 1))]
    options = [""] * 6 + [" weight -70", " weight 0", " weight 35 reverse", " weight", " -20", " weight 300", ";", " weight 25;"]
    tracked = [name + option for name in names for option in options]
    lines = some(draw, ["state MASTER", "state BACKUP", "state master", "nopreempt", "preempt", "strict_mode on",
                        "priority 150", "priority 110",
                        "priority 255", "priority 300", "priority 150;", "priority 130 ! comment"], 4)
    kinds = some(draw, ["", "_master", "_backup", "_fault", "_stop"], 3)
    lines += [f'notify{kind} "/bin/true hook{index}"' + draw.choice(["", "", "", " root", " MASTER"])
              for index, kind in enumerate(kinds)]
    addresses = [f"10.1.{number}.1/24", *draw.sample([f"10.2.{number}.1", f"fd00:{number}::1/64"], draw.randint(0, 2))]
    lines += [block(draw, "track_script", some(draw, tracked, 3)), block(draw, "virtual_ipaddress", addresses)]
    parts = [*scripts]
    instance = block(draw, f"vrrp_instance i{number}", ["interface eth0", f"virtual_router_id {number}", *lines, "#peer"])
    parts.insert(draw.choice([1, 3, 3, 3]), instance)
    if draw.random() < 0.3:
        members = [block(draw, "group", [f"i{number}"]), *some(draw, ["sync_group_tracking_weight"], 1)]
        parts.append(block(draw, f"vrrp_sync_group i{number}", [*members, block(draw, "track_script", some(draw, tracked, 1))]))
    return "".join(parts)


def dump(path):
    # With its own PID namespace and /run, neither a child nor a PID file of keepalived outlasts the dump.
    command = ["unshare", "--pid", "--kill-child", "--mount-proc", "sh", "-c", 'mount -t tmpfs tmpfs /run && exec "$@"', "sh",
               "timeout", "120", "keepalived", "--dont-fork", "--log-console", "--no-syslog", "--dump-conf", "--vrrp", "-f", path]
    text = ""
    with subprocess.Popen(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as process:
        for line in process.stdout:
            text += line.partition(": ")[2]
            if "< Interfaces >" in line:
                process.kill()
    assert "< Interfaces >" in text, "keepalived gave no dump:\n" + text
    return re.split(r"(?=VRRP Instance = |VRRP Script = |------<)", text)


def field(section, name):
    return re.search(rf"\b{name} = (\S+)", section)[1]


def keepalived_view(sections, name):
    instance = next((each for each in sections if each.startswith(f"VRRP Instance = {name}\n")), None)
    if instance is None:
        return None
    priority, preempts = int(field(instance, "Priority")), field(instance, "Preempt") == "enabled"
    checks = {}
    for script in (each for each in sections if each.startswith("VRRP Script")):
        if tracked := re.search(rf" {name}, weight -?(\d+)( reverse)?", script):
            every = int(field(script, "Interval"))
            checks[re.search(r"Command = .*'(\w+)'", script)[1]] = [
                int(tracked[1]) or None, bool(tracked[2]), int(field(script, "Fall")), int(field(script, "Rise")), every,
                int(field(script, "Timeout")) or every]
    if priority == 255 or not preempts or sum(check[0] or 0 for check in checks.values()) < abs(priority - PEER_PRIORITY):
        checks = {tag: check for tag, check in checks.items() if check[0] is None}  # No weight can move the address.
    return {"preferred": "alpha" if priority > PEER_PRIORITY else "beta", "failback": preempts or priority == 255, "checks": checks,
            "addresses": sorted(re.findall(r"([0-9a-f.:]+)(?:/\d+)? dev eth0", instance)),
            "hooks": dict(re.findall(r"(\w+) state transition script = \S+ '(hook\d)'", instance))}


def imported_view(group):
    if group is None:
        return None
    checks = {each.get("command").split()[-1]: [
        int(each.get("weight", "0")) or None, "!" in each.get("command"), int(each.get("failures")), int(each.get("rise", "1")),
        int(each.get("every")[:-1]), int(each.get("timeout")[:-1])] for each in group.iter("health") if each.get("weight") != "0"}
    return {"preferred": group.get("preferred"), "failback": "failback" in group.attrib, "checks": checks,
            "addresses": sorted(word.split("/")[0] for each in group.iter("ip-address") for word in each.get("address").split()),
            "hooks": {HOOKS[each.get("on")]: each.get("command").split()[-1] for each in group.iter("hook")}}


def compare(draw, translate, directory):
    texts = {f"i{number}": generate(draw, number) for number in range(1, INSTANCES + 1)}
    whole = "global_defs {\n  script_user root\n}\n" + "".join(texts.values())
    (directory / "alpha.conf").write_text(whole)
    (directory / "beta.conf").write_text(whole.replace("#peer", f"priority {PEER_PRIORITY}"))
    cluster, _ = translate(directory / "alpha.conf", directory / "beta.conf")
    sections = dump(directory / "alpha.conf")
    for name, text in texts.items():
        theirs, ours = keepalived_view(sections, name), imported_view(cluster.find(f"group[@name='{name}']"))
        assert theirs == ours, f"\n{text}keepalived: {theirs}\nimport:     {ours}"
    return len(texts)
