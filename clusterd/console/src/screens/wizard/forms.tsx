// The wizard's forms. Each only collects the arguments of a command; the plan, the checks and the steps are clusterctl's.
import type { ComponentChildren } from "preact";
import { useState } from "preact/hooks";
import type { Status } from "../../api/cluster-types";
import type { Operation, ProcedureAction } from "../../api/console-types";
import { useHasRole, useIsLive } from "../../state/cluster";
import { useSubmission } from "../../state/loading";
import { Checkbox, Choice, ErrorNotice, Form, TextField } from "../../ui/parts";
import { startProcedure } from "./ProcedureButton";
import { ServiceList } from "./ServiceList";

const STORAGES = [
  ["", "The group's storage, or else a new mirror"],
  ["mirror", "A mirror: a failover loses no saved data"],
  ["copy", "Copies: a failover loses the last seconds"],
] as const;

const DATABASES = [
  ["", "With the data, if that is on a mirror or a shared disk"],
  ["yes", "Replicated: a failover needs no crash recovery"],
  ["no", "With the data: the server stays as it is"],
] as const;

/** The values of a command's options, by name. A flag is true or false. */
type Options = Record<string, string | boolean>;

/** The form's values begin as those of the procedure `again`, so that a mistake can be corrected. */
function useOptions(again: Operation | undefined, initial: Options = {}) {
  const entry = (argument: string): [string, string | boolean] => {
    const [, name = "", value] = /^--([^=]*)(?:=(.*))?$/.exec(argument) ?? [];
    return [name, value ?? true];
  };
  const [options, setOptions] = useState<Options>({ ...initial, ...Object.fromEntries(again?.options?.map(entry) ?? []) });
  const set = (name: string) => (value: string | boolean) => setOptions((old) => ({ ...old, [name]: value }));
  return {
    options,
    text: (name: string) => ({ value: String(options[name] ?? ""), onChange: set(name) }),
    flag: (name: string) => ({ checked: options[name] === true, onChange: set(name) }),
  };
}

type Binding = ReturnType<typeof useOptions>;

function argumentsOf(options: Options): string[] {
  return Object.entries(options).flatMap(([name, value]) => {
    const given = typeof value === "string" ? value.trim() : value;
    return given === true ? `--${name}` : given ? `--${name}=${given}` : [];
  });
}

interface FormProps {
  status: Status;
  again: Operation | undefined;
}

interface PlanFormProps {
  target: ProcedureAction["target"];
  subject: string;
  options: Options;
  children: ComponentChildren;
}

function PlanForm({ target, subject, options, children }: PlanFormProps) {
  const { busy, error, submit } = useSubmission();
  const allowed = useHasRole("apply");
  const live = useIsLive();
  return (
    <Form onSubmit={() => submit(() => startProcedure({ target, subject: subject.trim(), options: argumentsOf(options) }))}>
      {children}
      <ErrorNotice error={error} />
      <div class="spread">
        <span class="muted small">The plan is carried out only after you have agreed to it.</span>
        <button type="submit" class="primary" disabled={busy || !allowed || !live || !subject.trim()}>
          Show the plan
        </button>
      </div>
    </Form>
  );
}

function AddressField({ status, binding }: { status: Status; binding: Binding }) {
  const known = status.groups.flatMap(({ resources }) => resources.flatMap(({ address }) => address?.split("/")[0] ?? []));
  const help =
    known.length === 0
      ? "An unused IP address in the nodes' subnet. It moves with the application."
      : `An unused IP address makes a group that moves by itself. An address of the pair, such as ${known[0]}, joins that group.`;
  return <TextField label="Address for clients" help={help} suggestions={known.slice(0, 100)} {...binding.text("address")} />;
}

function StorageField({ binding }: { binding: Binding }) {
  const help = "A mirror needs DRBD in the nodes' kernels. The plan names the storage, and what a failure can lose.";
  return <Choice label="Storage for the data" options={[...STORAGES]} help={help} {...binding.text("storage")} />;
}

function GroupNameField({ status, binding }: { status: Status; binding: Binding }) {
  const names = status.groups.slice(0, 100).map(({ name }) => name);
  const help = "By default, the address's group, or else a new one.";
  return <TextField label="Group" help={help} suggestions={names} {...binding.text("group")} />;
}

export function ServiceForm({ status, again, onlyDatabases }: FormProps & { onlyDatabases: boolean }) {
  const [unit, setUnit] = useState(again?.subject ?? "");
  const binding = useOptions(again);
  return (
    <PlanForm target="protect" subject={unit} options={binding.options}>
      <ServiceList node={status.node} onlyDatabases={onlyDatabases} chosen={unit} onChange={setUnit} />
      <div class="fields">
        <AddressField status={status} binding={binding} />
        {!onlyDatabases && <StorageField binding={binding} />}
        {!onlyDatabases && <Choice label="Its SQL server" options={[...DATABASES]} {...binding.text("replicate")} />}
        <GroupNameField status={status} binding={binding} />
      </div>
      <Checkbox label="Leave out the test, which moves it to the other node and back" {...binding.flag("no-test")} />
    </PlanForm>
  );
}

export function ShareForm({ status, again }: FormProps) {
  const [path, setPath] = useState(again?.subject ?? "");
  const binding = useOptions(again, { protocol: "smb" });
  const isNfs = binding.options.protocol === "nfs";
  const protocols = [
    ["smb", "SMB, for Windows and macOS"],
    ["nfs", "NFS, for Linux and Unix"],
  ] as const;
  return (
    <PlanForm target="add share" subject={path} options={{ ...binding.options, ...(!isNfs && { clients: "" }) }}>
      <div class="fields">
        <TextField
          label="Directory"
          required
          help="For example /srv/office. It is created unless it exists."
          value={path}
          onChange={setPath}
        />
        <Choice
          label="Protocol"
          options={[...protocols]}
          help={`The server must be installed on ${status.node}.`}
          {...binding.text("protocol")}
        />
        <TextField
          label="Who may write"
          help={`A Unix group. It gets the directory if that is new${isNfs ? "" : ", and only its members may connect"}.`}
          {...binding.text("writers")}
        />
        {isNfs ? (
          <TextField label="Clients" required help="Networks that may mount it, or * for all." {...binding.text("clients")} />
        ) : (
          <TextField label="Name of the share" help="By default, the directory's name." {...binding.text("name")} />
        )}
        <AddressField status={status} binding={binding} />
        <StorageField binding={binding} />
        <GroupNameField status={status} binding={binding} />
      </div>
      <Checkbox label="Clients can only read" {...binding.flag("read-only")} />
    </PlanForm>
  );
}

export function DirectoryForm({ status, again, group }: FormProps & { group: string | undefined }) {
  const [path, setPath] = useState(again?.subject ?? "");
  const binding = useOptions(again, { group: group ?? status.groups[0]?.name ?? "" });
  const groups = status.groups.map(
    ({ name, owner }) => [name, owner === status.node ? name : `${name} (not on ${status.node})`] as const,
  );
  return (
    <PlanForm target="add data" subject={path} options={binding.options}>
      <div class="fields">
        <TextField label="Directory" required help="For example /var/www/uploads." value={path} onChange={setPath} />
        <Choice
          label="Group"
          options={groups}
          help="The group of the service that uses the directory."
          {...binding.text("group")}
        />
        <StorageField binding={binding} />
      </div>
    </PlanForm>
  );
}
