/**
 * The four applications, and how every library is put through them.
 *
 * Each edit is one transaction of a replica that keeps an undo history. A second replica applies its
 * update. Both then read what a view would redraw: the whole content as an immutable value, or for
 * `one shape` only the shape that has moved. An open ends with a read and one edit.
 */
import { execFileSync } from 'node:child_process';
import { writeSync } from 'node:fs';
import { parseArgs } from 'node:util';
import { isSelected } from '../contender.ts';
import { cpuMs } from '../timing.ts';

export type Name =
  'todos' | 'text' | 'rich text' | 'shapes' | 'one shape' | 'shapes at 1100' | 'shapes added';
export type Figures = Record<string, number>;
export type Fields = Readonly<Record<string, string | number | boolean>>;

/** One edit: an index or position, and the number from which its new content is derived. */
export interface Edit {
  readonly at: number;
  readonly value: number;
}

/** One application in one library. */
export interface Application<Document> {
  fill(document: Document, size: number): void;
  edit(document: Document, edit: Edit): Uint8Array;
  /** Reads the content after an edit, and returns the value that the edit has written. */
  read(document: Document, edit: Edit): number | undefined;
}

export interface Library<Document> {
  create(replica: number): Document;
  /** Left out by a library whose documents always keep an undo history. */
  keepUndo?(document: Document, name: Name): void;
  apply(document: Document, update: Uint8Array): void;
  save(document: Document): Uint8Array;
  load(bytes: Uint8Array): Document;
  readonly applications: Readonly<Record<Name, Application<Document>>>;
}

export const SENTENCE = 'Some ordinary words in a sentence. ';

export function todo(index: number): Fields {
  return { title: `Task number ${index}`, done: false, priority: index % 4 };
}

export function shape(index: number): Fields {
  return { x: index, y: index, width: 80, height: 40, color: 'blue', label: `Shape ${index}` };
}

export function times<T>(count: number, make: (index: number) => T): T[] {
  return Array.from({ length: count }, (_, index) => make(index));
}

/** The code of the character at a position of a rich text. */
export function codeAt<Run>(
  runs: readonly Run[],
  textOf: (run: Run) => string,
  at: number,
): number | undefined {
  let rest = at;
  for (const run of runs) {
    const text = textOf(run);
    if (rest < text.length) return text.charCodeAt(rest);
    rest -= text.length;
  }
  return undefined;
}

type View = Record<string, Fields>;

/** The peers have no immutable value. This is the least that a view must do to keep one. */
export class ImmutableViews {
  readonly #views = new WeakMap<object, View>();

  /** Returns a frozen copy of a document's last view, with one entry replaced. */
  replace(
    document: object,
    whole: () => object,
    key: string | number,
    entry: Fields,
  ): Readonly<Record<string, Fields>> {
    let view = this.#views.get(document);
    if (view === undefined) this.#views.set(document, (view = quickToCopy(whole())));
    view[key] = entry;
    return Object.freeze((Array.isArray(view) ? [...view] : { ...view }) as View);
  }
}

/** V8 copies an object at least ten times faster if it was built at once and is not frozen. */
function quickToCopy(content: object): View {
  return (Array.isArray(content) ? content : Object.fromEntries(Object.entries(content))) as View;
}

interface Workload {
  readonly size: number;
  /** The length of the history. Only its last `timed` edits are read and timed. */
  readonly edits: number;
  readonly timed: number;
  next(size: number, serial: number): Edit;
}

/** The user moves to another place after 32 edits. */
const placeOf = (serial: number, places: number): number => ((serial >> 5) * 7_919) % places;
const scrambled = (serial: number): number => (serial * 2_654_435_761) % 1_000_003;

const choose: Workload['next'] = (size, serial) => ({
  at: scrambled(serial) % size,
  value: 4 + (serial % 997),
});
const drag: Workload['next'] = (size, serial) => ({
  at: placeOf(serial, size),
  value: -1 - (scrambled(serial) % 2_000),
});
const add: Workload['next'] = (size, serial) => ({ ...drag(size, serial), at: size + serial });
const type: Workload['next'] = (size, serial) => ({
  at: placeOf(serial, size * SENTENCE.length) + (serial & 31),
  value: SENTENCE.charCodeAt(serial % SENTENCE.length),
});

