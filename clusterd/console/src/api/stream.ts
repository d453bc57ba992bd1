// Reads the server's event stream into the stores, notices when the stream falls silent, and reconnects.
import { createParser } from "eventsource-parser";
import { addEvents, connection, offeredCommands, patchStatus, recordOperation, setServerTime, status } from "../state/cluster";
import { markStale } from "../state/stale-parts";
import { endSession, errorText, get, login, request } from "./client";
import type { StreamEvents } from "./replies";

// The server sends something at least every 500 ms. A node that loses power closes no connection, so silence is the only sign.
const STALE_AFTER_MS = 1500;
// The server sends a status about every second, and its pings continue while it waits for a daemon that hangs.
const STATUS_OVERDUE_MS = 5000;
const RECONNECT_AFTER_MS = 10_000;
const RETRY_MS = 1000;
const WATCH_EVERY_MS = 100;

type StreamEvent = { [Kind in keyof StreamEvents]: { kind: Kind; data: StreamEvents[Kind] } }[keyof StreamEvents];

/** When the newest status arrived, through any connection. */
let statusTime = Date.now();

async function loadHistory(): Promise<void> {
  offeredCommands.set(await get("commands"));
  addEvents((await get("v1/events?limit=1000")).events);
  (await get("operations")).operations.forEach(recordOperation);
}

function markLost(): void {
  if (connection.value.state !== "lost") {
    connection.set({ state: "lost", since: statusTime });
  }
}

/** One connection to the stream. */
class Stream {
  readonly #abort = new AbortController();
  readonly #opened = Date.now();
  #lastHeard = Date.now();
  #silentTicks = 0;
  #hasStatus = false;
  #hasHistory = false;
  #unmarkHistory = () => {};

  close(): void {
    this.#unmarkHistory();
    this.#abort.abort();
  }

  /** Returns when the connection has ended for any reason. */
  async run(): Promise<void> {
    const watch = setInterval(() => this.#watch(), WATCH_EVERY_MS);
    try {
      const response = await request("stream", undefined, this.#abort.signal);
      const reader = response.body?.pipeThrough(new TextDecoderStream()).getReader();
      const parser = createParser({
        onEvent: ({ event, data }) => this.#handle({ kind: event, data: JSON.parse(data) as unknown } as StreamEvent),
      });
      for (let chunk = await reader?.read(); chunk && !chunk.done; chunk = await reader?.read()) {
        this.#lastHeard = Date.now();
        this.#silentTicks = 0;
        parser.feed(chunk.value);
        this.#judgeStatus();
      }
    } catch {
      // Every failure has the same remedy: the caller marks the data as stale and connects again.
    } finally {
      clearInterval(watch);
      this.close();
    }
  }

  #judgeStatus(): void {
    const { state } = connection.value;
    if (Date.now() - statusTime <= STATUS_OVERDUE_MS) {
      if (this.#hasStatus && state !== "live") {
        connection.set({ state: "live" });
      }
    } else if (state !== "no-daemon" && Date.now() - this.#opened > STATUS_OVERDUE_MS) {
      connection.set({ state: "no-daemon", since: statusTime, error: "Check it with 'systemctl status clusterd'." });
    }
  }

  #watch(): void {
    // If the browser itself was busy, data may be waiting. The first ticks give the reader its turn.
    this.#silentTicks += 1;
    const silentMs = this.#silentTicks > 2 ? Date.now() - this.#lastHeard : 0;
    if (silentMs > RECONNECT_AFTER_MS) {
      this.close();
    } else if (silentMs > STALE_AFTER_MS && status.value) {
      markLost();
    }
  }

  #handle({ kind, data }: StreamEvent): void {
    switch (kind) {
      case "status":
        status.set(data);
        statusTime = Date.now();
        this.#hasStatus = true;
        this.#loadHistoryOnce();
        break;
      case "status-patch":
        patchStatus(data);
        statusTime = Date.now();
        break;
      case "events":
        addEvents(data.events);
        break;
      case "operation":
        recordOperation(data);
        break;
      case "daemon":
        this.#hasStatus = false;
        this.#hasHistory = false;
        connection.set({ state: "no-daemon", since: statusTime, error: data.error });
        break;
      case "ping":
        setServerTime(data.time_ms);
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
      loadHistory().then(
        () => this.#unmarkHistory(),
        (error: unknown) => {
          this.#hasHistory = false;
          this.#unmarkHistory();
          if (!this.#abort.signal.aborted) {
            this.#unmarkHistory = markStale(`The earlier events and actions are missing: ${errorText(error)}`);
          }
        },
      );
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
        markLost();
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
