// What an action would do, and how long clients would wait.
import type { Plan } from "../../api/cluster-types";
import type { Action, Forecast } from "../../api/console-types";
import { count, duration, someNames } from "../../ui/format";
import { Notice, Prose, useFirst } from "../../ui/parts";

const STEP_VERBS: Record<string, string> = { start: "Start", stop: "Stop", kill: "Kill" };

function headline(action: Action, { downtime_ms: downtime, plan, warnings }: Forecast): string {
  const stopped = plan?.groups.filter((group) => group.was_online && !group.is_online).map((group) => group.name) ?? [];
  if (action.action === "offline") {
    return `${action.target} will be down until you bring it online`;
  }
  // Each warning names a resource that the plan starts on a node that is not ready for it.
  if (warnings.length) {
    return "This is expected to fail";
  }
  if (stopped.length) {
    return `${someNames(stopped)} will stay offline`;
  }
  const interrupted = plan?.groups.some((group) => group.interrupted && group.was_online);
  if (downtime === null || (interrupted && plan?.measured === 0)) {
    return "The downtime has not been measured yet";
  }
  if (downtime === 0 && !interrupted) {
    return "No downtime";
  }
  const estimate =
    downtime < 100 ? "Less than 0.1 s" : `About ${downtime < 1000 ? `${(downtime / 1000).toFixed(1)} s` : duration(downtime)}`;
  return `${estimate} of downtime${action.action === "drill" ? ", twice" : ""}`;
}

function basis(plan: Plan): string {
  if (plan.measured === 0) {
    return "Estimates are based on earlier moves and failovers, and this cluster has had none.";
  }
  const missing = plan.unmeasured.length ? ` Never measured, and counted as no time: ${someNames(plan.unmeasured)}.` : "";
  return `Based on ${count(plan.measured, "earlier timeline")}.${missing}`;
}

function Steps({ plan }: { plan: Plan }) {
  const [shown, more] = useFirst(plan.steps, 50, 200);
  return (
    <details>
      <summary>{count(plan.steps.length, "step")}</summary>
      <ol class="steps">
        {shown.map((step, index) => (
          <li key={index}>
            {plan.measured > 0 && <span class="muted number">{duration(step.at_us / 1000)}</span>}
            {step.kind === "owner"
              ? `${step.node} becomes the owner of ${step.group}`
              : `${STEP_VERBS[step.kind] ?? step.kind} ${step.resource ?? step.group} on ${step.node}`}
          </li>
        ))}
      </ol>
      {more}
    </details>
  );
}

export function ForecastView({ action, forecast }: { action: Action; forecast: Forecast }) {
  const { plan, refused } = forecast;
  if (refused !== null) {
    return (
      <Notice tone="bad">
        <div>
          <p class="strong">clusterd would refuse this action.</p>
          <Prose text={refused} />
        </div>
      </Notice>
    );
  }
  return (
    <>
      <div class="figure">
        <p class="muted small">Forecast</p>
        <p class="figure-value">{headline(action, forecast)}</p>
        {forecast.warnings.length === 0 && plan?.groups.some((group) => group.interrupted && group.is_online) && (
          <p class="muted small">{basis(plan)}</p>
        )}
        {plan && plan.steps.length > 0 && <Steps plan={plan} />}
      </div>
      {[...new Set([...forecast.warnings, ...(plan?.remarks ?? [])])].slice(0, 10).map((warning) => (
        <Notice key={warning} tone="warning">
          <p>
            <Prose text={warning} />
          </p>
        </Notice>
      ))}
    </>
  );
}
