// Chooses the screen.
import { useEffect, useRef } from "preact/hooks";
import { login } from "./api/client";
import type { Status } from "./api/cluster-types";
import type { Session } from "./api/console-types";
import { followCluster } from "./api/stream";
import { ConfirmBanner, StaleBanner } from "./Banners";
import { Header } from "./Header";
import { ActionsScreen } from "./screens/actions/ActionsScreen";
import { FilesScreen } from "./screens/files/FilesScreen";
import { FleetScreen } from "./screens/FleetScreen";
import { GroupScreen } from "./screens/group/GroupScreen";
import { HistoryScreen } from "./screens/history/HistoryScreen";
import { LoginScreen } from "./screens/LoginScreen";
import { NodeScreen } from "./screens/NodeScreen";
import { OverviewScreen } from "./screens/overview/OverviewScreen";
import { connection, forgetCluster, status } from "./state/cluster";
import { useLoaded } from "./state/loading";
import { route } from "./state/route";
import { useStore } from "./state/store";
import { closeDialog, openDialog } from "./ui/Dialog";
import { WhenLoaded } from "./ui/parts";
import { forPeople } from "./ui/format";

/** The editor is larger than the rest of the page, so it is loaded on demand. */
function LazyConfiguration(props: { status: Status; path: string[] }) {
  const module = useLoaded("configuration", () =>
    import("./screens/configuration/ConfigurationScreen").catch(() => {
      throw new Error("The editor could not be loaded. Reload the page.");
    }),
  );
  return <WhenLoaded loaded={module}>{({ ConfigurationScreen }) => <ConfigurationScreen {...props} />}</WhenLoaded>;
}

function Screen({ current, path: [screen, ...path] }: { current: Status | null; path: string[] }) {
  if (screen === "fleet") {
    return <FleetScreen />;
  }
  if (!current) {
    return <h1 class="muted loading">Waiting for the cluster's status…</h1>;
  }
  switch (screen) {
    case "group":
      return <GroupScreen key={path[0]} status={current} name={path[0] ?? ""} />;
    case "node":
      return <NodeScreen key={path[0]} status={current} name={path[0] ?? ""} />;
    case "files":
      return <FilesScreen status={current} name={path[0] ?? ""} />;
    case "actions":
      return <ActionsScreen status={current} />;
    case "history":
      return <HistoryScreen status={current} path={path} />;
    case "configuration":
      return <LazyConfiguration status={current} path={path} />;
    default:
      return <OverviewScreen status={current} />;
  }
}

function Console({ session }: { session: Session }) {
  const current = useStore(status);
  const link = useStore(connection);
  const path = useStore(route);
  const dialog = useStore(openDialog);
  const main = useRef<HTMLElement>(null);
  const stale = "since" in link;
  useEffect(() => {
    const stop = followCluster();
    return () => {
      stop();
      forgetCluster();
      closeDialog();
    };
  }, [session]);
  const screen = ["group", "node"].includes(path[0] ?? "") ? path.join("/") : path[0];
  useEffect(() => {
    if (screen !== undefined) {
      scrollTo(0, 0);
      main.current?.focus({ preventScroll: true });
    }
  }, [screen]);
  const summary = stale
    ? "stale data"
    : link.state === "connecting"
      ? "console"
      : current?.diagnosis && forPeople(current.diagnosis.headline);
  const title = current ? `${current.cluster}: ${summary ?? "clusterd"}` : "clusterd";
  useEffect(() => {
    document.title = title;
  }, [title]);
  return (
    <>
      <Header session={session} status={current} screen={path[0] ?? ""} />
      <main ref={main} tabIndex={-1}>
        <div class="banners">
          {stale && <StaleBanner connection={link} session={session} status={current} />}
          {current?.confirm_until && <ConfirmBanner revision={current.revision} deadline={current.confirm_until} />}
        </div>
        <div class={stale ? "screen stale" : "screen"}>
          <Screen current={current} path={path} />
        </div>
        {dialog}
      </main>
      <footer>
        clusterd {session.version} · <a href="NOTICES.txt">Licences</a>
      </footer>
    </>
  );
}

export function App() {
  const current = useStore(login);
  if (current.state === "checking") {
    return null;
  }
  return current.state === "in" ? <Console session={current.session} /> : <LoginScreen message={current.message} />;
}
