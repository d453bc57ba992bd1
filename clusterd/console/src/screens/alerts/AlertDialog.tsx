// The form for one receiver of alerts.
import { useState } from "preact/hooks";
import { post } from "../../api/client";
import { Choice, TextField } from "../../ui/parts";
import type { Configuration } from "../configuration/draft";
import { FormDialog } from "../configuration/FormDialog";
import { type Values, withElement } from "../configuration/xml";

export type AlertKind = "mail" | "webhook" | "command";

const SEVERITIES = [
  ["info", "All events"],
  ["", "Warnings and errors"],
  ["error", "Errors"],
  ["critical", "Critical errors"],
] as const;

const LABELS = {
  mail: "Recipients",
  from: "Sender",
  smtp: "Mail server",
  user: "Account",
  "password-file": "Password",
  webhook: "URL",
};

export function kindOf(alert: Values): AlertKind {
  return alert.mail ? "mail" : alert.command ? "command" : "webhook";
}

function severityOf(alert: Values): string {
  return alert.severity === "warning" ? "" : (alert.severity ?? "");
}

export function receiverOf(alert: Values): string {
  const texts = {
    mail: `Mail to ${alert.mail} through ${alert.smtp || "the node's own mail server"}`,
    command: `The command ${alert.command}`,
    webhook: alert.webhook ? `The webhook ${alert.webhook}` : "A webhook with a secret URL",
  };
  return texts[kindOf(alert)];
}

export function eventsOf(alert: Values): string {
  return SEVERITIES.find(([severity]) => severity === severityOf(alert))?.[1] ?? "";
}

interface Props {
  base: Configuration;
  index: number;
  kind: AlertKind;
  written: Values;
}

export function AlertDialog({ base, index, kind, written }: Props) {
  const [values, setValues] = useState(written);
  const [secret, setSecret] = useState("");
  const field = (name: string) => ({
    value: values[name] ?? "",
    onChange: (value: string) => setValues({ ...values, [name]: value }),
  });
  const secretFile = kind === "mail" ? "password-file" : "webhook-file";
  const keeps = Boolean(values[secretFile]);
  const result = async () => {
    const wanted = { ...values };
    if (kind === "mail" && wanted.smtp?.trim() && !wanted.smtp.includes("://")) {
      wanted.smtp = `${wanted.smtp.trim().endsWith(":465") ? "smtps" : "smtp"}://${wanted.smtp.trim()}`;
    }
    if (kind === "mail" && !wanted.user?.trim()) {
      wanted[secretFile] = "";
    } else if (secret) {
      // Secrets stay out of the configuration, which is kept in every revision.
      wanted[secretFile] = (await post("secrets", { secret })).path;
      setValues(wanted);
      setSecret("");
    }
    return {
      text: withElement(base.xml, "alert", index, wanted),
      summary: [`${receiverOf(wanted)} gets: ${eventsOf(wanted).toLowerCase()}.`],
    };
  };
  const secretField = (label: string, help: string, required: boolean) => (
    <TextField
      label={label}
      secret
      required={required && !keeps}
      help={keeps ? "Leave it empty to keep the present one." : help}
      value={secret}
      onChange={setSecret}
    />
  );
  return (
    <FormDialog title={`Alerts by ${kind}`} base={base} labels={LABELS} result={result}>
      <div class="fields">
        {kind === "mail" && (
          <>
            <TextField label="Recipients" required help="Mail addresses, separated by spaces." {...field("mail")} />
            <TextField label="Sender" help="By default, the first recipient." {...field("from")} />
            <TextField label="Mail server" placeholder="localhost" help="For example mail.example.com:587." {...field("smtp")} />
            <TextField label="Account" help="Only if the server wants a login, which needs TLS." {...field("user")} />
            {values.user?.trim() &&
              secretField("Password of the account", "It is stored on both nodes, where only root can read it.", true)}
          </>
        )}
        {kind === "webhook" &&
          (written.webhook ? (
            <TextField label="URL" required {...field("webhook")} />
          ) : (
            secretField("URL", "Each event is posted there as JSON. The URL is stored as a secret.", true)
          ))}
        {kind === "command" && (
          <TextField label="Command" required help="It runs as root, without a shell." {...field("command")} />
        )}
        <Choice label="Send" options={[...SEVERITIES]} {...field("severity")} value={severityOf(values)} />
      </div>
    </FormDialog>
  );
}
