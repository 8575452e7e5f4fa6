/**
 * Mutants of the CRDTs and the sync protocol, each with one planted bug: those that Riak's
 * QuickCheck found, and other likely mistakes. The black-box checks must catch each one. `npm run
 * planted -- crdt` prints the table.
 */

import { gCounter, lwwRegister, orSet, type Text } from '../src/index.ts';
import { type Causal, causal, deltaOf, type StoreType } from '../src/state-based/causal.ts';
import { CausalContext } from '../src/state-based/causal-context.ts';
import { dotMap } from '../src/state-based/dot-map.ts';
import { type Dots, dotSet } from '../src/state-based/dots.ts';
import type { Replicable, SyncMessage, VersionVector } from '../src/sync.ts';
import { EventGraph } from '../src/text/event-graph.ts';
import { type Subject, subjects } from './classic/subjects.ts';
import { documentKind } from './document/document-kind.ts';
import { documentBugs } from './document/planted-bugs.ts';
import { reducerBugs } from './generated/reducer-bugs.ts';
import { tableBugs } from './generated/table-bugs.ts';
import { otBugs } from './ot/planted-bugs.ts';
import { saveBugs } from './save/planted-bugs.ts';
import { journalRoomBugs } from './simulation/journal-room-bugs.ts';
import { runRooms } from './simulation/rooms.ts';
import {
  type Decisions,
  type Document,
  type DocumentKind,
  RunFailed,
  runConvergence,
  stateKind,
  textKind,
} from './simulation/scenario.ts';
import { isTakenEverywhere } from './text/adversarial-updates.ts';
import { type Undoable, undoAmongOthers } from './text/undo-histories.ts';

export interface PlantedBug {
  readonly name: string;
  readonly kind: () => DocumentKind;
  readonly decisions?: Decisions;
  /** An oracle to use instead of the simulation. Returns a seed's violation, if any. */
  readonly judge?: (seed: number) => string | undefined | Promise<string | undefined>;
}

type SetState = Causal<Map<string, Dots>>;

const rightSet = orSet<string>();

function subjectOf(name: string): Subject {
  const found = subjects.find((subject) => subject.name === name);
  if (found === undefined) throw new Error(`no subject ${name}`);
  return found;
}

/** Returns a mutated subject that is checked against the correct one. */
function broken(name: string, change: (subject: Subject) => Partial<Subject>): () => DocumentKind {
  const subject = subjectOf(name);
  return () => stateKind({ ...subject, ...change(subject) }, subject);
}

/** Returns an OR-Set built on a mutated dot store. */
function setOver(dots: Partial<StoreType<Dots>>): () => DocumentKind {
  const type = causal(
    9,
    dotMap<string, Dots>({ ...dotSet, ...dots }),
    (store) => new Set(store.keys()),
    {},
  );
  return broken('orSet', () => ({ type: type as unknown as Subject['type'] }));
}

/** Returns a document with some methods replaced. */
function wrapped(change: (document: Document, replica: number) => Partial<Replicable>): Decisions {
  return {
    wrap: (document, replica) => ({
      version: () => document.version(),
      updateSince: (known, maxBytes) => document.updateSince(known, maxBytes),
      apply: (update) => document.apply(update),
      ...change(document, replica),
    }),
  };
}

/** Returns nodes that never send one kind of message. */
function silentOn(kind: SyncMessage['kind']): Decisions {
  return {
    channel: (channel) => ({
      send: (to, message) => (message.kind === kind ? 'queued' : channel.send(to, message)),
      onMessage: (handle) => channel.onMessage(handle),
    }),
  };
}

const set = (): DocumentKind => stateKind(subjectOf('orSet'));

/** Returns a text that breaks ties by local event number, which differs between replicas. */
function brokenText(): DocumentKind {
  const right = EventGraph.prototype.compareIds;
  const wrong = (left: number, other: number): number => left - other;
  const broken = <Result>(act: () => Result): Result => {
    EventGraph.prototype.compareIds = wrong;
    try {
      return act();
    } finally {
      EventGraph.prototype.compareIds = right;
    }
  };
  const kind = textKind();
  return {
    ...kind,
    open(replica, saved) {
      const document = broken(() => kind.open(replica, saved));
      return {
        ...document,
        apply: (update) => broken(() => document.apply(update)),
        change: (random) => broken(() => document.change(random)),
      };
    },
  };
}

/** Returns a text or document that prunes with altered reports. */
function pruningBy(
  change: (
    reports: ReadonlyMap<number, VersionVector>,
    known: VersionVector,
  ) => ReadonlyMap<number, VersionVector>,
  kindOf: () => DocumentKind = () => textKind({ prunes: true, undoes: false }),
): () => DocumentKind {
  return () => {
    const kind = kindOf();
    return {
      ...kind,
      open(replica, saved) {
        const document = kind.open(replica, saved);
        const prune = (reports: ReadonlyMap<number, VersionVector>): number =>
          document.prune?.(change(reports, document.version())) ?? 0;
        return { ...document, prune };
      },
    };
  };
}

