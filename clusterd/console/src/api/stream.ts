// Reads the server's event stream into the stores, notices when the stream falls silent, and reconnects.
import { createParser } from "eventsource-parser";
import { addEvents, connection, offeredCommands, patchStatus, recordOperation, setServerTime, status } from "../state/cluster";
import { endSession, json, login, request } from "./client";
import type { ClusterEvent, Status } from "./cluster-types";
import type { OfferedCommand, Operation } from "./console-types";

// The server sends something at least every 500 ms. A node that loses power closes no connection, so silence is the only sign.
const STALE_AFTER_MS = 1500;
const RECONNECT_AFTER_MS = 10_000;
const RETRY_MS = 1000;
const WATCH_EVERY_MS = 100;

async function loadHistory(): Promise<void> {
  offeredCommands.set(await json<OfferedCommand[]>("commands"));
  addEvents((await json<{ events: ClusterEvent[] }>("v1/events?limit=1000")).events);
  (await json<{ operations: Operation[] }>("operations")).operations.forEach(recordOperation);
}

function markLost(since: number): void {
  if (connection.value.state !== "lost") {
    connection.set({ state: "lost", since: "since" in connection.value ? connection.value.since : since });
  }
}

/** One connection to the stream. */
class Stream {
  readonly #abort = new AbortController();
  #lastHeard = Date.now();
  #silentTicks = 0;
  #hasStatus = false;
  #hasHistory = false;

  close(): void {
    this.#abort.abort();
  }

  /** Returns when the connection has ended for any reason. */
  async run(): Promise<void> {
    const watch = setInterval(() => this.#watch(), WATCH_EVERY_MS);
    try {
      const response = await request("stream", undefined, this.#abort.signal);
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      const parser = createParser({ onEvent: ({ event, data }) => this.#handle(event, JSON.parse(data)) });
      for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
        this.#lastHeard = Date.now();
        this.#silentTicks = 0;
        parser.feed(chunk.value);
        if (this.#hasStatus && connection.value.state !== "live") {
          connection.set({ state: "live" });
        }
      }
    } catch {
      // Every failure has the same remedy: the caller marks the data as stale and connects again.
    } finally {
      clearInterval(watch);
      this.close();
    }
  }

  #watch(): void {
    // If the browser itself was busy, data may be waiting. The first ticks give the reader its turn.
    this.#silentTicks += 1;
    const silentMs = this.#silentTicks > 2 ? Date.now() - this.#lastHeard : 0;
    if (silentMs > RECONNECT_AFTER_MS) {
      this.close();
    } else if (silentMs > STALE_AFTER_MS && connection.value.state !== "connecting") {
      markLost(this.#lastHeard);
    }
  }

  #handle(kind: string | undefined, data: unknown): void {
    switch (kind) {
      case "status":
        status.set(data as Status);
        this.#hasStatus = true;
        this.#loadHistoryOnce();
        break;
      case "status-patch":
        patchStatus(data as Status);
        break;
      case "events":
        addEvents((data as { events: ClusterEvent[] }).events);
        break;
      case "operation":
        recordOperation(data as Operation);
        break;
      case "daemon":
        this.#hasStatus = false;
        this.#hasHistory = false;
        connection.set({
          state: "no-daemon",
          since: "since" in connection.value ? connection.value.since : Date.now(),
          error: (data as { error: string }).error,
        });
        break;
      case "ping":
        setServerTime((data as { time_ms: number }).time_ms);
        if (this.#hasStatus) {
          this.#loadHistoryOnce();
        }
        break;
      case "logout":
        if (login.value.state === "in") {
          endSession("Your session has ended.");
        }
        break;
    }
  }

  #loadHistoryOnce(): void {
    if (!this.#hasHistory) {
      this.#hasHistory = true;
      loadHistory().catch(() => {
        this.#hasHistory = false;
      });
    }
  }
}

/** Reconnects until the returned function is called. */
function keepConnected(): () => void {
  let stream: Stream | null = null;
  let retry = 0;
  const connect = () => {
    stream = new Stream();
    void stream.run().then(() => {
      if (stream) {
        markLost(Date.now());
        retry = setTimeout(connect, RETRY_MS);
      }
    });
  };
  connect();
  return () => {
    clearTimeout(retry);
    stream?.close();
    stream = null;
  };
}

/**
 * Follows the cluster until the returned function is called. A browser opens only six connections to a server, so a hidden tab
 * gives up its stream when another tab connects.
 */
export function followCluster(): () => void {
  const tabs = new BroadcastChannel("clusterd-stream");
  let stop: (() => void) | null = null;
  const connect = () => {
    tabs.postMessage("connecting");
    stop ??= keepConnected();
  };
  const connectIfShown = () => {
    if (!document.hidden) {
      connect();
    }
  };
  tabs.onmessage = () => {
    if (document.hidden) {
      stop?.();
      stop = null;
      connection.set({ state: "connecting" });
    }
  };
  document.addEventListener("visibilitychange", connectIfShown);
  connect();
  return () => {
    document.removeEventListener("visibilitychange", connectIfShown);
    tabs.close();
    stop?.();
  };
}
