/** The shared todo-list workload. */
import type { Measurements } from '../contender.ts';
import { memoryHeld } from '../crdt/sessions.ts';
import { cpuMs } from '../timing.ts';

export interface Todo {
  readonly title: string;
  readonly done: boolean;
  readonly priority: number;
}

/** A library's document with a list of todos. */
export interface Library<Document> {
  open(agent: number): Document;
  /** Adds todos in one transaction. */
  add(document: Document, todos: readonly Todo[]): void;
  tick(document: Document, index: number): void;
  rename(document: Document, index: number, title: string): void;
  /** Left out by libraries whose lists cannot move an item. */
  move?(document: Document, from: number, to: number): void;
  /** Encodes the changes that `from` has and `to` lacks. */
  update(from: Document, to: Document): Uint8Array;
  apply(document: Document, update: Uint8Array): void;
  save(document: Document): Uint8Array;
  load(bytes: Uint8Array): Document;
  read(document: Document): readonly Todo[];
  /** The library's state is in WebAssembly memory, which is not measured. */
  readonly inWasm?: boolean;
}

const COUNT = 10_000;
const CHANGES = 1_000;

const todos: readonly Todo[] = Array.from({ length: COUNT }, (_, index) => ({
  title: `Buy thing number ${index}`,
  done: false,
  priority: index % 5,
}));

/** Seeded integers below `COUNT`, the same for every library. */
function draw(seed: number): () => number {
  let state = seed;
  return () => {
    state = (state * 48_271) % 2_147_483_647;
    return state % COUNT;
  };
}

/**
 * The median of the CPU milliseconds that `run` takes, tried for `durationMs` and at least three
 * times, each with a new subject.
 */
function typical<Subject>(
  durationMs: number,
  prepare: () => Subject,
  run: (subject: Subject) => void,
): number {
  const spent: number[] = [];
  const end = performance.now() + durationMs;
  while (spent.length < 3 || performance.now() < end) {
    const subject = prepare();
    spent.push(cpuMs(() => run(subject)));
  }
  return spent.sort((a, b) => a - b)[spent.length >> 1] as number;
}

export function todoMeasurements<Document>(library: Library<Document>): Measurements {
  const { open, add, tick, rename, move, update, apply, save, load, read } = library;
  const fill = (agent: number): Document => {
    const document = open(agent);
    add(document, todos);
    return document;
  };
  const copies = (): readonly [Document, Document] => {
    const [one, other] = [fill(1), open(2)];
    apply(other, update(one, other));
    return [one, other];
  };
  const edit = ([one, other]: readonly [Document, Document]): void => {
    const at = draw(7);
    for (let left = CHANGES; left > 0; left -= 1) {
      tick(one, at());
      rename(other, at(), `Renamed ${left}`);
    }
  };
  let sent = 0;
  let saved: Uint8Array = new Uint8Array(0);
  /** The cost of exchanging the concurrent changes of two replicas. */
  const merging = (durationMs: number, change: (both: readonly [Document, Document]) => void) => {
    let last = copies();
    const prepare = (): readonly [Document, Document] => {
      last = copies();
      change(last);
      return last;
    };
    const spent = typical(durationMs, prepare, ([one, other]) => {
      const updates = [update(one, other), update(other, one)] as const;
      sent = updates[0].length + updates[1].length;
      apply(other, updates[0]);
      apply(one, updates[1]);
    });
    const [here, there] = last.map((document) => JSON.stringify(read(document)));
    if (here !== there || read(last[0]).length !== COUNT) throw new Error('the replicas differ');
    saved = save(last[0]);
    return spent;
  };
  /** The cost of a thousand changes in one document. */
  const changing = (durationMs: number, change: (document: Document, at: () => number) => void) => {
    const [document] = copies();
    const at = draw(3);
    return typical(
      durationMs,
      () => document,
      () => {
        for (let left = CHANGES; left > 0; left -= 1) change(document, at);
      },
    );
  };
  const measurements: Record<string, (durationMs: number) => Promise<number>> = {
    '10,000 todos in one transaction': async (durationMs) =>
      typical(
        durationMs,
        () => 1,
        (agent) => void fill(agent),
      ),
    '1,000 edited one by one': async (durationMs) =>
      changing(durationMs, (document, at) => tick(document, at())),
    '1,000 edits of each merged': async (durationMs) => merging(durationMs, edit),
    'bytes sent for them': async () => sent,
    saved: async () => saved.length,
    'loaded and read': async (durationMs) =>
      typical(
        durationMs,
        () => saved,
        (bytes) => void read(load(bytes)),
      ),
  };
  if (!library.inWasm) {
    measurements['memory held'] = async () => {
      const before = memoryHeld();
      const document = load(saved);
      const count = read(document).length;
      const held = memoryHeld() - before;
      if (count !== COUNT || read(document).length !== COUNT) throw new Error('todos are missing');
      return held / 1e6;
    };
  }
  if (move) {
    measurements['1,000 moved one by one'] = async (durationMs) =>
      changing(durationMs, (document, at) => move(document, at(), at()));
    measurements['1,000 moves of each merged'] = async (durationMs) =>
      merging(durationMs, ([one, other]) => {
        const at = draw(9);
        for (let left = CHANGES; left > 0; left -= 1) {
          move(one, at(), at());
          move(other, at(), at());
        }
      });
  }
  return measurements;
}
