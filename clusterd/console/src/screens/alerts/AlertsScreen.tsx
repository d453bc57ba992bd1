// Who is told of problems. This module is loaded on demand.
import { useMemo } from "preact/hooks";
import type { Status } from "../../api/cluster-types";
import { useHasRole, useIsLive } from "../../state/cluster";
import { useLoaded } from "../../state/loading";
import { openDialog } from "../../ui/Dialog";
import { Card, NeedsAdministrator, Notice, WhenLoaded } from "../../ui/parts";
import { type Configuration, loadConfiguration } from "../configuration/draft";
import { FormDialog } from "../configuration/FormDialog";
import { elementsIn, type Values, withElement } from "../configuration/xml";
import { CommandButton } from "../steps/CommandDialog";
import { AlertDialog, type AlertKind, eventsOf, kindOf, receiverOf } from "./AlertDialog";

function Receivers({ base }: { base: Configuration }) {
  const alerts = useMemo(() => elementsIn(base.xml, "alert"), [base]);
  const mayChange = useHasRole("apply");
  const live = useIsLive();
  const button = (label: string, open: () => void) =>
    mayChange && (
      <button type="button" disabled={!live} onClick={open}>
        {label}
      </button>
    );
  const edit = (index: number, kind: AlertKind, written: Values) => () =>
    openDialog.set(<AlertDialog base={base} index={index} kind={kind} written={written} />);
  const remove = (index: number, alert: Values) => () => {
    const summary = `${receiverOf(alert)} will get no more alerts.`;
    const result = () => ({ text: withElement(base.xml, "alert", index, null), summary: [summary] });
    openDialog.set(
      <FormDialog title="Remove the receiver" base={base} result={result}>
        <p>{summary}</p>
      </FormDialog>,
    );
  };
  const tools = (
    <div class="buttons">
      {button("Add mail", edit(alerts.length, "mail", {}))}
      {button("Add a webhook", edit(alerts.length, "webhook", {}))}
      {alerts.length > 0 && <CommandButton command="alert test" />}
    </div>
  );
  return (
    <Card title="Receivers" tools={tools}>
      {alerts.length === 0 && <Notice tone="warning">The pair sends no alerts, so a lost node can go unnoticed.</Notice>}
      <ul class="rows">
        {alerts.map((alert, index) => (
          <li key={index} class="spread">
            <div>
              <p class="strong">{receiverOf(alert)}</p>
              <p class="muted small">{eventsOf(alert)}</p>
            </div>
            <div class="buttons">
              {button("Edit", edit(index, kindOf(alert), alert))}
              {button("Remove", remove(index, alert))}
            </div>
          </li>
        ))}
      </ul>
    </Card>
  );
}

export function AlertsScreen({ status: { revision } }: { status: Status }) {
  const loaded = useLoaded("configuration", () => loadConfiguration(revision), { when: revision });
  return (
    <>
      <div>
        <h1>Alerts</h1>
        <p class="muted">Each node reports its problems to these receivers, and reports again when a problem has ended.</p>
      </div>
      {!useHasRole("apply") && <NeedsAdministrator job="change the receivers" />}
      <WhenLoaded loaded={loaded}>{(base) => <Receivers base={base} />}</WhenLoaded>
    </>
  );
}
