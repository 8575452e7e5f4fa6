/** A schema with every field type. */
import {
  counter,
  Document,
  type DocumentOptions,
  type DraftOf,
  list,
  map,
  max,
  multiValue,
  richText,
  set,
  text,
  tree,
} from '../../src/document.ts';

type Texts = ReturnType<typeof text>;
type Strings = ReturnType<typeof list<string>>;
type Sum = ReturnType<typeof counter>;
type Both = ReturnType<typeof multiValue<string>>;
type Tags = ReturnType<typeof set>;
type Todo = { title: string; done: boolean; note: Texts; kids: Strings };
type Parts = ReturnType<typeof map<{ names: Strings }>>;
type Card = { title: string; votes: Sum; note: Texts; who: Both; parts: Parts };

export type Schema = {
  title: string;
  settings: { theme: string; size: number };
  score: ReturnType<typeof max>;
  votes: Sum;
  place: Both;
  tags: Tags;
  note: Texts;
  essay: ReturnType<typeof richText<'bold' | 'link'>>;
  todos: ReturnType<typeof list<Todo>>;
  done: ReturnType<typeof list<Todo>>;
  outline: ReturnType<typeof tree<{ title: string }>>;
  cart: ReturnType<typeof map<{ quantity: Sum; marks: Tags }>>;
  columns: ReturnType<typeof list<{ cards: ReturnType<typeof list<Card>> }>>;
};
export type Doc = Document<Schema>;
export type Draft = DraftOf<Schema>;

const todo: Todo = { title: '', done: false, note: text(), kids: list('') };
const parts = map({ names: list('') });
const card: Card = { title: '', votes: counter(), note: text(), who: multiValue(''), parts };

const schema: Schema = {
  title: '',
  settings: { theme: '', size: 0 },
  score: max(),
  votes: counter(),
  place: multiValue(''),
  tags: set(),
  note: text(),
  essay: richText({ bold: 'expand', link: 'none' }),
  todos: list(todo),
  done: list(todo),
  outline: tree({ title: '' }),
  cart: map({ quantity: counter(), marks: set() }),
  columns: list({ cards: list(card) }),
};

export function open(
  replica: number,
  saved?: Uint8Array,
  more: Partial<DocumentOptions<Schema>> = {},
): Doc {
  const options = { replica, schema, ...more };
  return saved === undefined ? new Document(options) : Document.load(saved, options);
}
