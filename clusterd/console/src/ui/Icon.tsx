// Each tone has its own shape, so that no state is shown by colour alone.

export type Tone = "good" | "warning" | "bad" | "busy" | "off" | "unknown" | "info" | "paused";

const CIRCLE = "M12 3a9 9 0 1 0 0 18a9 9 0 0 0 0-18";
const PATHS = {
  good: `${CIRCLE}M8 12.5l2.8 2.8L16 9.5`,
  warning: "M12 3.5L22 20.5H2zM12 10v4.5M12 17.5v.1",
  bad: "M8.3 3h7.4L21 8.3v7.4L15.7 21H8.3L3 15.7V8.3zM9 9l6 6M15 9l-6 6",
  busy: "M21 12a9 9 0 1 1-9-9",
  off: `${CIRCLE}M8 12h8`,
  unknown: `${CIRCLE}M9.5 9.5a2.5 2.5 0 1 1 3.6 2.3c-.8.4-1.1.9-1.1 1.7M12 16.8v.1`,
  info: `${CIRCLE}M12 11v5.5M12 7.8v.1`,
  paused: `${CIRCLE}M10 9v6M14 9v6`,
  node: "M4 4h16v7H4zM4 13h16v7H4zM7.5 7.5h.1M7.5 16.5h.1",
  disk: "M5 6c0-4 14-4 14 0s-14 4-14 0v12c0 4 14 4 14 0V6M5 12c0 4 14 4 14 0",
  pair: "M3 6h6v12H3zM15 6h6v12h-6zM9 12h6",
  left: "M4 12h16M10 6l-6 6l6 6",
  right: "M4 12h16M14 6l6 6l-6 6",
  add: "M12 5v14M5 12h14",
  close: "M6 6l12 12M18 6L6 18",
  theme: `${CIRCLE}M12 3v18M12 8h7.5M12 12h9M12 16h7.5`,
  leave: "M10 4H5v16h5M10 12h11M17 8l4 4l-4 4",
};

export function Icon({ name }: { name: keyof typeof PATHS }) {
  return (
    <svg class={`icon icon-${name}`} viewBox="0 0 24 24" aria-hidden="true">
      <path d={PATHS[name]} />
    </svg>
  );
}
