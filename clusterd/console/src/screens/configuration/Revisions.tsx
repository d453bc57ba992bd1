// The configurations that were active, each compared with the one before it.
import { plainText } from "../../api/client";
import type { Revision } from "../../api/cluster-types";
import { useJson, useLoaded } from "../../state/loading";
import { linkTo } from "../../state/route";
import { Card, Time, useFirst, WhenLoaded } from "../../ui/parts";
import { Diff } from "./Diff";
import { download, draft, isEdited, setText } from "./draft";

function Detail({ revision, previous }: { revision: number; previous: number | undefined }) {
  const load = (number: number) => plainText(`v1/config/revisions/${number}`);
  const texts = useLoaded(String(revision), () => Promise.all([previous === undefined ? "" : load(previous), load(revision)]));
  const restore = (xml: string) => {
    if (!isEdited(draft.value) || confirm("Replace your changes in the editor with this revision?")) {
      setText(xml);
      location.hash = linkTo("configuration");
    }
  };
  return (
    <Card title={previous === undefined ? `Revision ${revision}` : `Changes from revision ${previous} to ${revision}`}>
      <WhenLoaded loaded={texts}>
        {([before, after]) => (
          <>
            <Diff before={before} after={after} />
            <div class="buttons">
              <button type="button" onClick={() => restore(after)}>
                Open revision {revision} in the editor
              </button>
              <button type="button" onClick={() => download(`cluster-${revision}.xml`, after)}>
                Download
              </button>
            </div>
          </>
        )}
      </WhenLoaded>
    </Card>
  );
}

function List({ all, active, chosen }: { all: Revision[]; active: number; chosen: string | undefined }) {
  const [shown, more] = useFirst(all, 20);
  const position = Math.max(
    all.findIndex(({ revision }) => String(revision) === chosen),
    0,
  );
  const selected = all[position];
  return (
    <div class="columns narrow-first">
      <Card title="Revisions">
        <ul>
          {shown.map((each) => (
            <li key={each.revision}>
              <a
                class="failover"
                href={linkTo("configuration", "revisions", String(each.revision))}
                aria-current={each === selected}
              >
                <strong>Revision {each.revision}</strong>
                <span>{each.revision === active && <span class="tag">active</span>}</span>
                <span class="muted small">
                  {each.time ? <Time value={each.time} /> : "From the configuration file"}
                  {each.user && ` by ${each.user}`}
                  {each.reason && `: ${each.reason}`}
                </span>
              </a>
            </li>
          ))}
        </ul>
        {more}
      </Card>
      {selected && <Detail revision={selected.revision} previous={all[position + 1]?.revision} />}
    </div>
  );
}

export function Revisions({ active, chosen }: { active: number; chosen: string | undefined }) {
  const loaded = useJson("v1/config/revisions", { when: active, everyMs: 5000 });
  return (
    <WhenLoaded loaded={loaded}>
      {({ revisions }) => <List all={revisions.toSorted((a, b) => b.revision - a.revision)} active={active} chosen={chosen} />}
    </WhenLoaded>
  );
}
