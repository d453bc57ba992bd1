// What the console's server adds to the daemon's API.
import type { ClusterEvent, Failover, Finding, Plan } from "./cluster-types";
import type { Report } from "./report-types";

export interface Session {
  user: string;
  role: "look" | "operate";
  may_apply: boolean;
  method: "token" | "certificate" | "password";
  node: string | null;
  peer: string | null;
  peer_url: string | null;
  fleet: boolean;
  version: string;
}

export type Role = "look" | "operate" | "apply";

/** What the server tells a visitor before the login. */
export interface Offer {
  methods: string[];
  cluster: string;
  manual: boolean;
}

/** See programs/console/cluster/offered.hpp. */
export interface OfferedCommand {
  pattern: string;
  role: Role;
  preview: "none" | "itself" | "prompt" | "dry-run" | "plan";
  label: string;
  effect: string;
}

export interface CommandAction {
  action: "command";
  target: string;
  typed: string;
}

/** See procedure_table in programs/console/cluster/offered.cpp. */
export interface ProcedureAction {
  action: "procedure";
  target: "protect" | "add share" | "add data" | "remove";
  subject: string;
  options: string[];
}

export interface Question {
  number: number;
  text: string;
  kind: "text" | "secret" | "yes-no" | "plan";
  proposal: string;
}

export interface RunningService {
  unit: string;
  description: string;
  ports: number[];
  group: string;
  serves_machine: boolean;
}

export type Verb = "move" | "online" | "offline" | "restart" | "reset" | "pause" | "resume" | "maintenance" | "drill";

export interface Action {
  action: Verb;
  target: string;
  to?: string;
  drain?: boolean;
  failback?: boolean;
  on?: boolean;
  for_ms?: number;
}

export type ConfigurationAction =
  { action: "apply"; xml: string; revision: number; confirm_ms: number } | { action: "confirm" | "rollback" };

export interface Forecast {
  refused: string | null;
  downtime_ms: number | null;
  plan: Plan | null;
  warnings: string[];
}

export interface Problem {
  line: number;
  severity: "error" | "warning";
  message: string;
}

export interface Operation {
  id: string;
  action: string;
  target: string;
  user: string;
  reason: string;
  started_ms: number;
  /** It grows with each change. */
  version: number;
  state: "running" | "done" | "failed" | "refused" | "cancelled";
  /** Only a procedure has a subject, and may wait for the answer to a question. */
  subject?: string;
  options?: string[];
  question?: Question;
  reports?: Report[];
  progress: string[];
  message: string;
  /** What a command has printed. */
  output?: string;
  failovers: Failover[];
  gaps: { group: string; from: string | null; to: string | null; client_ms: number | null; total_ms: number | null }[];
  problems: Problem[];
}

export interface Why {
  answer: string[];
  change: ClusterEvent | null;
  chain: ClusterEvent[];
  decided: string | null;
  failover: Failover | null;
  since: ClusterEvent[];
}

export interface Explanation {
  title: string;
  cause: string;
  next: string;
}

export interface Glossary {
  kinds: Record<string, Explanation>;
  reasons: Record<string, Explanation>;
}

export interface HealthCheck {
  agent: string;
  /** The result and the latency are known only on the group's owner. */
  result: string | null;
  latency_ms: number | null;
}

export interface ConfiguredResource {
  name: string;
  depends: string[];
  depends_text: string;
  attributes: Record<string, string>;
  checks: HealthCheck[];
}

export interface Attribute {
  name: string;
  kind: string;
  description: string;
  required: boolean;
  default: string | null;
  choices: string[];
  allowed: string;
}

export interface Descriptor {
  name: string;
  description: string;
  takes_parameters?: boolean;
  attributes: Attribute[];
}

export interface Descriptors {
  resources: Descriptor[];
  checks: Descriptor[];
  elements: Descriptor[];
}

export interface ChangePlan {
  not_possible: string[];
  changes: { kind: string; name: string; what: string }[];
  goes_offline_for_good: string[];
  goes_offline_and_comes_back: string[];
  interrupted_with_it: string[];
}

export interface CheckResult {
  valid: boolean;
  problems: Problem[];
  unchanged: boolean;
  redacted: boolean;
  plan: ChangePlan | null;
}

export interface Pair {
  cluster: string | null;
  urls: string[];
  url: string | null;
  local: boolean;
  reachable: boolean;
  error: string | null;
  severity: "unreachable" | "critical" | "warning" | "ok";
  nodes: { name: string; state: string }[];
  groups: number;
  headline: string;
  groups_online: number;
  problems: Finding[];
}

export interface NodeAnswer {
  node: string;
  error: string;
  checked: string[];
  problems: { resource: string; what: string; todo: string }[];
}

export interface Preview {
  ok: boolean;
  output: string;
}
