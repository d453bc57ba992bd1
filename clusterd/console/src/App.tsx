// Chooses the screen.
import { useEffect, useLayoutEffect, useRef } from "preact/hooks";
import { login } from "./api/client";
import type { Status } from "./api/cluster-types";
import type { Session } from "./api/console-types";
import { followCluster } from "./api/stream";
import { ConfirmBanner, PartlyStaleBanner, StaleBanner } from "./Banners";
import { Header } from "./Header";
import { ActionsScreen } from "./screens/actions/ActionsScreen";
import { FilesScreen } from "./screens/files/FilesScreen";
import { FleetScreen } from "./screens/FleetScreen";
import { GroupScreen } from "./screens/group/GroupScreen";
import { HistoryScreen } from "./screens/history/HistoryScreen";
import { LoginScreen } from "./screens/LoginScreen";
import { NodeScreen } from "./screens/NodeScreen";
import { OverviewScreen } from "./screens/overview/OverviewScreen";
import { PasswordDialog } from "./screens/PasswordDialog";
import { ProcedureBanners, ProcedureScreen } from "./screens/wizard/ProcedureScreen";
import { WizardScreen } from "./screens/wizard/WizardScreen";
import { type Connection, connection, forgetCluster, status } from "./state/cluster";
import { route } from "./state/route";
import { staleParts } from "./state/stale-parts";
import { useStore } from "./state/store";
import { Boundaries, Boundary } from "./ui/Boundary";
import { closeDialog, openDialog } from "./ui/Dialog";
import { forPeople } from "./ui/format";
import { Lazy } from "./ui/Lazy";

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
      return (
        <Lazy name="editor" load={() => import("./screens/configuration/ConfigurationScreen")}>
          {({ ConfigurationScreen }) => <ConfigurationScreen status={current} path={path} />}
        </Lazy>
      );
    case "alerts":
      return (
        <Lazy name="list of alerts" load={() => import("./screens/alerts/AlertsScreen")}>
          {({ AlertsScreen }) => <AlertsScreen status={current} />}
        </Lazy>
      );
    case "add":
      return <WizardScreen status={current} path={path} />;
    case "procedure":
      return <ProcedureScreen id={path[0] ?? ""} />;
    default:
      return <OverviewScreen status={current} />;
  }
}

function useTitle(current: Status | null, { state }: Connection): void {
  const headline = current?.diagnosis ? forPeople(current.diagnosis.headline) : "clusterd";
  const remark = useStore(staleParts).length > 0 ? "partly stale, " : "";
  const summary = state === "live" ? remark + headline : state === "connecting" ? "console" : "stale data";
  const title = current ? `${current.cluster}: ${summary}` : "clusterd";
  // The tab must not keep a headline after a logout or an error.
  useLayoutEffect(() => {
    document.title = title;
    return () => {
      document.title = "clusterd";
    };
  }, [title]);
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
  useTitle(current, link);
  return (
    <>
      <Header session={session} status={current} screen={path[0] ?? ""} />
      <main ref={main} tabIndex={-1}>
        <div class="banners">
          <Boundaries>
            {stale && <StaleBanner connection={link} session={session} status={current} />}
            <PartlyStaleBanner />
            {current?.confirm_until && <ConfirmBanner revision={current.revision} deadline={current.confirm_until} />}
            <ProcedureBanners />
          </Boundaries>
        </div>
        <div class={link.state === "live" ? "screen" : "screen stale"}>
          <Boundary key={screen} what="This screen">
            <Screen current={current} path={path} />
          </Boundary>
        </div>
        {dialog && (
          <Boundary what="The dialog" manual>
            {dialog}
          </Boundary>
        )}
        <PasswordDialog user={session.user} />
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
