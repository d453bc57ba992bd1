// Suggests the installed units for a field, and says if a node lacks the chosen one.
import { askNode } from "../../api/client";
import { status } from "../../state/cluster";
import { useLoaded } from "../../state/loading";
import { State } from "../../ui/State";

/** A node that cannot be asked is left out. */
async function loadUnits(): Promise<{ node: string; units: string[] }[]> {
  const ask = ({ name }: { name: string }) =>
    askNode("console/units", {}, name).then(
      ({ units }) => [{ node: name, units }],
      () => [],
    );
  return (await Promise.all(status.value?.nodes.map(ask) ?? [])).flat();
}

export function Units({ id, value }: { id: string; value: string }) {
  const lists = useLoaded("units", loadUnits).data ?? [];
  const nodesWith = (unit: string) =>
    lists.filter(({ units }) => units.includes(unit) || units.includes(`${unit}.service`)).map(({ node }) => node);
  const having = nodesWith(value.trim());
  const lacking = lists.map(({ node }) => node).filter((node) => !having.includes(node));
  // An instance of a template is listed only while it is loaded.
  const judged = lists.length > 0 && value.trim() !== "" && !value.includes("@");
  return (
    <>
      <datalist id={id}>
        {[...new Set(lists.flatMap(({ units }) => units))].sort().map((unit) => (
          <option key={unit} value={unit} />
        ))}
      </datalist>
      {judged &&
        (lacking.length ? (
          <State tone="warning" label={`Not installed on ${lacking.join(" and ")}`} />
        ) : (
          <State tone="good" label={`Installed on ${having.join(" and ")}`} />
        ))}
    </>
  );
}
