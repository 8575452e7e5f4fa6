/**
 * Random concurrent histories, in which three replicas use every field type and a user reads all
 * there is to read. The library is a parameter, so that a release can run the same history.
 */
import { seededRandom } from '@ds/sim';
import type * as current from '../../src/document.ts';

type Library = typeof current;
type Below = (count: number) => number;

type Text = ReturnType<typeof current.text>;
type Todos = ReturnType<
  typeof current.list<{ title: string; note: Text; votes: ReturnType<typeof current.map<number>> }>
>;
type Line = {
  count: ReturnType<typeof current.counter>;
  sizes: ReturnType<typeof current.list<number>>;
};
type Schema = {
  settings: { title: string; owner: ReturnType<typeof current.multiValue<string>> };
  tags: ReturnType<typeof current.set<string | number | boolean | null>>;
  note: Text;
  essay: ReturnType<typeof current.richText<string>>;
  todos: Todos;
  done: Todos;
  outline: ReturnType<typeof current.tree<{ title: string }>>;
  cart: ReturnType<typeof current.map<Line>>;
};
type Doc = current.Document<Schema>;
type Draft = current.DraftOf<Schema>;
type Level = { draft: Draft['outline']; nodes: Doc['value']['outline'] };
export type Turn = { document: Doc; paths: unknown[]; results: unknown[] };

const KEYS = ['a', 'b', '10', '2', 'constructor', 'é', ''];
const WORDS = ['a', 'bc', 'é', '😀', 'hello world'];

export function schemaOf({
  counter,
  list,
  map,
  multiValue,
  richText,
  set,
  text,
  tree,
}: Library): Schema {
  const todo = { title: '', note: text(), votes: map(0) };
  return {
    settings: { title: '', owner: multiValue('') },
    tags: set(),
    note: text(),
    essay: richText({ bold: 'expand', link: 'none', 'comment:*': 'none' }),
    todos: list(todo),
    done: list(todo),
    outline: tree({ title: '' }),
    cart: map({ count: counter(), sizes: list(0) }),
  };
}

/** Every list of a tree, as its draft and its nodes. */
function levelsOf(draft: Level['draft'], nodes: Level['nodes']): Level[] {
  const below = nodes.flatMap((node) => levelsOf(draft.at(node).children, node.children));
  return [{ draft, nodes }, ...below];
}

/** Makes one edit, mostly of the kind `focus`. It throws for an index that is out of range. */
function edit(draft: Draft, document: Doc, below: Below, focus: number): void {
  const { essay, note, todos, done, cart, tags, settings } = draft;
  const pick = <T>(choices: readonly T[]) => choices[below(choices.length)] as T;
  const key = () => (below(2) ? pick(KEYS) : `key ${below(60)}`);
  const range = ({ length }: { length: number }): [number, number] => {
    const start = below(length);
    return [start, Math.min(1 + below(8), length - start)];
  };
  const level = () => pick(levelsOf(draft.outline, document.value.outline));
  const kinds: (() => unknown)[][] = [
    [
      () => essay.insert(below(essay.length + 1), pick(WORDS)),
      () => essay.delete(...range(essay)),
      () => essay.mark(...range(essay), pick(['bold', 'link']), pick([true, null, { to: 1 }])),
      () => essay.mark(...range(essay), `comment:${below(2)}`),
    ],
    [
      () => todos.insert(below(todos.length + 1), { title: pick(WORDS) }, {}),
      () => todos.delete(below(todos.length)),
      () => todos.move(below(todos.length), below(todos.length)),
      () => todos.at(below(todos.length)).note.insert(0, pick(WORDS)),
      () => todos.at(below(todos.length)).votes.set(key(), below(3)),
      () => done.move(pick(document.value.todos), 0),
      () => Object.assign(draft, { todos: document.value.todos.toReversed() }),
    ],
    [
      () => draft.outline.length < 2 && draft.outline.push({}, { title: pick(WORDS) }),
      () => level().draft.move(pick(level().nodes), 0),
      () => level().draft.move(pick(document.value.outline), 0),
      () => level().draft.delete(0),
    ],
    [
      () => cart.getOrInsert(key()).count.add(cart.size),
      () => cart.getOrInsert(key()).sizes.push(cart.keys().length),
      () => cart.delete(key()),
      () => Array.from({ length: below(8) ? 1 : 60 }, () => cart.set(`key ${below(60)}`, {})),
      () => tags.add(pick([key(), 1, null, true, tags.size])),
      () => tags.delete(pick([key(), 1, null])),
    ],
    [
      () => note.insert(below(note.length + 1), pick(WORDS)),
      () => note.delete(...range(note)),
      () => settings.owner.set(pick(WORDS)),
      () => Object.assign(settings, { title: pick(WORDS) }),
    ],
  ];
  pick(below(4) ? kinds[focus % kinds.length]! : pick(kinds))();
}

/** One commit per key, so that the others receive a run. */
function type(document: Doc, below: Below): void {
  const name = below(2) ? 'note' : 'essay';
  let cursor = below(20);
  let isDeleting = false;
  for (let left = below(10) ? below(12) : 200; left > 0; left -= 1) {
    if (below(6) === 0) isDeleting = below(3) === 0;
    document.change(({ [name]: text }) => {
      cursor = Math.min(cursor, text.length);
      if (!isDeleting) text.insert(cursor++, 'abcé'[below(4)]!);
      else if (cursor > 0) text.delete(--cursor);
    });
  }
}

/** Yields a replica after some of its steps, with the results, errors and paths since its last turn. */
export function* history(library: Library, seed: number): Generator<Turn, undefined> {
  const random = seededRandom(seed, 'everything read');
  const below: Below = (count) => Math.floor(random() * count);
  const schema = schemaOf(library);
  const replicas = [1, 300, 4_000_000_000].map((replica) => {
    const document = new library.Document({ replica, schema });
    const paths: unknown[] = [];
    document.onChange((change) => void paths.push(...change.paths));
    return { document, paths, results: [] as unknown[] };
  });

  const act = (document: Doc) => {
    const choice = below(20);
    if (choice < 10) return document.change((draft) => edit(draft, document, below, seed));
    if (choice < 11) return type(document, below);
    if (choice < 14) return choice < 13 ? document.undo() : document.redo();
    const maxBytes = below(4) ? undefined : 1 + below(200);
    const update = replicas[below(3)]!.document.updateSince(document.version(), maxBytes);
    return [update, ...document.apply(update)];
  };
  for (let step = 0; step < 80; step += 1) {
    const { document, paths, results } = replicas[below(3)]!;
    try {
      results.push(String(act(document)));
    } catch (error) {
      if (!(error instanceof RangeError) && !/takes an index/.test(`${error}`)) throw error;
      results.push(`${error}`);
    }
    // A cached value must also survive several changes between two reads.
    if (below(2)) yield { document, paths: paths.splice(0), results: results.splice(0) };
  }
}

/** The parts of a value with their paths, innermost first. */
export function partsOf(
  value: unknown,
  path: current.Path = [],
): { path: current.Path; value: unknown }[] {
  const fields = typeof value === 'object' ? Object.entries(value ?? {}) : [];
  const entries = Array.isArray(value) ? [...value.entries()] : fields;
  return [...entries.flatMap(([key, part]) => partsOf(part, [...path, key])), { path, value }];
}
