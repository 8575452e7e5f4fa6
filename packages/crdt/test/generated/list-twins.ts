/**
 * Runs one history twice, on two sets of three replicas, for one kind of list. One set assigns each
 * action's result, through a reducer or to a draft, and the other calls the drafts' methods. An
 * assignment must either be refused before it writes anything, or leave the twins equal.
 *
 * No action swaps two neighbours, because a state cannot show which of them has moved.
 */
import { deepStrictEqual, ok } from 'node:assert';
import {
  Document,
  type DocumentSchema,
  type ListDraft,
  list,
  type Schema,
  text,
  tree,
} from '../../src/document.ts';
import { content } from '../../src/prosemirror.ts';
import { Choices } from './choices.ts';
import { editorSchema } from './editor-commands.ts';
import { isRefused } from './refusals.ts';

type Lists = Readonly<Record<Side, readonly unknown[]>>;
type Drafts = Readonly<Record<Side, ListDraft<object, unknown, unknown>>>;
type Side = 'left' | 'right';

interface Kind {
  readonly schema: Schema;
  /** What says which item a value is, apart from being an object from `value`. */
  readonly identity: 'id' | 'value' | 'index' | 'none';
  create(serial: number): unknown;
  /** Returns the fields of an edit of an object. A bare value is overwritten instead. */
  edit?(serial: number): object;
}

const edit = (serial: number) => ({ title: `t${serial}` });
const card = { id: '', _id: 0, title: '' };
const objects = { create: (serial: number) => ({ id: `c${serial}`, _id: serial }), edit };
const anonymous = { create: edit, edit };
const strings = { create: (serial: number) => `s${serial}` };
const numbers = { create: (serial: number) => serial };
/** One ideograph is one word, so that an assigned text is replaced as a whole. */
const texts = { create: (serial: number) => String.fromCharCode(0x4e00 + serial) };

const KINDS: Readonly<Record<string, Kind>> = {
  'objects with an id': { schema: list(card), identity: 'id', ...objects },
  'objects with another id': { schema: list(card, { id: '_id' }), identity: 'id', ...objects },
  'nodes with an id': { schema: tree(card), identity: 'id', ...objects },
  'strings by value': { schema: list('', { by: 'value' }), identity: 'value', ...strings },
  'numbers by value': { schema: list(0, { by: 'value' }), identity: 'value', ...numbers },
  'strings by index': { schema: list('', { by: 'index' }), identity: 'index', ...strings },
  'texts by index': { schema: list(text(), { by: 'index' }), identity: 'index', ...texts },
  objects: { schema: list(card), identity: 'none', ...anonymous },
  nodes: { schema: tree(card), identity: 'none', ...anonymous },
  strings: { schema: list(''), identity: 'none', ...strings },
  numbers: { schema: list(0), identity: 'none', ...numbers },
  texts: { schema: list(text()), identity: 'none', ...texts },
  blocks: {
    schema: content(editorSchema),
    identity: 'none',
    create: (serial) => ({ type: 'p', text: `b${serial}` }),
    edit: (serial) => ({ attrs: { serial } }),
  },
};

interface Action {
  readonly name: string;
  readonly next: Partial<Lists>;
  /** @param lists the value of the replica that has these drafts */
  onDrafts(drafts: Drafts, lists: Lists): void;
}

