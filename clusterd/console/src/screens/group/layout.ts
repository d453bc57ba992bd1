// Places the resources of a group so that each one comes after its dependencies. This module is loaded on demand.
import { type EdgeLabel, Graph, type GraphLabel, layout, type NodeLabel } from "@dagrejs/dagre";

export interface Layout {
  width: number;
  height: number;
  boxes: Map<string, { left: number; top: number; width: number; height: number }>;
  /** The SVG path of each arrow. */
  arrows: string[];
}

const BOX_HEIGHT = 76;

// The inside of a card on a laptop's screen.
const ROOM = 1120;

/** It takes the first arrangement that needs no scrolling, or else the narrowest. */
export function layOut(resources: { name: string; depends: string[] }[], narrow: boolean): Layout {
  const wide = narrow ? [] : [arrange(resources, false, 184), arrange(resources, false, 140)];
  const all = [...wide, arrange(resources, true, 152)];
  return all.find(({ width }) => width <= ROOM) ?? all.reduce((one, other) => (other.width < one.width ? other : one));
}

function arrange(resources: { name: string; depends: string[] }[], vertical: boolean, width: number): Layout {
  const graph = new Graph<GraphLabel, NodeLabel, EdgeLabel>();
  graph.setGraph({ rankdir: vertical ? "TB" : "LR", nodesep: 14, ranksep: width < 184 ? 36 : 56, marginx: 2, marginy: 2 });
  // The prefix keeps a resource that is named like a property of every object, such as "constructor", apart from that property.
  const id = (name: string) => `resource ${name}`;
  for (const { name } of resources) {
    graph.setNode(id(name), { width, height: BOX_HEIGHT });
  }
  for (const { name, depends } of resources) {
    depends.filter((other) => graph.hasNode(id(other))).forEach((other) => graph.setEdge(id(other), id(name), {}));
  }
  layout(graph);
  const boxOf = (name: string) => {
    const { x = 0, y = 0 } = graph.node(id(name));
    return { left: x - width / 2, top: y - BOX_HEIGHT / 2, width, height: BOX_HEIGHT };
  };
  return {
    width: graph.graph().width ?? 0,
    height: graph.graph().height ?? 0,
    boxes: new Map(resources.map(({ name }) => [name, boxOf(name)])),
    arrows: graph.edges().map((edge) => smoothPath(graph.edge(edge).points ?? [])),
  };
}

/** Rounds the corners of a line through the points. */
function smoothPath(points: { x: number; y: number }[]): string {
  const parts = points.map(({ x, y }, index) => {
    const next = points[index + 1];
    if (index === 0 || !next) {
      return `${index ? "L" : "M"}${x} ${y}`;
    }
    return `Q${x} ${y} ${(x + next.x) / 2} ${(y + next.y) / 2}`;
  });
  return parts.join("");
}