/** Reports a divergence when the first replica accepts an update that the others reject. */
function takenByOneAlone(seed: number): string | undefined {
  const right = EventGraph.prototype.holds;
  const lenient = (apply: () => void): void => {
    EventGraph.prototype.holds = () => true;
    try {
      apply();
    } finally {
      EventGraph.prototype.holds = right;
    }
  };
  try {
    return isTakenEverywhere(seed, lenient);
  } catch (error) {
    return String(error);
  }
}

/** Reports data loss in a room whose store acknowledges before syncing. */
async function lostInRoom(seed: number): Promise<string | undefined> {
  try {
    await runRooms(seed, (disk) => ({
      get: disk.get,
      range: disk.range,
      write: async (batch, options) => void disk.write(batch, options),
    }));
    return undefined;
  } catch (error) {
    return String(error);
  }
}

interface PlacedEdit {
  readonly position: number;
  readonly text: string;
  readonly inserted: boolean;
}

/** A faulty undo that records positions instead of character ids. */
class UndoByPosition implements Undoable {
  readonly #text: Text;
  readonly #done: PlacedEdit[] = [];
  readonly #undone: PlacedEdit[] = [];

  constructor(text: Text) {
    this.#text = text;
  }

  insert(position: number, text: string): void {
    this.#text.insert(position, text);
    this.#done.push({ position, text, inserted: true });
  }

  delete(position: number, count: number): void {
    const text = this.#text.slice(position, position + count);
    this.#text.delete(position, count);
    this.#done.push({ position, text, inserted: false });
  }

  closeGroup(): void {}

  undo(): void {
    this.#turn(this.#done, this.#undone);
  }

  redo(): void {
    this.#turn(this.#undone, this.#done);
  }

