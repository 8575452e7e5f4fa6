/** A button that sends one command to the supervisor. */
import type { Send } from './connection.ts';

interface CommandButtonProps {
  readonly path: string;
  readonly text: string;
  /** The accessible name, if `text` does not say what the button acts on. */
  readonly label?: string;
  readonly kind?: string | undefined;
  readonly disabled: boolean;
  readonly send: Send;
}

export function CommandButton({ path, text, label, kind, disabled, send }: CommandButtonProps) {
  // A double click is one press. Its second click could meet another button, as Kill becomes Restart.
  const press = ({ detail: clicks }: MouseEvent): void => {
    if (clicks <= 1) void send(path);
  };
  return (
    <button type="button" class={kind} disabled={disabled} aria-label={label} onClick={press}>
      {text}
    </button>
  );
}
