/**
 * One replica's copy of a state-based type, that remembers its latest deltas: others get the deltas
 * that they lack, or the whole state if they lack more than it remembers.
 *
 * Every delta has a name, the nth of its replica, and is passed on under it; so it reaches
 * everybody in any topology, and nobody twice. Several are sent as one, joined.
 *
 * Invariant: the state holds every delta that `known` counts. An update says which earlier deltas
 * it builds on. A replica that lacks one of these does not apply it, because there would be a gap.
 */
import {
  argument,
  bytes as bytesKind,
  callable,
  checkOptions,
  type Fields,
  integer,
  object,
  required,
  type Validator,
  validator,
} from '@ds/internal';
import { ByteReader, ByteWriter } from '../bytes.ts';
import type { Lattice, ReplicaId } from '../crdt.ts';
import { malformed } from '../errors.ts';
import { Listeners } from '../listeners.ts';
import { changeCount, replicaId, versionVector } from './kinds.ts';
import { decodeVersion, encodeVersion, type VersionVector } from './version-vector.ts';

export interface DeltaReplicaOptions<State> {
  readonly type: Lattice<State>;
  readonly replica: ReplicaId;
  /** How many deltas to remember, own and others'. @default 1024 */
  readonly maxDeltas?: number;
}

const FIELDS: Fields<DeltaReplicaOptions<unknown>> = {
  type: required(
    object<Lattice<unknown>>(
      'a replicated type, such as gCounter or orSet(),',
      ...(['initial', 'value', 'join', 'absorb', 'write', 'read'] as const),
    ),
  ),
  replica: required(replicaId),
  maxDeltas: integer(1, 2 ** 30),
};
const state: Validator<never> = validator(
  'a state',
  (value) => Object(value) === value && !(value instanceof Promise),
);

export type DeltaListener<State> = (delta: State, origin: 'local' | 'remote') => void;

interface Named<State> {
  readonly replica: ReplicaId;
  readonly nth: number;
  readonly delta: State;
}

const DELTAS = 0;
const WHOLE = 1;

export class DeltaReplica<State> {
  readonly replica: ReplicaId;
  readonly #type: Lattice<State>;
  readonly #maxDeltas: number;
  readonly #listeners: Listeners<Parameters<DeltaListener<State>>> = new Listeners();
  #state: State;
  readonly #version: Map<ReplicaId, number> = new Map();
  /** How many changes that are. */
  #changes = 0;
  /** The latest deltas, oldest first; of each replica without gaps. */
  #deltas: Named<State>[] = [];

  constructor(options: DeltaReplicaOptions<State>) {
    checkOptions('DeltaReplica', options as DeltaReplicaOptions<unknown>, FIELDS);
    const { type, replica, maxDeltas = 1024 } = options;
    this.replica = replica;
    this.#type = type;
    this.#maxDeltas = maxDeltas;
    this.#state = argument('DeltaReplica: the result of type.initial()', type.initial(), state);
  }

  /** A replica from {@link save}d bytes. */
  static load<State>(bytes: Uint8Array, options: DeltaReplicaOptions<State>): DeltaReplica<State> {
    const replica = new DeltaReplica(options);
    replica.apply(bytes);
    return replica;
  }

  /** Not to be changed, except through {@link change}. */
  get state(): State {
    return this.#state;
  }

  /** What the state says. */
  get value(): unknown {
    return this.#type.value(this.#state);
  }