  #turn(from: PlacedEdit[], to: PlacedEdit[]): void {
    const step = from.pop();
    if (step === undefined) return;
    const position = Math.min(step.position, this.#text.length);
    const count = Math.min(step.text.length, this.#text.length - position);
    if (step.inserted) this.#text.delete(position, count);
    else this.#text.insert(position, step.text);
    to.push({ ...step, inserted: !step.inserted });
  }
}

export const plantedBugs: readonly PlantedBug[] = [
  {
    name: 'dots are kept when both sides hold the element',
    kind: setOver({
      absorb(mine, theirs) {
        dotSet.each(theirs, (replica, counter) => {
          const isThere = mine.some((id, at) => {
            return at % 2 === 0 && id === replica && mine[at + 1] === counter;
          });
          if (!isThere) mine.push(replica, counter);
        });
        return mine;
      },
    }),
  },
  {
    name: 'an element without dots is shown',
    kind: setOver({ isEmpty: () => false }),
  },
  {
    name: 'the state that seems to dominate is taken whole',
    kind: broken('orSet', ({ type }) => ({
      type: {
        ...type,
        absorb(state: SetState, delta: SetState) {
          let dominates = true;
          rightSet.storeType.each(state.store, (replica, counter) => {
            if (!delta.context.has(replica, counter)) dominates = false;
          });
          rightSet.absorb(state, delta);
          if (dominates && !delta.partial) state.store = rightSet.storeType.copy(delta.store);
          else if (dominates && delta.store.size > 0) state.store = new Map(delta.store);
        },
      } as unknown as Subject['type'],
    })),
  },
  {
    name: 'a removal loses its observed dots',
    kind: broken('orSet', ({ change }) => ({
      change(state, replica, random) {
        const delta = change(state, replica, random) as SetState;
        const shown = [...delta.store.values()].some((dots) => dots.length > 0);
        if (shown) return delta;
        rightSet.absorb(state as SetState, delta);
        return { ...delta, context: new CausalContext() };
      },
    })),
  },
  {
    name: 'removing a key keeps its value (reset-remove is lost)',
    kind: broken('orMap of sets', ({ change }) => ({
      change(state, replica, random) {
        const delta = change(state, replica, random) as Causal<Map<string, Map<string, Dots>>>;
        const removes = [...delta.store.values()].every((inner) =>
          [...inner.values()].every((dots) => dots.length === 0),
        );
        return removes ? { ...delta, store: new Map() } : delta;
      },
    })),
  },
  {
    name: 'a new dot is derived from the store instead of the causal context',
    kind: broken('orSet', ({ change }) => ({
      change(state, replica, random) {
        const { store } = state as SetState;
        const delta = change(state, replica, random) as SetState;
        const [element] = [...delta.store].find(([, dots]) => dots.length > 0) ?? [];
        if (element === undefined) return delta;
        let last = 0;
        rightSet.storeType.each(store, (id, counter) => {
          if (id === replica) last = Math.max(last, counter);
        });
        const type = rightSet.storeType;
        const old = new Map([[element, store.get(element) ?? []]]);
        return deltaOf(type, new Map([[element, [replica, last + 1]]]), old);
      },
    })),
  },
  {
    name: 'counts of a replica are added instead of compared',
    kind: broken('gCounter', () => ({
      type: {
        ...gCounter,
        absorb(state: Parameters<typeof gCounter.absorb>[0], delta: typeof state) {
          const before = gCounter.join(gCounter.initial(), state);
          gCounter.absorb(state, delta);
          for (let from = 0; from < delta.length; from += 2) {
            const at = state.findIndex((id, place) => place % 2 === 0 && id === delta[from]);
            const old = before.findIndex((id, place) => place % 2 === 0 && id === delta[from]);
            const had = before[old + 1] ?? 0;
            if (old >= 0 && had > 0) state[at + 1] = had + (delta[from + 1] as number);
          }
        },
      } as unknown as Subject['type'],
    })),
  },
  {
    name: 'the last to arrive wins instead of the last written',
    kind: broken('lwwRegister', () => ({
      type: {
        ...lwwRegister<string>(),
        absorb(state: object, delta: object) {
          Object.assign(state, delta);
        },
      } as unknown as Subject['type'],
    })),
  },
  {
    name: 'a replica restarts under its id without its state',
    kind: set,
    decisions: { saved: () => undefined },
  },
  {
    name: 'received changes are not forwarded',
    kind: set,
    decisions: wrapped((document, replica) => ({
      updateSince: (known, maxBytes) => {
        const others = new Map([...document.version(), [replica, known.get(replica) ?? 0]]);
        return document.updateSince(others, maxBytes);
      },
    })),
  },
  {
    name: 'sent changes are assumed delivered, without anti-entropy',
    kind: textKind,
    decisions: silentOn('exchange'),
  },
  {
    name: 'hashes are compared, but the differing entries are not sent',
    kind: textKind,
    decisions: silentOn('entries'),
  },
  {
    name: 'concurrent characters are ordered by arrival',
    kind: brokenText,
  },
  {
    name: 'a text prunes events that some replica lacks',
    kind: pruningBy(() => new Map()),
  },
  {
    name: 'a text prunes while concurrent edits are in flight',
    kind: pruningBy((reports, here) => {
      const heard = (replica: number, known: VersionVector): number =>
        Math.min(known.get(replica) ?? 0, here.get(replica) ?? 0);
      return new Map(
        [...reports].map(([replica, known]) => {
          return [replica, new Map([...known, [replica, heard(replica, known)]])];
        }),
      );
    }),
  },
  {
    name: 'a document prunes events that some replica lacks',
    kind: pruningBy(
      () => new Map(),
      () => documentKind({ prunes: true }),
    ),
  },
  {
    name: "a replica accepts edits that do not follow their author's previous one",
    kind: textKind,
    judge: takenByOneAlone,
  },
  {
    name: 'undo uses positions instead of character ids',
    kind: textKind,
    judge: (seed) => undoAmongOthers(seed, (text) => new UndoByPosition(text)),
  },
  ...documentBugs,
  ...reducerBugs,
  ...saveBugs,
  ...tableBugs,
  ...[...otBugs, ...journalRoomBugs].map((bug) => ({ ...bug, kind: textKind })),
  {
    name: 'a room acknowledges a change before it is durable',
    kind: textKind,
    judge: lostInRoom,
  },
  {
    name: 'a rejected update advances the version',
    kind: textKind,
    decisions: wrapped((document) => {
      const claimed = new Map<number, number>();
      return {
        version: () => {
          for (const [replica, count] of document.version()) {
            if (count > (claimed.get(replica) ?? 0)) claimed.set(replica, count + 1);
          }
          return claimed;
        },
      };
    }),
  },
];

export interface PlantedOptions {
  readonly firstSeed: number;
  readonly seeds: number;
  readonly signal: AbortSignal;
  progress(text: string): void;
}

export interface Caught {
  readonly name: string;
  readonly caught: boolean;
  readonly seeds: number;
  readonly events: number;
  readonly message?: string | undefined;
}

/** Runs seeds until one catches the bug. */
export async function findPlantedBug(bug: PlantedBug, options: PlantedOptions): Promise<Caught> {
  const { name, kind, decisions } = bug;
  for (let seeds = 1; seeds <= options.seeds; seeds += 1) {
    options.signal.throwIfAborted();
    options.progress(`${name}: seed ${seeds}`);
    try {
      const seed = options.firstSeed + seeds - 1;
      const verdict = await bug.judge?.(seed);
      if (verdict !== undefined) throw new RunFailed(new Error(verdict), 1);
      if (bug.judge === undefined) await runConvergence(kind(), seed, decisions);
    } catch (error) {
      if (!(error instanceof RunFailed)) throw error;
      return { name, caught: true, seeds, events: error.events, message: error.message };
    }
  }
  return { name, caught: false, seeds: options.seeds, events: 0 };
}

export async function run(options: PlantedOptions): Promise<{ bugs: Caught[] }> {
  const bugs: Caught[] = [];
  for (const bug of plantedBugs) bugs.push(await findPlantedBug(bug, options));
  return { bugs };
}