const WORKLOADS: Readonly<Record<Name, Workload>> = {
  todos: { size: 1_000, edits: 10_000, timed: 5_000, next: choose },
  text: { size: 600, edits: 20_000, timed: 5_000, next: type },
  'rich text': { size: 300, edits: 3_000, timed: 1_000, next: type },
  shapes: { size: 1_000, edits: 5_000, timed: 500, next: drag },
  'one shape': { size: 1_000, edits: 5_000, timed: 5_000, next: drag },
  // V8 copies an object quickly only while it has a fixed set of at most 1,020 keys, as in `shapes`.
  // Each of these two breaks one of those conditions.
  'shapes at 1100': { size: 1_100, edits: 5_000, timed: 500, next: drag },
  'shapes added': { size: 400, edits: 600, timed: 500, next: add },
};

export function medianMs(runs: number, work: () => void): number {
  return times(runs, () => cpuMs(work)).sort((a, b) => a - b)[runs >> 1] as number;
}

/** No further pass of the warm-up begins after this time, because some take a peer many seconds. */
const MAX_WARM_UP_MS = 2_000;
const MAX_WARM_UP_PASSES = 4;

/**
 * Measures each selected application in a new process, so that none has warmed up another. That process
 * runs the same program with `--application`, and ends in this call.
 */
export function measureApplications<Document>(library: Library<Document>): Figures {
  const { application } = parseArgs({ strict: false }).values;
  if (application) {
    writeSync(1, JSON.stringify(measurePasses(library, application as Name)));
    process.exit(0);
  }

  const figures: Figures = {};
  for (const name of Object.keys(WORKLOADS)) {
    const rows = ['local edit, cold', 'remote edit, cold', 'open'].map((row) => `${name}, ${row}`);
    if (!isSelected(...rows)) continue;
    const command = [...process.argv.slice(1), `--application=${name}`];
    Object.assign(
      figures,
      JSON.parse(execFileSync(process.execPath, command, { encoding: 'utf8' })),
    );
  }
  return figures;
}

/** Each pass has a new document. The first gives the cold figures, and the last all others. */
function measurePasses<Document>(library: Library<Document>, name: Name): Figures {
  const { size = 1, history = 1 } = parseArgs({ strict: false }).values;
  const usual = WORKLOADS[name];
  const scaled = {
    ...usual,
    size: usual.size * Number(size),
    edits: usual.edits * Number(history),
    // A peer's read costs the whole content, so fewer are timed in a larger document.
    timed: Math.ceil(usual.timed / Math.sqrt(Number(size) * Number(history))),
  };

  const endMs = performance.now() + MAX_WARM_UP_MS;
  const cold = measure(library, name, scaled);
  for (let passes = 1; passes < MAX_WARM_UP_PASSES && performance.now() < endMs; passes += 1) {
    measure(library, name, scaled);
  }
  const figures = measure(library, name, scaled);
  for (const row of [`${name}, local edit`, `${name}, remote edit`]) {
    figures[`${row}, cold`] = cold[row]!;
  }
  return figures;
}

function measure<Document>(library: Library<Document>, name: Name, workload: Workload): Figures {
  const { fill, edit, read } = library.applications[name];
  const { size, edits, timed, next } = workload;
  const history = times(edits, (serial) => next(size, serial));
  const script = history.splice(-timed);
  const first = script[0] as Edit;

  const local = library.create(3_000_000_001);
  fill(local, size);
  library.keepUndo?.(local, name);
  for (const each of history) edit(local, each);
  const remote = library.load(library.save(local));
  for (const document of [local, remote]) read(document, history.at(-1) ?? first);

  const check = (document: Document, made: Edit): void => {
    if (read(document, made) !== made.value) throw new Error(`${name}: a read lacks its edit`);
  };
  const updates: Uint8Array[] = [];
  const localMs = cpuMs(() => {
    for (const each of script) {
      updates.push(edit(local, each));
      check(local, each);
    }
  });
  const remoteMs = cpuMs(() => {
    for (const [index, each] of script.entries()) {
      library.apply(remote, updates[index] as Uint8Array);
      check(remote, each);
    }
  });

  const saved = library.save(remote);
  const openMs = medianMs(7, () => {
    const opened = library.load(saved);
    read(opened, first);
    edit(opened, first);
  });
  return {
    [`${name}, local edit`]: (1_000 * localMs) / timed,
    [`${name}, remote edit`]: (1_000 * remoteMs) / timed,
    [`${name}, open`]: openMs,
  };
}