  /** Makes a change: `mutate` is given the state and this replica, and returns a delta. */
  change(mutate: (state: State, replica: ReplicaId) => State): void {
    argument('DeltaReplica.change: the callback', mutate, callable);
    const delta = mutate(this.#state, this.replica);
    argument('DeltaReplica.change: the result of the callback', delta, state);
    const nth = this.#count(this.replica);
    this.#remember({ replica: this.replica, nth, delta });
    this.#type.absorb(this.#state, delta);
    this.#listeners.emit([[delta, 'local']]);
  }

  /**
   * Calls `listener` after each change, made here or elsewhere, until the returned function is
   * called.
   */
  onChange(listener: DeltaListener<State>): () => void {
    return this.#listeners.add(listener);
  }

  /** @deprecated Use {@link version}. */
  known(after?: number): VersionVector {
    return this.version(after);
  }

  /**
   * What is known here. With `after` it may tell only of the replicas that made any but the first
   * `after` changes that became known here, which costs no more than these.
   */
  version(after = 0): VersionVector {
    argument('DeltaReplica.known: after', after, changeCount);
    const news = this.#changes - after;
    // Counts from elsewhere may be so large that their sum is not exact.
    const isExact = this.#changes < Number.MAX_SAFE_INTEGER;
    if (!isExact || news > this.#deltas.length) return new Map(this.#version);
    const latest = this.#deltas.slice(this.#deltas.length - news);
    return new Map(latest.map(({ replica }) => [replica, this.#count(replica)]));
  }

  /** What is here and `known` lacks; empty when there is nothing. */
  updateSince(known: VersionVector = new Map()): Uint8Array {
    argument('DeltaReplica.updateSince: the version', known, versionVector);
    const missing = this.#deltas.filter(({ replica, nth }) => nth >= (known.get(replica) ?? 0));
    let lacked = 0;
    for (const [replica, count] of this.#version) {
      lacked += Math.max(0, count - (known.get(replica) ?? 0));
    }
    if (lacked === 0) return new Uint8Array(0);
    if (missing.length < lacked) return this.save();
    const group = missing
      .map(({ delta }) => delta)
      .reduce((sum, delta) => this.#type.join(sum, delta));
    const from = new Map(missing.map(({ replica }) => [replica, known.get(replica) ?? 0]));
    return this.#write(DELTAS, from, group);
  }

  /** The whole state and what it knows, as bytes for {@link DeltaReplica.load}. */
  save(): Uint8Array {
    return this.#write(WHOLE, new Map(), this.#state);
  }

  /**
   * Applies what another replica sent. Does nothing with deltas that follow on others which are
   * not here. Returns how many changes of each replica there are up to those of the update.
   * @throws {CrdtError} `CRDT_MALFORMED` for bytes that are no update.
   */
  apply(update: Uint8Array): VersionVector {
    argument('DeltaReplica.apply: the update', update, bytesKind);
    if (update.length === 0) return new Map();
    const reader = new ByteReader(update);
    const kind = reader.atMost(WHOLE, 'a kind');
    const from = decodeVersion(reader.bytes(reader.integer()));
    const to = decodeVersion(reader.bytes(reader.integer()));
    const delta = this.#type.read(reader);
    reader.finish();
    for (const [replica, count] of from) if (count > this.#count(replica)) return to;
    const fresh = [...to].filter(([replica, count]) => count > this.#count(replica));
    if (fresh.length === 0) return to;
    if (kind === DELTAS && fresh.some(([replica]) => !from.has(replica))) {
      throw malformed('deltas without a start version');
    }
    // The deltas in a whole state cannot be separated. A replica that lacks them gets the whole
    // state from here, too.
    if (kind === WHOLE) this.#deltas = [];
    for (const [replica, count] of fresh) {
      this.#note(replica, count, kind === DELTAS ? delta : undefined);
    }
    this.#type.absorb(this.#state, delta);
    this.#listeners.emit([[delta, 'remote']]);
    return to;
  }

  #count(replica: ReplicaId): number {
    return this.#version.get(replica) ?? 0;
  }

  /** Counts `replica`'s deltas up to `count`, each of which is in `group`. */
  #note(replica: ReplicaId, count: number, group: State | undefined): void {
    const first = Math.max(this.#count(replica), count - this.#maxDeltas);
    if (group === undefined) {
      this.#changes += count - this.#count(replica);
      this.#version.set(replica, count);
      return;
    }
    for (let nth = first; nth < count; nth += 1) this.#remember({ replica, nth, delta: group });
  }

  #remember(named: Named<State>): void {
    this.#deltas.push(named);
    this.#changes += named.nth + 1 - this.#count(named.replica);
    this.#version.set(named.replica, named.nth + 1);
    if (this.#deltas.length > 2 * this.#maxDeltas) {
      this.#deltas = this.#deltas.slice(-this.#maxDeltas);
    }
  }

  #write(kind: number, from: VersionVector, state: State): Uint8Array {
    const writer = new ByteWriter();
    writer.byte(kind);
    const to = kind === WHOLE ? this.#version : this.#reached(from);
    for (const known of [encodeVersion(from), encodeVersion(to)]) {
      writer.integer(known.length);
      writer.bytes(known);
    }
    this.#type.write(writer, state);
    return writer.take();
  }

  #reached(from: VersionVector): VersionVector {
    return new Map([...from.keys()].map((replica) => [replica, this.#count(replica)] as const));
  }
}
