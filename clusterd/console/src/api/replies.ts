// The type of each reply of the server. The page's requests take their types from these tables, and so does
// tests/browser/replies.mjs, which checks the real replies.
import type { ClusterEvent, Failover, Readiness, Revision, Status } from "./cluster-types";
import type {
  CheckResult,
  ConfiguredResource,
  Descriptors,
  Forecast,
  Glossary,
  NodeAnswer,
  Offer,
  OfferedCommand,
  Operation,
  Pair,
  Preview,
  RunningService,
  Session,
  Why,
} from "./console-types";
import type { FileSet, LongOperation, Served, SetReport } from "./duty-types";

export interface GetReplies {
  commands: OfferedCommand[];
  fleet: { pairs: Pair[]; checked_ms: number };
  glossary: Glossary;
  [group: `groups/${string}`]: { resources: ConfiguredResource[] };
  login: Offer;
  operations: { operations: Operation[] };
  session: Session;
  types: Descriptors;
  "v1/config/revisions": { revisions: Revision[] };
  "v1/events?limit=1000": { events: ClusterEvent[] };
  "v1/failovers": { failovers: Failover[] };
  "v1/readiness": Record<"own" | "peer", Readiness | null>;
  [why: `why?name=${string}`]: Why;
}

/** The page does not read a reply whose type is unknown. */
export interface PostReplies {
  "config/check": CheckResult;
  "config/plan": { preflight: { nodes: NodeAnswer[] } };
  "config/remove": { xml: string; notes: string[] };
  forecast: Forecast;
  /** The server ignores the query, which only tells the two kinds of reply apart. */
  "forecast?command": Preview;
  login: Session & { session: string };
  logout: unknown;
  operations: Operation;
  [answer: `operations/${string}`]: unknown;
  secrets: { path: string };
}

/** The requests to a node, by their duty and verb. */
export interface NodeReplies {
  "console/log": { logs: { source: string; text: string }[] };
  "console/served": Served;
  "console/services": { services: RunningService[] };
  "console/units": { units: string[] };
  "files/diff": SetReport;
  "files/list": { sets: FileSet[] };
  "files/log": SetReport;
  "files/push": SetReport;
  "files/revert": SetReport;
  "operations/abort": unknown;
  "operations/list": { operations: LongOperation[] };
  "operations/plan": LongOperation;
  "operations/resume": unknown;
  "operations/update": unknown;
}

export interface StreamEvents {
  daemon: { error: string };
  events: { events: ClusterEvent[] };
  logout: unknown;
  operation: Operation;
  ping: { time_ms: number };
  status: Status;
  "status-patch": Status;
}
