// Many pairs on one read-only page. The server lists the worst pair first.
import { useState } from "preact/hooks";
import type { Pair } from "../api/console-types";
import { useSession } from "../state/cluster";
import { useJson } from "../state/loading";
import { linkTo, webAddress } from "../state/route";
import { Findings } from "./Findings";
import { capitalised, count } from "../ui/format";
import { Notice, Prose, Search, Time, useFirst, WhenLoaded } from "../ui/parts";
import { type Look, lookOf, State } from "../ui/State";

const LOOKS: Record<Pair["severity"], Look> = {
  unreachable: { tone: "bad", label: "unreachable" },
  critical: { tone: "bad", label: "critical" },
  warning: { tone: "warning", label: "warning" },
  ok: { tone: "good", label: "healthy" },
};

function nameOf(pair: Pair): string {
  return pair.cluster ?? pair.urls[0] ?? "This pair";
}

function PairRow({ pair }: { pair: Pair }) {
  const address = pair.local ? linkTo() : webAddress(pair.url ?? pair.urls[0]);
  const problems = pair.problems.filter(({ severity }) => severity !== "info");
  return (
    <li class="pair">
      <State {...LOOKS[pair.severity]} />
      <h2>
        <a href={address} rel="noreferrer">
          {nameOf(pair)}
        </a>{" "}
        {pair.local && <span class="tag">this pair</span>}
      </h2>
      <span class="buttons">
        {pair.nodes.map((node) => (
          <State key={node.name} tone={lookOf(node.state).tone} label={`${node.name} ${lookOf(node.state).label}`} />
        ))}
      </span>
      <span class="muted">{pair.reachable && `${pair.groups_online} of ${count(pair.groups, "group")} online`}</span>
      {pair.severity === "ok" && <p class="pair-problems muted">{capitalised(pair.headline)}</p>}
      {(pair.error ?? problems.length > 0) && (
        <div class="pair-problems">{pair.error ? <Prose text={pair.error} /> : <Findings findings={problems} foreign />}</div>
      )}
    </li>
  );
}

function Pairs({ pairs }: { pairs: Pair[] }) {
  const [search, setSearch] = useState("");
  const matching = pairs.filter((pair) =>
    [nameOf(pair), ...pair.nodes.map((node) => node.name)].some((name) => name.toLowerCase().includes(search.toLowerCase())),
  );
  const [shown, more] = useFirst(matching, 100);
  return (
    <div class="card">
      {pairs.length > 8 && <Search label="Find a pair or node" value={search} onChange={setSearch} />}
      <ul class="rows">
        {shown.map((pair) => (
          <PairRow key={pair.urls.join()} pair={pair} />
        ))}
      </ul>
      {more}
    </div>
  );
}

export function FleetScreen() {
  const fleet = useJson("fleet", { everyMs: 5000 });
  const configured = useSession()?.fleet;
  const troubled = fleet.data?.pairs.filter((pair) => pair.severity !== "ok").length;
  return (
    <>
      <div>
        <h1>Fleet</h1>
        {fleet.data && (
          <p class="muted">
            {count(fleet.data.pairs.length, "pair")}, {troubled || "none"} with problems. Checked at{" "}
            <Time value={fleet.data.checked_ms} />.
          </p>
        )}
      </div>
      <WhenLoaded loaded={fleet}>{({ pairs }) => <Pairs pairs={pairs} />}</WhenLoaded>
      {!configured && (
        <Notice tone="info">
          <p>
            To see other pairs here, start the console with <code>--fleet FILE</code> and a client certificate. Each line of the
            file has the URLs of one pair's <code>clusterd-remote</code>.
          </p>
        </Notice>
      )}
    </>
  );
}
