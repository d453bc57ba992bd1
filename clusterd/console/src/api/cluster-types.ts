// The parts of the daemon's API that the page uses. docs/openapi.json describes every member.

export type Severity = "info" | "warning" | "error" | "critical";

export interface NextStep {
  command: string;
  node: string | null;
  first: string;
}

export interface Finding {
  code: string;
  severity: Severity;
  node: string | null;
  group: string | null;
  resource: string | null;
  message: string;
  next: string;
  /** An older daemon has none. */
  steps?: NextStep[];
  must_be_shown?: boolean;
}

export interface ClusterNode {
  name: string;
  state: string;
  paused: boolean;
  leaving: boolean;
  flapping: boolean;
  links: { address: string; state: string; last_heard_ms: number | null }[];
}

export interface Copy {
  node: string;
  role: string;
  current: boolean;
  kept?: boolean;
  undecided?: boolean;
  outdated_since: string | null;
  lag_bytes: number | null;
  progress: string;
}

export interface Replication {
  mode: string;
  by_agent?: boolean;
  primary: string | null;
  copies: Copy[];
  summary: string;
}

export interface Resource {
  name: string;
  type: string;
  state: string;
  since: string;
  health: string;
  restarts_in_window: number;
  message: string;
  retry: string | null;
  waiting?: boolean;
  stale_ms: number;
  address?: string;
  replication?: Replication;
}

export interface Trial {
  resource: string;
  outcome: string;
  message: string | null;
  node: string;
  at: string;
}

export interface DataDirectory {
  resource: string;
  path: string;
  storage: string;
  standby_age_ms: number | null;
  total_bytes: number | null;
  free_bytes: number | null;
}

export interface FailoverVerdict {
  answer: string;
  label: string;
  to: string | null;
  loss_text: string;
  left_out?: string[];
  code: string | null;
  reason: string | null;
  next: string | null;
  steps?: NextStep[];
}

export interface Group {
  name: string;
  state: string;
  owner: string | null;
  wanted: "online" | "offline";
  draining_to: string | null;
  cause: string;
  note?: string;
  failovers_in_window: number;
  failover_limit: number;
  maintenance: boolean;
  maintenance_until: string | null;
  maintenance_persistent?: boolean;
  finishing?: { node: string; connections: number } | null;
  failover?: FailoverVerdict;
  evidence?: { kind: string; node: string; at: string | null; remark: string };
  trials?: Trial[];
  data?: DataDirectory[];
  resources: Resource[];
}

export interface Status {
  cluster: string;
  old_copies?: { mirror: string; node: string }[];
  node: string;
  role: "seeking" | "alone" | "joined";
  revision: number;
  confirm_until: string | null;
  leader: string | null;
  nodes: [ClusterNode, ClusterNode];
  quorum: {
    disk: string | null;
    state: string;
    latency_ms: number;
    message: string;
    third_vote?: string;
    gateway?: string | null;
    gateway_responds?: boolean;
  };
  groups: Group[];
  fences?: { name: string; node: string; state: string; message: string | null }[];
  diagnosis?: {
    code: string;
    severity: Severity;
    headline: string;
    serving?: boolean | null;
    findings: Finding[];
    problems?: (Finding & { groups: string[]; findings: number[] })[];
  };
  facts?: { peer_reads_disk?: boolean; peer_writes_slot?: boolean };
}

export interface ClusterEvent {
  id: string;
  time: string;
  node: string;
  severity: Severity;
  group: string | null;
  resource: string | null;
  message: string;
  kind: string;
  evidence: string | null;
  code?: string;
}

export interface Failover {
  id: string;
  group: string;
  from: string | null;
  to: string | null;
  cause: string;
  start: string;
  phases: { name: string; ms: number }[];
  client_ms: number | null;
  outcome?: string;
  /** Present if the move did not complete. */
  problem?: string;
}

export interface Plan {
  steps: { at_us: number; kind: string; node: string; group: string; resource: string | null }[];
  groups: { name: string; was_online: boolean; is_online: boolean; interrupted: boolean }[];
  remarks: string[];
  measured: number;
  unmeasured: string[];
}

export interface Lack {
  resource: string | null;
  what: string;
  todo: string | null;
}

export interface Readiness {
  node: string;
  version?: string;
  lacks: Lack[];
  remarks?: Lack[];
}

export interface Revision {
  revision: number;
  time: string | null;
  user: string | null;
  reason: string | null;
}
