// Error boundaries. An error of rendering that reaches Preact stops all further updates, and leaves the last picture standing.
import type { ComponentChildren } from "preact";
import { useEffect, useErrorBoundary, useRef } from "preact/hooks";
import { errorText } from "../api/client";
import { useStaleMark } from "../state/stale-parts";
import { Icon } from "./Icon";

const RETRY_MS = 10_000;

function Failure({ what, error, retry }: { what: string; error: unknown; retry: () => void }) {
  useStaleMark("The console has an error.");
  return (
    <div class="notice tone-bad" role="alert">
      <Icon name="bad" />
      <div class="notice-text">
        <div>
          <p class="strong">{what} cannot be shown, because of an error in the console.</p>
          <p>
            To see the current state, run <code>clusterctl status</code>. The error is: {errorText(error)}
          </p>
        </div>
        <button type="button" onClick={retry}>
          Try again
        </button>
      </div>
    </div>
  );
}

interface Props {
  /** The subject of the sentence that reports the error. */
  what?: string;
  /** Only the user tries again. A dialog would otherwise take the focus each time. */
  manual?: boolean;
  children?: ComponentChildren;
}

/** Shows a notice in the place of children that throw an error. It tries them again regularly, because the data may change. */
export function Boundary({ what = "This part of the page", manual, children }: Props) {
  const [error, retry] = useErrorBoundary((thrown) => reportError(thrown)) as [unknown, () => void];
  const latestRetry = useRef(retry);
  useEffect(() => {
    const timer = error === undefined || manual ? 0 : setTimeout(latestRetry.current, RETRY_MS);
    return () => clearTimeout(timer);
  }, [error, manual]);
  return error === undefined ? <>{children}</> : <Failure what={what} error={error} retry={retry} />;
}

/** Gives each child its own boundary. */
export function Boundaries({ children }: { children: ComponentChildren[] }) {
  return children.map((child, index) => <Boundary key={index}>{child}</Boundary>);
}
