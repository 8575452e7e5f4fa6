/** The messages of log shipping. `probe` and `refused` keep their layout in all versions. */

import {
  bytes,
  either,
  flag,
  list,
  natural,
  optional,
  positive,
  type Shape,
  tagged,
  text,
  tuple,
} from '@ds/internal/calls';
import type { LogSummary, SnapshotCursor } from './replica-log.ts';

export const SHIPPING_PROTOCOL = 2;

type WireEpoch = [epoch: number, position: number, nonce: number];
/** The entries that a sender has, and the oldest that it can still read. */
export type WireExtent = [epochs: WireEpoch[], first: number, last: number, horizon?: number];
export type Extent = Pick<LogSummary, 'epochs' | 'horizon' | 'first' | 'last'>;

type Message<Tag, Fields extends unknown[]> = [tag: Tag, session: number, ...Fields];
export type Probe = Message<
  'probe',
  [epoch: number, protocol: number, cluster: string, history: string | null]
>;
export type Open = Message<'open', [epoch: number, token: number, extent: WireExtent]>;
export type Append = Message<
  'append',
  [sequence: number, from: number, committed: number, urgent: boolean, entries: Uint8Array | null]
>;
export type Chunk = Message<'chunk', [index: number, bytes: Uint8Array]>;
export type Downstream = Probe | Open | Append | Chunk;

export type Ack = Message<
  'ack',
  [sequence: number, last: number, durable: number, committed: number, gap: boolean]
>;
export type Upstream =
  | Message<'token', [token: number, replicaId: string]>
  | Message<'stream', [last: number, durable: number]>
  | Message<'snapshot', [cursor: SnapshotCursor | null]>
  | Ack
  | Message<'installed', [index: number, busyMs: number]>
  | Message<'reset', []>
  | Message<'fenced', [epoch: number]>
  | Message<'refused', [reason: string]>;

const starts = list(tuple(positive, positive, positive));
const extentFields = either(
  tuple(starts, positive, natural),
  tuple(starts, positive, natural, positive),
);
const extent: Shape = (value) => {
  if (!extentFields(value)) return false;
  const [epochs, first, last, horizon] = value as WireExtent;
  const isOrdered = epochs.every(([epoch, position], at) =>
    at === 0 ? position === 1 : epoch >= epochs[at - 1]![0] && position > epochs[at - 1]![1],
  );
  return (
    isOrdered &&
    (horizon === undefined || (horizon === epochs[1]?.[1] && horizon < first)) &&
    first <= last + 1 &&
    (epochs.at(-1)?.[1] ?? 0) <= last &&
    (last === 0 || epochs.length > 0)
  );
};
const duration: Shape = (value) => Number.isFinite(value) && (value as number) >= 0;

export const decodeShipping: (plain: unknown) => Downstream | Upstream = tagged('log message', {
  probe: [positive, natural, natural, text, optional(text)],
  open: [positive, natural, positive, extent],
  append: [positive, positive, positive, natural, flag, optional(bytes)],
  chunk: [positive, natural, bytes],
  token: [positive, positive, text],
  stream: [positive, natural, natural],
  snapshot: [positive, optional(bytes)],
  ack: [positive, natural, natural, natural, natural, flag],
  installed: [positive, natural, duration],
  reset: [positive],
  fenced: [positive, natural],
  refused: [positive, text],
});

export function encodeExtent({ epochs, horizon, first, last }: Extent): WireExtent {
  const wire = epochs.map(({ epoch, position, nonce }): WireEpoch => [epoch, position, nonce]);
  return horizon > 0 ? [wire, first, last.position, horizon] : [wire, first, last.position];
}

export function decodeExtent([wire, first, last, horizon = 0]: WireExtent): Extent {
  const epochs = wire.map(([epoch, position, nonce]) => ({ epoch, position, nonce }));
  return { epochs, horizon, first, last: { epoch: epochs.at(-1)?.epoch ?? 0, position: last } };
}
