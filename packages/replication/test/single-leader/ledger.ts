/**
 * Checks which writes survived, and in which order replicas exposed them.
 *
 * Each write also puts a marker key of its own, so one `range` reveals the exact set of writes that
 * a replica has applied. No check relies on the format of versions or of the log.
 */
import type { World } from '@ds/sim';

export interface WriteRecord {
  readonly id: number;
  /** Whether each key is put, with the id as its value, or deleted. */
  readonly changes: ReadonlyMap<string, 'put' | 'delete'>;
  readonly start: number;
  end: number;
  outcome: 'acknowledged' | 'uncertain' | 'rejected';
  /** What the client's session had written and read before. */
  readonly after: SessionState | undefined;
}

export interface SessionState {
  readonly hasBookmark: boolean;
  readonly written: readonly number[];
  readonly read: readonly number[];
}

/** The whole state of one replica at one moment. */
export interface Observation {
  readonly node: string;
  readonly atMs: number;
  readonly applied: ReadonlySet<number>;
  /** The write whose value each key has. */
  readonly values: ReadonlyMap<string, number>;
  readonly after: SessionState | undefined;
}

export class Ledger {
  readonly writes: WriteRecord[] = [];
  readonly observations: Observation[] = [];
  /** Violations of each session guarantee that sessions without a bookmark saw. */
  readonly unprotected = {
    readYourWrites: 0,
    monotonicReads: 0,
    monotonicWrites: 0,
    writesFollowReads: 0,
  };
  readonly #world: World;

  constructor(world: World) {
    this.#world = world;
  }

  /** @param isLossless whether acknowledged writes must survive every failover */
  check(final: Observation, isLossless: boolean): void {
    for (const observation of this.observations) {
      this.#checkContents(observation);
      this.#checkSessions(observation);
      if (!isLossless) continue;
      const dropped = [...observation.applied].find((id) => !final.applied.has(id));
      if (dropped !== undefined)
        throw this.#violated('reads see only committed writes', `has ${dropped}`, observation);
      this.#checkOrder(observation);
    }
    const [lost] = isLossless ? this.lost(final) : [];
    if (lost) throw this.#violated('no acknowledged write is lost', `lacks ${lost.id}`, final);
    this.#checkPrefixes(final);
  }

  /** The acknowledged writes that `final` lacks. */
  lost(final: Observation): WriteRecord[] {
    return this.writes.filter(
      ({ id, outcome }) => outcome === 'acknowledged' && !final.applied.has(id),
    );
  }

  #checkContents(observation: Observation): void {
    const { applied, values } = observation;
    const latest = new Map<string, Set<number | undefined>>();
    for (const id of applied) {
      const { outcome, changes } = this.writes[id]!;
      if (outcome === 'rejected')
        throw this.#violated('a rejected write has no effect', `has ${id}`, observation);
      for (const [key, type] of changes) {
        latest.set(key, (latest.get(key) ?? new Set()).add(type === 'put' ? id : undefined));
      }
    }
    for (const key of new Set([...latest.keys(), ...values.keys()])) {
      if (latest.get(key)?.has(values.get(key))) continue;
      throw this.#violated('batches are atomic', `has ${key} = ${values.get(key)}`, observation);
    }
  }

  /** A write that a deposed leader acknowledged would be missing from its successor's states. */
  #checkOrder(observation: Observation): void {
    const { applied } = observation;
    const latestStart = Math.max(...[...applied].map((id) => this.writes[id]!.start));
    const skipped = this.writes.find(
      ({ id, outcome, end }) => outcome === 'acknowledged' && end < latestStart && !applied.has(id),
    );
    if (skipped === undefined) return;
    const message = `has later writes, but lacks ${skipped.id}`;
    throw this.#violated('two leaders never both acknowledge', message, observation);
  }

  /** Apart from discarded writes, each state extends all smaller ones. */
  #checkPrefixes(final: Observation): void {
    const states = this.observations
      .map((state) => ({ state, kept: [...state.applied].filter((id) => final.applied.has(id)) }))
      .sort((a, b) => a.kept.length - b.kept.length);
    let earlier: Observation | undefined;
    for (const [at, { state, kept }] of states.entries()) {
      const gap = states[at - 1]?.kept.find((id) => !state.applied.has(id));
      if (gap !== undefined) throw this.#violated('consistent prefix', `lacks ${gap}`, state);
      if (kept.length < state.applied.size) continue;
      // A key changes only through a write that the earlier state had not applied.
      for (const key of earlier
        ? new Set([...earlier.values.keys(), ...state.values.keys()])
        : []) {
        const value = state.values.get(key);
        const explains = (id: number): boolean =>
          !earlier!.applied.has(id) &&
          (value === undefined ? this.writes[id]!.changes.get(key) === 'delete' : id === value);
        if (value !== earlier!.values.get(key) && !kept.some(explains))
          throw this.#violated('consistent prefix', `has ${key} = ${value}`, state);
      }
      earlier = state;
    }
  }

  #checkSessions(observation: Observation): void {
    const expect = (
      guarantee: keyof Ledger['unprotected'],
      session: SessionState | undefined,
      field: 'written' | 'read',
    ): void => {
      const missing = session?.[field].find((id) => !observation.applied.has(id));
      if (missing === undefined) return;
      if (session!.hasBookmark) throw this.#violated(guarantee, `lacks ${missing}`, observation);
      this.unprotected[guarantee] += 1;
    };
    expect('readYourWrites', observation.after, 'written');
    expect('monotonicReads', observation.after, 'read');
    for (const id of observation.applied) {
      expect('monotonicWrites', this.writes[id]!.after, 'written');
      expect('writesFollowReads', this.writes[id]!.after, 'read');
    }
  }

  #violated(property: string, message: string, { node, atMs, applied }: Observation): Error {
    const state = `at ${atMs.toFixed(0)} ms, ${node} ${message}; it has applied [${[...applied]}]`;
    return this.#world.violated(property, state, node);
  }
}
