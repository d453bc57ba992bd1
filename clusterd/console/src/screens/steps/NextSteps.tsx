// The buttons below a problem.
import { offeredCommands, status, useHasRole, useIsLive } from "../../state/cluster";
import { useStore } from "../../state/store";
import { openDialog } from "../../ui/Dialog";
import { ActionDialog } from "../actions/ActionDialog";
import { wordingOf } from "../actions/wording";
import { ProcedureButton, titleOfProcedure } from "../wizard/ProcedureButton";
import { type Advice, offerFor, type Step, stepsOf } from "./advice";
import { CommandButton } from "./CommandDialog";
import { LogButton } from "./LogDialog";

function StepButton({ step }: { step: Step }) {
  const live = useIsLive();
  const mayOperate = useHasRole("operate");
  const mayApply = useHasRole("apply");
  if ("procedure" in step) {
    return mayApply ? <ProcedureButton call={step.procedure} label={`${titleOfProcedure(step.procedure)}…`} /> : null;
  }
  if ("command" in step) {
    return <CommandButton command={step.command} />;
  }
  if ("link" in step) {
    return step.link === location.hash ? null : (
      <a class="button" href={step.link}>
        {step.label}
      </a>
    );
  }
  return mayOperate ? (
    <button type="button" disabled={!live} onClick={() => openDialog.set(<ActionDialog initial={step.action} />)}>
      {wordingOf(step.action).title}
    </button>
  ) : null;
}

export function NextSteps({ finding }: { finding: Advice }) {
  const current = useStore(status);
  const offered = useStore(offeredCommands);
  const isRoot = useHasRole("apply");
  const steps = current ? stepsOf(finding, current) : [];
  const needsRoot = steps.some(
    (step) => "procedure" in step || ("command" in step && offerFor(offered, step.command)?.role === "apply"),
  );
  const owner = current?.groups.find((group) => group.name === finding.group)?.owner;
  return (
    <div class="buttons next-steps">
      {steps.map((step) => (
        <StepButton key={JSON.stringify(step)} step={step} />
      ))}
      {finding.resource && <LogButton resource={finding.resource} node={finding.node ?? owner} label="Show the log" />}
      {needsRoot && !isRoot && (
        <span class="muted small">
          Further steps need an administrator, or <code>sudo clusterctl console</code>.
        </span>
      )}
    </div>
  );
}
