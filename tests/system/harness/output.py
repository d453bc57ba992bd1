"""What a scenario prints. The times of day match those of the journals."""
import time


def announce(title):
    print(f"== {time.strftime('%T')} {title}", flush=True)


def say(text):
    print(f"   {text}", flush=True)


def typed(place, commands):
    say(f"{time.strftime('%T')} {place}# " + commands.strip().replace("\n", "\n   > "))


def show(output):
    print("".join(f"   | {line}\n" for line in output.splitlines()), end="", flush=True)
