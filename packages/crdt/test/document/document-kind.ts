/** The simulated document workload: todos that are edited, moved, deleted and undone. */
import { counter, Document, list, map, pruning, text } from '../../src/document.ts';
import type { VersionVector } from '../../src/sync.ts';
import type { DocumentKind } from '../simulation/scenario.ts';

const todo = { name: 0, title: '', note: text() };
const schema = { title: '', todos: list(todo), done: list(todo), cart: map({ count: counter() }) };

type Doc = Document<typeof schema>;

export interface Habits {
  /** Periodically prunes stable history, except each replica's last few undo steps. */
  readonly prunes?: boolean;
  /** Moves an item by removing it and inserting a copy. */
  readonly movesByCopy?: boolean;
  /** Wraps every operation of a replica, to inject a planted bug. */
  readonly run?: <Result>(act: () => Result) => Result;
}

export function documentKind({
  prunes = false,
  movesByCopy = false,
  run = (act) => act(),
}: Habits = {}): DocumentKind {
  const habits = prunes ? { pruning, maxUndoSteps: 3 } : {};
  let all = new Document({ replica: 0, schema });
  let names = 0;
  const print = (document: Doc): string =>
    `${JSON.stringify(document.value)} ${[...document.version()].sort()}`;
  const edit = (document: Doc, random: () => number): Uint8Array => {
    const below = (count: number): number => Math.floor(random() * count);
    const choice = random();
    if (choice < 0.2) return choice < 0.12 ? document.undo() : document.redo();
    return document.change((draft) => {
      const isSame = random() < 0.8;
      const from = draft.todos;
      const to = isSame ? from : draft.done;
      const at = below(from.length);
      if (choice < 0.45 || from.length === 0) {
        names += 1;
        from.insert(below(from.length + 1), { name: names, title: `${names}` });
      } else if (choice < 0.65) {
        const { name, title } = from.at(at);
        const index = below(isSame ? to.length : to.length + 1);
        if (movesByCopy) {
          from.delete(at);
          to.insert(Math.min(index, to.length), { name, title });
        } else if (isSame) from.move(at, index);
        else {
          const shown = document.value.todos[at];
          if (shown !== undefined) to.move(shown, index);
        }
      } else if (choice < 0.75) from.at(at).note.insert(0, 'note');
      else if (choice < 0.8) from.delete(at);
      else if (choice < 0.9) draft.cart.getOrInsert('ab'[below(2)] as string).count.add(1);
      else draft.title = `${below(100)}`;
    });
  };
  return {
    name: prunes ? 'document that prunes' : 'document',
    open(replica, saved) {
      if (replica === 1 && saved === undefined) {
        all = new Document({ replica: 0, schema });
        names = 0;
      }
      const document = run(() =>
        saved === undefined
          ? new Document({ replica, schema, ...habits })
          : Document.load(saved, { replica, schema, ...habits }),
      );
      return {
        replica,
        get edits() {
          return document.edits;
        },
        version: (after) => document.version(after),
        updateSince: (known, maxBytes, after) => document.updateSince(known, maxBytes, after),
        apply: (update) => run(() => document.apply(update)),
        save: () => document.save(),
        fingerprint: () => print(document),
        ...(prunes && {
          prune: (reports: ReadonlyMap<number, VersionVector>) => document.prune(reports),
        }),
        change: (random) => void all.apply(run(() => edit(document, random))),
      };
    },
    judge([document]) {
      if (document?.fingerprint() !== print(all)) {
        throw new Error(`the replicas diverge from the reference: ${print(all)}`);
      }
      const { todos, done } = all.value;
      const shown = [...todos, ...done].map(({ name }) => name);
      if (new Set(shown).size < shown.length) throw new Error(`an item is duplicated: ${shown}`);
    },
  };
}
