/** The record that says whose data an engine holds. See docs/format.md. */
import { sharedByCopies } from '@ds/internal';
import { among, checked, list, natural, optional, record, text, tuple } from '@ds/internal/calls';
import type { KeyValueStore } from '@ds/storage';
import type { NodeId } from '@ds/transport';
import { PaxosError } from '../errors.ts';
import { corrupt } from './records.ts';

export type Kind = 'registers' | 'kv';

/** The progress that a peer has announced, and the run of its process that announced it. */
export type Watermark = readonly [boot: number, progress: number];

export interface IdentityRecord {
  readonly format: 1;
  readonly kind: Kind;
  /** Null after `forceNewInstallation`: any member may then start on a copy of this engine. */
  readonly self: NodeId | null;
  readonly members: readonly NodeId[];
  /** Random, and drawn when a member first uses the engine. */
  readonly disk: string;
  /** Null until this member has founded or joined an installation. */
  installation: string | null;
  /** A stale member may have forgotten votes. A diverged one has applied another history. */
  standing: 'intact' | 'stale' | 'diverged';
  /** Grows after this member has promised or voted. */
  progress: number;
  /** By position in `members`. */
  readonly watermarks: Watermark[];
}

export const IDENTITY_KEY: Uint8Array = /* @__PURE__ */ new TextEncoder().encode('\0ds.paxos');

/** Two members on one engine would overwrite each other's votes. */
export const enginesInUse: WeakSet<KeyValueStore> = /* @__PURE__ */ sharedByCopies(
  'paxos/engines',
  () => new WeakSet(),
);

const RECORD = record({
  kind: among('registers', 'kv'),
  self: optional(text),
  members: list(text),
  disk: text,
  installation: optional(text),
  standing: among('intact', 'stale', 'diverged'),
  progress: natural,
  watermarks: list(tuple(natural, natural)),
});

/** The stored identity if it is this member's, or a new one for an empty engine. */
export function claimIdentity(
  store: KeyValueStore,
  wanted: { kind: Kind; self: NodeId; members: readonly NodeId[]; random: () => number },
): IdentityRecord {
  const { kind, self, members, random } = wanted;
  const stored = readIdentity(store);
  if (stored === undefined) return newIdentity(kind, self, members, random);
  if (stored.kind !== kind) {
    const opener = stored.kind === 'kv' ? 'openPaxosKv' : 'openPaxos';
    throw wrongStore(`was written by ${opener}`, 'use another engine');
  }
  if (stored.self === null) {
    return { ...newIdentity(kind, self, members, random), installation: stored.installation };
  }
  if (stored.self === self && sameMembers(stored.members, members)) return stored;
  throw wrongStore(
    `belongs to '${stored.self}' of [${stored.members}], not to '${self}' of [${members}]`,
    'correct the options, or change the members with forceNewInstallation',
  );
}

export function encodeIdentity(identity: IdentityRecord): Uint8Array {
  return new TextEncoder().encode(JSON.stringify(identity));
}

export function sameMembers(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((id, position) => id === b[position]);
}

/** A positive integer of 48 random bits. */
export function randomId(random: () => number): number {
  return 1 + Math.floor(random() * 2 ** 24) * 2 ** 24 + Math.floor(random() * 2 ** 24);
}

export function newIdentity(
  kind: Kind,
  self: NodeId | null,
  members: readonly NodeId[],
  random: () => number,
): IdentityRecord {
  return {
    format: 1,
    kind,
    self,
    members,
    disk: randomId(random).toString(36),
    installation: null,
    standing: 'intact',
    progress: 0,
    watermarks: members.map(() => [0, 0]),
  };
}

export function readIdentity(store: KeyValueStore): IdentityRecord | undefined {
  if (enginesInUse.has(store)) throw wrongStore('is in use by a member', 'close that member first');
  const bytes = store.get(IDENTITY_KEY);
  if (bytes === undefined) {
    if ([...store.range({ limit: 1 })].length === 0) return undefined;
    throw wrongStore('holds data that @ds/paxos did not write', 'use an empty engine');
  }
  let format: unknown;
  try {
    const plain = JSON.parse(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes));
    format = checked<{ format: number }>('format', plain, record({ format: natural })).format;
    if (format === 1) return checked('identity', plain, RECORD);
  } catch (cause) {
    throw corrupt('the identity is malformed', cause);
  }
  throw wrongStore(`has format version ${format}, not 1`, 'upgrade @ds/paxos');
}

export function wrongStore(fact: string, remedy: string): PaxosError {
  return new PaxosError('PAXOS_WRONG_STORE', `the engine ${fact}; ${remedy}`);
}
