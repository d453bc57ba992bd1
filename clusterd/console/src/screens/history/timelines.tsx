// The phases of a failover as bars.
import type { Failover } from "../../api/cluster-types";
import { duration } from "../../ui/format";
import { useFirst } from "../../ui/parts";
import { phaseName } from "../../ui/words";

/** The first word of a phase's name selects its colour in the style sheet. The name is always shown too. */
function colourOf(phase: string): string {
  return phase.split(" ")[0] ?? "";
}

function percent(ms: number, scaleMs: number): string {
  return `${(100 * Math.max(ms, 0)) / Math.max(scaleMs, 1)}%`;
}

function sum(phases: Failover["phases"]): number {
  return phases.reduce((total, phase) => total + Math.max(phase.ms, 0), 0);
}

export function totalMs(failover: Failover): number {
  return sum(failover.phases);
}

/** Returns the median time of a phase in the other failovers. As in clusterctl, at least two times must be known. */
function usualMs(others: Failover[], name: string): number | undefined {
  const times = others.flatMap((other) => other.phases.filter((phase) => phase.name === name).map((phase) => phase.ms));
  return times.length < 2 ? undefined : times.sort((a, b) => a - b)[Math.floor(times.length / 2)];
}

/** One bar for the whole failover. Bars with the same scale can be compared. */
export function StackedBar({ failover, scaleMs }: { failover: Failover; scaleMs: number }) {
  return (
    <span class="track" aria-hidden="true">
      {failover.phases
        .filter((phase) => phase.ms > 0)
        .map((phase, index) => (
          <span
            key={index}
            data-phase={colourOf(phase.name)}
            title={`${phaseName(phase.name)}: ${duration(phase.ms)}`}
            style={{ width: percent(phase.ms, scaleMs) }}
          />
        ))}
    </span>
  );
}

/** One row for each phase. Each bar begins where the previous bar ends. */
export function Waterfall({ failover, others = [] }: { failover: Failover; others?: Failover[] }) {
  const total = totalMs(failover);
  const [shown, more] = useFirst(failover.phases, 20, 200);
  const compared = shown.some((phase) => usualMs(others, phase.name) !== undefined);
  return (
    <>
      <table class="waterfall">
        <thead>
          <tr>
            <th scope="col">Phase</th>
            <td />
            <th scope="col" class="number">
              Took
            </th>
            {compared && (
              <th scope="col" class="number">
                Usually
              </th>
            )}
          </tr>
        </thead>
        <tbody>
          {shown.map((phase, index) => {
            const usual = usualMs(others, phase.name);
            const style = { marginLeft: percent(sum(shown.slice(0, index)), total), width: percent(phase.ms, total) };
            return (
              <tr key={index}>
                <th scope="row">{phaseName(phase.name)}</th>
                <td class="bar">
                  <span class="track">
                    <span data-phase={colourOf(phase.name)} style={style} />
                  </span>
                </td>
                <td class="number">{duration(phase.ms)}</td>
                {compared && <td class="number muted">{usual === undefined ? "–" : duration(usual)}</td>}
              </tr>
            );
          })}
        </tbody>
      </table>
      {more}
    </>
  );
}
