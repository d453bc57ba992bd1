// The resources of a group with their states. An arrow points from a resource to the resources that need it.
import { useEffect, useState } from "preact/hooks";
import type { Group } from "../../api/cluster-types";
import type { ConfiguredResource } from "../../api/console-types";
import { useLoaded } from "../../state/loading";
import { WhenLoaded } from "../../ui/parts";
import { lookOfResource, State } from "../../ui/State";
import type { Layout } from "./layout";

// The layout takes too long for larger groups, and nobody could read the picture.
const MAX_RESOURCES = 150;
const narrowScreen = matchMedia("(max-width: 720px)");

function useIsNarrow(): boolean {
  const [narrow, setNarrow] = useState(narrowScreen.matches);
  useEffect(() => {
    const update = () => setNarrow(narrowScreen.matches);
    narrowScreen.addEventListener("change", update);
    return () => narrowScreen.removeEventListener("change", update);
  }, []);
  return narrow;
}

function Picture({ group, layout: { width, height, boxes, arrows } }: { group: Group; layout: Layout }) {
  return (
    <div class="scrolls" tabIndex={0} role="group" aria-label="Dependency graph">
      <div class="graph" style={{ width: `${width}px`, height: `${height}px` }}>
        <svg width={width} height={height} aria-hidden="true">
          <marker id="arrow" viewBox="0 0 8 8" refX="8" refY="4" markerWidth="6" markerHeight="6" orient="auto">
            <path d="M0 0L8 4L0 8z" />
          </marker>
          {arrows.map((arrow, index) => (
            <path key={index} class="arrow" d={arrow} marker-end="url(#arrow)" />
          ))}
        </svg>
        {group.resources.map((resource) => {
          const box = boxes.get(resource.name);
          const look = lookOfResource(resource);
          const style = Object.fromEntries(Object.entries(box ?? {}).map(([side, pixels]) => [side, `${pixels}px`]));
          return (
            box && (
              <div key={resource.name} class={`box tone-${look.tone}`} style={style} title={resource.name}>
                <strong>{resource.name}</strong>
                <span class="muted small">{resource.type}</span>
                <State {...look} />
              </div>
            )
          );
        })}
      </div>
    </div>
  );
}

export function DependencyGraph({ group, configured }: { group: Group; configured: ConfiguredResource[] }) {
  const narrow = useIsNarrow();
  const drawable = configured.length > 0 && configured.length <= MAX_RESOURCES;
  const structure = drawable ? configured.map(({ name, depends }) => ({ name, depends })) : [];
  const layout = useLoaded(JSON.stringify([structure, narrow]), async () => (await import("./layout")).layOut(structure, narrow));
  if (!drawable) {
    return <p class="muted">The graph is drawn for groups of 1 to {MAX_RESOURCES} resources.</p>;
  }
  return <WhenLoaded loaded={layout}>{(data) => <Picture group={group} layout={data} />}</WhenLoaded>;
}
