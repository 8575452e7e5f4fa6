/**
 * The keys of the requests that a saga has accepted, so that a repeated request does nothing.
 *
 * There are two kinds. `user:KEY` is a caller's idempotency key. `WORKER#NUMBER` is given by a worker
 * that may have to repeat an append whose reply was lost. A worker's numbers rise and its appends to
 * one saga are sequential, so its highest number stands for all earlier ones, as in a client session
 * of Raft.
 *
 * A new round truncates the history, so its `started` event carries the most recent keys. A signal with a
 * caller's key goes through the inbox, which keeps that key, so it is not carried. A stored history may
 * also have callers' keys that no inbox has, and those are.
 */
import type { RunId } from './run-identity.ts';

/** The keys by the run that accepted them, oldest first. */
export type CarriedKeys = Readonly<Record<RunId, readonly string[]>>;

const USER = 'user:';
const MAX_USER_KEYS = 256;
const MAX_WORKERS = 32;

/** The fields of a `started` event that carry keys. */
export interface Carried {
  readonly keys?: CarriedKeys;
  /** Those of `keys` that the inbox keeps too. Only stored histories have this field. */
  readonly inboxKeys?: readonly string[];
}

export function userKey(idempotencyKey: string): string {
  return USER + idempotencyKey;
}

export function workerKey(worker: string, number: number): string {
  return `${worker}#${number}`;
}

export class RequestKeys {
  /** By sender, oldest first. Each key of a user is a sender of its own. */
  readonly #latest = new Map<string, { key: string; number: number; run: RunId }>();
  readonly #inInbox: Set<string>;

  constructor({ keys: carried = {}, inboxKeys }: Carried = {}) {
    this.#inInbox = new Set(inboxKeys);
    for (const [run, keys] of Object.entries(carried)) for (const key of keys) this.add(key, run);
  }

  add(key: string, run: RunId, isInInbox = false): void {
    if (isInInbox) this.#inInbox.add(key);
    const [sender, number] = parse(key);
    // A new round or run repeats the unread signals. A worker's number keeps the run that first
    // accepted it, because it also stands for the earlier requests of that append.
    const isRepeated = !key.startsWith(USER) && number <= (this.#latest.get(sender)?.number ?? 0);
    if (isRepeated) return;
    this.#latest.delete(sender);
    this.#latest.set(sender, { key, number, run });
  }

  /** Lets the key of a refused signal be used again. A worker's number stands for other requests too. */
  release(key: string): void {
    if (key.startsWith(USER)) this.#latest.delete(key);
  }

  /** The run that has accepted the request with this key, if one has. */
  find(key: string): RunId | undefined {
    const [sender, number] = parse(key);
    const latest = this.#latest.get(sender);
    return latest && number <= latest.number ? latest.run : undefined;
  }

  /** @param unread the keys of the signals that follow the `started` event, and so need no copy */
  carried(unread: ReadonlySet<string | undefined>): Carried | undefined {
    const all = [...this.#latest.values()];
    const users = all.filter(({ key }) => key.startsWith(USER) && !unread.has(key));
    const kept = [
      ...users.filter(({ key }) => !this.#inInbox.has(key)).slice(-MAX_USER_KEYS),
      ...all.filter(({ key }) => !key.startsWith(USER)).slice(-MAX_WORKERS),
    ];
    if (kept.length === 0) return undefined;
    const carried: Record<RunId, string[]> = {};
    for (const { key, run } of kept) (carried[run] ??= []).push(key);
    return { keys: carried };
  }
}

function parse(key: string): [sender: string, number: number] {
  if (key.startsWith(USER)) return [key, 0];
  const at = key.lastIndexOf('#');
  return [key.slice(0, at), Number(key.slice(at + 1))];
}
