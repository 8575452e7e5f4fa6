/**
 * The audit log of one member: administrative changes, and refused connections and requests.
 *
 * Anyone who reaches the port can cause refusals. So they are not replicated, are limited in rate,
 * and have a file of their own, from which they cannot push out the changes. Each file is JSON lines,
 * and is renamed to `NAME.1` when it is full.
 */
import type { Clock } from '@ds/clock';
import { invokeSafely } from '@ds/internal';
import type { FileSystem } from '@ds/storage';
import { withoutSecrets } from './token-format.ts';

/** One line of a member's audit log. It never contains a secret or a value. */
export interface AuditEntry {
  /** By the member's clock, in ISO 8601. */
  readonly time: string;
  /** Whether something was changed, or was refused. */
  readonly event: 'change' | 'refusal';
  /** What was done or tried, such as `drop store 'orders'`. */
  readonly action: string;
  /**
   * The name of the token, or `(admin)` for the administration token. Absent for an unknown token,
   * and for what the member itself has done.
   */
  readonly token?: string | undefined;
  /** The IP address of the caller, or of its proxy. */
  readonly address?: string | undefined;
  /** The refusals of this token that were left out since its previous entry. */
  readonly omitted?: number | undefined;
}

export type Actor = Pick<AuditEntry, 'token' | 'address'>;

export interface AuditLogParts {
  readonly clock: Clock;
  readonly onProblem: (problem: string) => void;
  readonly onAudit?: ((entry: AuditEntry) => void) | undefined;
  /** Without it, nothing is stored. */
  readonly files?: { readonly fileSystem: FileSystem; readonly directory: string } | undefined;
}

/** The refusals of one token in the current window. */
interface Budget {
  endsAtMs: number;
  readonly recorded: Set<string>;
  omitted: number;
}

const MAX_FILE_BYTES = 4 * 2 ** 20;
const MAX_ACTION_LENGTH = 2_000;
const WINDOW_MS = 10_000;
const REFUSALS_PER_WINDOW = 50;
const FILES = { change: 'changes.log', refusal: 'refusals.log' } as const;

export class AuditLog {
  readonly #parts: AuditLogParts;
  readonly #budgets = new Map<string | undefined, Budget>();
  #hasFailed = false;

  constructor(parts: AuditLogParts) {
    this.#parts = parts;
  }

  changed(action: string, actor: Actor = {}): void {
    this.#record('change', action, actor);
  }

  refused(action: string, actor: Actor): void {
    const nowMs = this.#parts.clock.monotonic();
    const budget = this.#budgets.getOrInsertComputed(actor.token, () => ({
      endsAtMs: 0,
      recorded: new Set(),
      omitted: 0,
    }));
    if (nowMs >= budget.endsAtMs) {
      budget.endsAtMs = nowMs + WINDOW_MS;
      budget.recorded.clear();
    }
    const what = `${actor.address} ${action}`;
    if (budget.recorded.has(what) || budget.recorded.size >= REFUSALS_PER_WINDOW) {
      budget.omitted += 1;
      return;
    }
    budget.recorded.add(what);
    const { omitted } = budget;
    budget.omitted = 0;
    this.#record('refusal', action, { ...actor, ...(omitted > 0 && { omitted }) });
  }

  /** The stored entries, oldest first. */
  read(): AuditEntry[] {
    const { files } = this.#parts;
    if (files === undefined) return [];
    const { fileSystem, directory } = files;
    fileSystem.mkdir(directory);
    const present = fileSystem.list(directory);
    const names = Object.values(FILES).flatMap((name) => [`${name}.1`, name]);
    return names
      .filter((name) => present.includes(name))
      .flatMap((name) => entriesIn(fileSystem, `${directory}/${name}`))
      .sort((a, b) => Number(a.time > b.time) - Number(a.time < b.time));
  }

  #record(event: AuditEntry['event'], action: string, facts: Partial<AuditEntry>): void {
    const { clock, onAudit, onProblem } = this.#parts;
    const time = new Date(clock.now()).toISOString();
    const shown = withoutSecrets(action).slice(0, MAX_ACTION_LENGTH);
    const entry = { time, event, action: shown, ...facts };
    if (onAudit) invokeSafely('cluster', onAudit, entry);
    try {
      this.#append(FILES[event], new TextEncoder().encode(`${JSON.stringify(entry)}\n`));
      this.#hasFailed = false;
    } catch (error) {
      // A full disk must not keep an operator from dropping a store, or revoking a token.
      if (!this.#hasFailed) onProblem(`the audit log loses entries: ${(error as Error).message}`);
      this.#hasFailed = true;
    }
  }

  #append(name: string, line: Uint8Array): void {
    if (this.#parts.files === undefined) return;
    const { fileSystem, directory } = this.#parts.files;
    const path = `${directory}/${name}`;
    fileSystem.mkdir(directory);
    const file = fileSystem.open(path, { mode: 'write' });
    const size = file.size();
    try {
      file.write(size, line);
    } catch (error) {
      file.truncate(size);
      throw error;
    } finally {
      file.close();
    }
    if (size + line.length >= MAX_FILE_BYTES) fileSystem.rename(path, `${path}.1`);
  }
}

/** A power loss may have torn a line, which is then reported in its place. */
function entriesIn(fileSystem: FileSystem, path: string): AuditEntry[] {
  const file = fileSystem.open(path, { mode: 'read' });
  const bytes = new Uint8Array(file.size());
  try {
    file.read(0, bytes);
  } finally {
    file.close();
  }
  const text = new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  const lines = text.split('\n').filter(Boolean);
  return lines.map((line): AuditEntry => {
    try {
      return JSON.parse(line) as AuditEntry;
    } catch {
      return { time: '', event: 'change', action: `(a damaged line of ${path}) ${line}` };
    }
  });
}
