// Messages that must be seen on every screen.
import { useEffect, useState } from "preact/hooks";
import type { Status } from "./api/cluster-types";
import type { Session } from "./api/console-types";
import { type Connection, operations, serverTime, startOperation, useIsLive, useSession } from "./state/cluster";
import { useSubmission } from "./state/loading";
import { webAddress } from "./state/route";
import { staleParts } from "./state/stale-parts";
import { useStore } from "./state/store";
import { capitalised, duration } from "./ui/format";
import { Notice, Prose, Time } from "./ui/parts";

interface StaleProps {
  connection: Extract<Connection, { since: number }>;
  session: Session;
  status: Status | null;
}

export function StaleBanner({ connection, session, status }: StaleProps) {
  const node = status?.node ?? session.node ?? "this node";
  const peer = status?.nodes.find((each) => each.name !== node)?.name ?? session.peer ?? "the other node";
  const peerUrl = webAddress(session.peer_url);
  return (
    <Notice tone="bad" role="alert">
      <div>
        <p class="strong">
          {connection.state === "lost" ? `The connection to ${node} is lost.` : `clusterd on ${node} does not respond.`}{" "}
          {status && (
            <>
              This page shows stale data from <Time value={connection.since} />.
            </>
          )}
        </p>
        {connection.state === "no-daemon" && (
          <p>
            <Prose text={connection.error} />
          </p>
        )}
        <p>
          The page reconnects automatically.{" "}
          {!peerUrl && <Prose text={`To see the current state, run 'clusterctl console' on ${peer}.`} />}
        </p>
      </div>
      {peerUrl && (
        <a class="button primary" href={peerUrl} rel="noreferrer">
          Open the console of {peer}
        </a>
      )}
    </Notice>
  );
}

export function PartlyStaleBanner() {
  const reasons = new Set(useStore(staleParts).map(({ reason }) => reason));
  return useIsLive() && reasons.size > 0 ? (
    <Notice tone="warning" role="status">
      <div>
        <p class="strong">A part of this page is not current.</p>
        {[...reasons].map((reason) => (
          <p key={reason}>
            <Prose text={capitalised(reason)} />
          </p>
        ))}
      </div>
    </Notice>
  ) : null;
}

function Countdown({ deadline }: { deadline: string }) {
  const [, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => setTick((tick) => tick + 1), 500);
    return () => clearInterval(timer);
  }, []);
  const seconds = Math.max(Math.ceil((Date.parse(deadline) - serverTime()) / 1000), 0);
  return <span role="timer">{seconds < 120 ? `${seconds} s` : duration(seconds * 1000)}</span>;
}

export function ConfirmBanner({ revision, deadline }: { revision: number; deadline: string }) {
  const mayApply = useSession()?.may_apply;
  const live = useIsLive();
  const [id, setId] = useState("");
  const operation = useStore(operations).find((each) => each.id === id);
  const { busy, error, submit } = useSubmission();
  const send = (action: "confirm" | "rollback") => submit(() => startOperation({ action }, "").then(setId));
  const disabled = busy || !live || operation?.state === "running";
  const failure = error || (operation?.state === "failed" || operation?.state === "refused" ? operation.message : "");
  return (
    <Notice tone="warning" role="status">
      <div>
        <p class="strong">Revision {revision} of the configuration is not confirmed.</p>
        <p>
          The previous configuration returns automatically in <Countdown deadline={deadline} />.{" "}
          {!mayApply && <Prose text="To keep the change, run 'sudo clusterctl confirm'." />}
        </p>
        {failure && <p role="alert">{failure}</p>}
      </div>
      {mayApply && (
        <div class="buttons">
          <button type="button" disabled={disabled} onClick={() => send("rollback")}>
            Roll back now
          </button>
          <button type="button" class="primary" disabled={disabled} onClick={() => send("confirm")}>
            Keep the change
          </button>
        </div>
      )}
    </Notice>
  );
}
