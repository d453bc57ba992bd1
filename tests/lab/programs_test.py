"""Does the build target lab-programs, all that packaging/demo builds, make every program that the lab wants? And does docs/internals/lab-scenarios.md tell of every
scenario? NINJA BUILD-DIRECTORY."""
import os
import subprocess
import sys

from runner import DAEMONS, OWN_PROGRAMS, scenarios_page

ninja, build = sys.argv[1:]
commands = subprocess.run([ninja, "-C", build, "-t", "commands", "lab-programs"], check=True, stdout=subprocess.PIPE, text=True).stdout.split()
missing = [name for name in OWN_PROGRAMS + DAEMONS if f"bin/{name}" not in commands]
if missing:
    sys.exit(f"tests/lab/CMakeLists.txt: lab-programs doesn't make {', '.join(missing)}: add the target that does")
with open(os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../docs/internals/lab-scenarios.md")) as page:
    if page.read() != scenarios_page():
        sys.exit("docs/internals/lab-scenarios.md is out of date: tests/lab/lab.py scenarios --page > docs/internals/lab-scenarios.md")