function nextAction(choose: Choices, kind: Kind, lists: Lists): Action {
  const [side, other] = choose.of([
    ['left', 'right'],
    ['right', 'left'],
  ] as const);
  const items = lists[side];
  const serial = choose.serial();
  const created = kind.create(serial);
  const action = (name: string, next: unknown[], onDraft: (draft: Drafts[Side]) => void) => ({
    name,
    next: { [side]: next },
    onDrafts: (drafts: Drafts) => onDraft(drafts[side]),
  });

  const gap = choose.upTo(items.length);
  const add = action('add', items.toSpliced(gap, 0, created), (it) => it.insert(gap, created));
  if (items.length === 0) return add;

  const from = choose.upTo(items.length - 1);
  const to = choose.upTo(items.length - 1);
  const rest = items.toSpliced(from, 1);
  const actions: Action[] = [add, add, action('remove', rest, (it) => it.delete(from))];
  if (kind.identity === 'index') {
    const overwrite = action('overwrite', items.with(from, created), (it) => it.set(from, created));
    return choose.of([...actions, overwrite, overwrite]);
  }

  actions.push(
    action('replace', items.with(from, created), (it) => {
      it.insert(from, created);
      it.delete(from + 1);
    }),
  );
  if (Math.abs(to - from) > 1) {
    actions.push(action('reorder', rest.toSpliced(to, 0, items[from]), (it) => it.move(from, to)));
  }
  const fields = kind.edit?.(serial);
  if (fields) {
    const edited = items.with(from, { ...(items[from] as object), ...fields });
    actions.push(action('edit', edited, (it) => it.set(from, fields)));
  }
  // A draft moves only objects to another list, and no block to another field.
  if (fields && kind !== KINDS.blocks) {
    const index = choose.upTo(lists[other].length);
    actions.push({
      name: 'drag',
      next: { [side]: rest, [other]: lists[other].toSpliced(index, 0, items[from]) },
      onDrafts: (drafts, own) => drafts[other].move(own[side][from] as object, index),
    });
  }
  return choose.of(actions);
}

const STEPS = 30;

/** Throws if the twins differ. Returns how often each action was stored, and how many were refused. */
export function runListTwins(seed: number): Record<string, number> {
  const choose = new Choices(seed);
  const kinds = Object.entries(KINDS);
  const [kindName, kind] = kinds[seed % kinds.length]!;
  const schema: DocumentSchema = { lists: { left: kind.schema, right: kind.schema } };
  const openThree = () => [1, 2, 3].map((replica) => new Document({ replica, schema }));
  const [assigning, calling] = [openThree(), openThree()];
  const listsOf = ({ value }: Document<DocumentSchema>) => value.lists as Lists;
  const receive = (to: number, from: number): void => {
    for (const replicas of [assigning, calling]) {
      replicas[to]!.apply(replicas[from]!.updateSince(replicas[to]!.version()));
    }
  };

  const step = (user: number): string => {
    const [document, twin] = [assigning[user]!, calling[user]!];
    if (choose.oneIn(4)) {
      receive(user, (user + 1 + choose.upTo(1)) % 3);
      return 'sync';
    }
    if (choose.oneIn(12)) {
      for (const each of [document, twin]) each.undo();
      return 'undo';
    }

    const { name, next, onDrafts } = nextAction(choose, kind, listsOf(document));
    const perform = (replica: Document<DocumentSchema>): unknown => {
      const lists = listsOf(replica);
      return replica.change((draft) => onDrafts(draft.lists as Drafts, lists));
    };
    const state = { lists: { ...listsOf(document), ...next } };
    const given = choose.oneIn(3) ? structuredClone(state) : state;
    const entrance = choose.of(['reducer', 'draft']);
    const version = document.version();
    const wasRefused = isRefused(() => {
      if (entrance === 'reducer') document.assign(() => given as never);
      else document.change((draft) => Object.assign(draft, given));
    });
    perform(twin);
    if (!wasRefused) return `${entrance} ${name}`;

    deepStrictEqual(document.version(), version, 'a refused assignment has written');
    const mayRefuse =
      kind.identity === 'none' || (kind.identity === 'index' && name !== 'overwrite');
    ok(mayRefuse, `${name} was refused for ${kindName}`);
    perform(document);
    return 'refused';
  };

  const counts: Record<string, number> = {};
  for (let nth = 0; nth < STEPS; nth += 1) {
    const user = choose.upTo(2);
    const name = step(user);
    counts[name] = (counts[name] ?? 0) + 1;
    deepStrictEqual(assigning[user]!.value, calling[user]!.value, `${kindName}, ${nth}: ${name}`);
  }
  receive(0, 1);
  receive(0, 2);
  deepStrictEqual(assigning[0]!.value, calling[0]!.value, `${kindName}: the merged twins differ`);
  return counts;
}
