"""A WebSocket server and its client, for tests/bench/moves: `serve PORT`, or `talk URL SECONDS`.

The client sends a message every 10 ms on one connection. It prints its messages, its failures and its worst latency in ms."""
import asyncio
import sys
import time

import websockets


async def serve(port):
    async def echo(connection):
        async for message in connection:
            await connection.send(message)

    async with websockets.serve(echo, "127.0.0.1", int(port)):
        await asyncio.Future()


async def talk(url, seconds):
    messages, failures, worst = 0, 0, 0.0
    try:
        async with websockets.connect(url, close_timeout=0.1) as connection:
            end = time.monotonic() + float(seconds)
            while (began := time.monotonic()) < end:
                await connection.send("hello")
                await asyncio.wait_for(connection.recv(), 5)
                messages, worst = messages + 1, max(worst, time.monotonic() - began)
                if messages == 1:
                    print("connected", flush=True)
                await asyncio.sleep(0.01)
    except (OSError, asyncio.TimeoutError, websockets.WebSocketException):
        failures = 1
    print(messages, failures, worst * 1000)


if __name__ == "__main__":
    asyncio.run({"serve": serve, "talk": talk}[sys.argv[1]](*sys.argv[2:]))
