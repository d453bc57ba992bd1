// A modal dialog. The browser keeps the focus inside it, closes it with Escape, and returns the focus afterwards.
import type { ComponentChildren, VNode } from "preact";
import { useId, useLayoutEffect, useRef } from "preact/hooks";
import { Store } from "../state/store";
import { Boundary } from "./Boundary";
import { Icon } from "./Icon";
import { ErrorNotice } from "./parts";

/** The dialog above the current screen. It stays open when the problem whose button opened it is gone. */
export const openDialog = new Store<VNode | null>(null);
export const closeDialog = () => openDialog.set(null);

interface Props {
  title: string;
  wide?: boolean;
  onClose: () => void;
  children: ComponentChildren;
}

export function Dialog({ title, wide, onClose, children }: Props) {
  const element = useRef<HTMLDialogElement>(null);
  const id = useId();
  useLayoutEffect(() => {
    const dialog = element.current;
    dialog?.showModal();
    return () => dialog?.close();
  }, []);
  // The browser also reports the closing of a dialog that the next one has replaced.
  const onClosed = () => element.current?.isConnected && onClose();
  return (
    <dialog ref={element} class={wide ? "wide" : ""} aria-labelledby={id} onClose={onClosed}>
      <div class="card-head">
        <h2 id={id}>{title}</h2>
        <button type="button" class="quiet square" aria-label="Close the dialog" onClick={onClose}>
          <Icon name="close" />
        </button>
      </div>
      <Boundary manual>{children}</Boundary>
    </dialog>
  );
}

interface ButtonsProps {
  label: string;
  disabled?: boolean;
  danger?: boolean;
  error?: string;
  onCancel: () => void;
}

/** The end of a dialog's form: the error of the last attempt, and the buttons. */
export function DialogButtons({ label, disabled, danger, error, onCancel }: ButtonsProps) {
  return (
    <div class="stack dialog-end">
      <ErrorNotice error={error} />
      <div class="buttons end">
        <button type="button" onClick={onCancel}>
          Cancel
        </button>
        <button type="submit" class={danger ? "danger" : "primary"} disabled={disabled}>
          {label}
        </button>
      </div>
    </div>
  );
}
