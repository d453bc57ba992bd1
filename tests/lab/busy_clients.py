"""HTTP clients that keep their connections busy: busy_clients.py FILE COUNT ADDRESS

Each opens a new connection only if the server asks for it, or after an error. FILE gets the answers' counts as JSON."""
import collections
import http.client
import json
import sys
import threading
import time


def keep_asking(address, answers):
    connection = http.client.HTTPConnection(address, timeout=20)
    while True:
        try:
            connection.request("GET", "/")
            answers.append(connection.getresponse().read().decode().strip())
        except (OSError, http.client.HTTPException) as error:
            answers.append(type(error).__name__)
            connection.close()
        time.sleep(0.02)


def main(path, count, address):
    answers = []
    for _ in range(int(count)):
        threading.Thread(target=keep_asking, args=(address, answers), daemon=True).start()
    with open(path, "w", buffering=1) as file:
        while True:
            time.sleep(0.2)
            print(json.dumps(collections.Counter(answers[:])), file=file)


if __name__ == "__main__":
    main(*sys.argv[1:])
