/**
 * What a shard answers to each operation.
 *
 * On the wire, and in the session that caches it, every outcome has the same four fields: a status,
 * two integers and a text. Only this file knows which of them each outcome uses. All successes share
 * one status, so decoding needs the type of the operation.
 */
import { type Decoder, type Encoder, NOTHING, textOf, utf8 } from './codec.ts';
import type { Key } from './keys.ts';
import type { Operation } from './operations.ts';

/** The writes are applied, or will be. */
export interface Committed {
  readonly status: 'committed';
  /** The version of every key that the transaction has written. */
  readonly version: number;
  /** The new value of the counter, if the commit was an increment. */
  readonly counter?: number | undefined;
}

/** The transaction has no effect, and never will. */
export interface Aborted {
  readonly status: 'aborted';
}

/** How a transaction has ended. */
export type Resolution = Committed | Aborted;

/** The part holds its locks, and waits for its resolution. */
export interface Prepared {
  readonly status: 'prepared';
  /** The lowest version with which this shard can commit it. */
  readonly version: number;
}

/** Something that the commit has read has changed, or a condition does not hold. */
export interface Conflict {
  readonly status: 'conflict';
  /** The position of the failed check. The ranges are numbered after the checks. */
  readonly position: number;
  /** The current version of the checked key. Undefined for an absent key, and for a range. */
  readonly version: number | undefined;
}

/** Another transaction has a lock or a claim on one of the keys. */
export interface Contended {
  readonly status: 'contended';
}

/** The sender's configuration is not the shard's. It must fetch the latest, and route again. */
export interface Stale {
  readonly status: 'stale';
}

/** The key has expired or holds a legacy intent. The sender must remove that first. */
export interface Unsettled {
  readonly status: 'unsettled';
  readonly key: Key;
}

/** A write changes the entries of a global index, and the commit does not include them. */
export interface NeedsEntries {
  readonly status: 'needs-entries';
}

/** A value cannot be stored, as when an index cannot hold it. */
export interface Invalid {
  readonly status: 'invalid';
  readonly reason: string;
}

/** One step of a pass over the keys has run. */
export interface Swept {
  readonly status: 'swept';
  /** The keys that the step has visited. */
  readonly count: number;
  /** Where the next step starts. Undefined at the end of the range. */
  readonly next: Key | undefined;
}

export interface Done {
  readonly status: 'done';
}

/** The reasons for which a shard does not commit or prepare. None of them changes its data. */
export type Refusal = Conflict | Contended | Stale | Unsettled | NeedsEntries | Invalid | Aborted;

/** Every operation may be `Stale`, which is also the outcome on a shard that was removed. */
interface Outcomes {
  commit: Committed | Prepared | Refusal;
  resolve: Done | Stale;
  inquire: Resolution | Prepared | Stale;
  forget: Done | Stale;
  configure: Done | Contended | Stale;
  import: Done | Stale;
  sweep: Swept | Unsettled | Invalid | Stale;
}

export type Outcome<Type extends Operation['type'] = Operation['type']> = Outcomes[Type];

export const ABORTED: Aborted = { status: 'aborted' };
export const CONTENDED: Contended = { status: 'contended' };
export const DONE: Done = { status: 'done' };
export const NEEDS_ENTRIES: NeedsEntries = { status: 'needs-entries' };
export const STALE: Stale = { status: 'stale' };

const WIRE_STATUSES = [
  'ok',
  'prepared',
  'conflict',
  'contended',
  'stale',
  'unsettled',
  'needs-entries',
  'invalid',
  'aborted',
] as const;

export function writeOutcome(out: Encoder, outcome: Outcome): void {
  let status: (typeof WIRE_STATUSES)[number] = 'ok';
  let number = 0;
  let position = 0;
  let text = '';
  switch (outcome.status) {
    case 'committed':
      number = outcome.version;
      if (outcome.counter !== undefined) text = String(outcome.counter);
      break;
    case 'swept':
      number = outcome.count;
      text = outcome.next ?? '';
      break;
    case 'done':
      break;
    case 'prepared':
      status = 'prepared';
      number = outcome.version;
      break;
    case 'conflict':
      status = 'conflict';
      number = outcome.version ?? 0;
      position = outcome.position;
      break;
    case 'unsettled':
      status = 'unsettled';
      text = outcome.key;
      break;
    case 'invalid':
      status = 'invalid';
      text = outcome.reason;
      break;
    default:
      status = outcome.status;
  }
  out.byte(WIRE_STATUSES.indexOf(status));
  out.integer(number);
  out.integer(position);
  out.field(text === '' ? NOTHING : utf8(text));
}

/** Reads the outcome of an operation of `type`. */
export function readOutcome(input: Decoder, type: Operation['type']): Outcome {
  const status = input.choice(WIRE_STATUSES);
  const number = input.integer();
  const position = input.integer();
  const length = input.integer();
  const text = length === 0 ? '' : textOf(input.bytes(length));
  switch (status) {
    case 'ok':
      if (type === 'sweep') return { status: 'swept', count: number, next: text || undefined };
      if (type !== 'commit' && type !== 'inquire') return DONE;
      return { status: 'committed', version: number, counter: text ? Number(text) : undefined };
    case 'prepared':
      return { status, version: number };
    case 'conflict':
      return { status, position, version: number || undefined };
    case 'unsettled':
      return { status, key: text };
    case 'invalid':
      return { status, reason: text };
    default:
      return { status };
  }
}

/** Commands and records store an abort as version 0, which no write has. */
export function writeResolution(out: Encoder, resolution: Resolution): void {
  out.integer(resolution.status === 'aborted' ? 0 : resolution.version);
}

export function resolutionOf(storedVersion: number): Resolution {
  return storedVersion === 0 ? ABORTED : { status: 'committed', version: storedVersion };
}
