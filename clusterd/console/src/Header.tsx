// The bar at the top of every screen.
import { logOut } from "./api/client";
import type { Status } from "./api/cluster-types";
import type { Session } from "./api/console-types";
import { connection } from "./state/cluster";
import { useJson } from "./state/loading";
import { linkTo } from "./state/route";
import { staleParts } from "./state/stale-parts";
import { useStore } from "./state/store";
import { Icon } from "./ui/Icon";
import { Tabs } from "./ui/parts";
import { State } from "./ui/State";
import { switchTheme } from "./ui/theme";

const SCREENS = ["Add", "Actions", "History", "Alerts", "Configuration", "Fleet"];

function Liveness({ node }: { node: string | undefined }) {
  const { state } = useStore(connection);
  const isComplete = useStore(staleParts).length === 0;
  if (state === "connecting") {
    return <State tone="busy" label="Connecting" />;
  }
  if (state !== "live") {
    return <State tone="bad" label="Stale" />;
  }
  return isComplete ? <State tone="good" label={`Live from ${node ?? ""}`} /> : <State tone="warning" label="Partly stale" />;
}

export function Header({ session, status, screen }: { session: Session; status: Status | null; screen: string }) {
  const tabs = SCREENS.filter((name) => name !== "Fleet" || session.fleet).map((name) => ({
    name,
    href: linkTo(name.toLowerCase()),
    current: (screen === "procedure" ? "add" : screen) === name.toLowerCase(),
  }));
  const hasManual = useJson("login").data?.manual;
  return (
    <header class="top">
      <span class="brand">
        <Icon name="pair" />
        <span>{status?.cluster ?? "clusterd"}</span>
      </span>
      <Tabs label="Screens" tabs={[{ name: "Overview", href: linkTo(), current: !tabs.some((tab) => tab.current) }, ...tabs]} />
      <div class="account">
        <Liveness node={status?.node} />
        <span class="muted user">
          {session.user} ({session.role === "look" ? "read-only" : session.may_apply ? "administrator" : "operator"})
        </span>
        {hasManual && (
          <a class="button quiet" href="manual/index.html" target="_blank">
            Manual
          </a>
        )}
        <button type="button" class="quiet square" aria-label="Switch light and dark" title="Light or dark" onClick={switchTheme}>
          <Icon name="theme" />
        </button>
        <button type="button" class="quiet square" aria-label="Log out" title="Log out" onClick={() => void logOut()}>
          <Icon name="leave" />
        </button>
      </div>
    </header>
  );
}
