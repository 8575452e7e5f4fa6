/** Random edits of every kind of field, for histories that need no reference model. */
import { seededRandom } from '@ds/sim';
import type { TextDraft } from '../../src/document.ts';
import type { Doc, Draft } from '../document/schema.ts';

/** Returns an integer from 0 to `count` - 1. */
export type Below = (count: number) => number;

export function belowOf(seed: number, purpose: string): Below {
  const random = seededRandom(seed, purpose);
  return (count) => Math.floor(random() * count);
}

const WORDS = ['a', 'bc', 'é', '語', '😀', 'xyz ', '\n"'];

export function editAtRandom(document: Doc, below: Below): Uint8Array {
  const act = (draft: Draft): void => {
    for (let rest = 1 + below(3); rest > 0; rest -= 1) edit(draft, document, below);
  };
  return document.change(act, { mergeUndo: below(5) === 0 });
}

/** Types key by key, and then takes some of it back. Returns the updates. */
export function typeAtRandom(document: Doc, below: Below, most: number): Uint8Array[] {
  const updates: Uint8Array[] = [];
  let at = below(document.value.note.length + 1);
  for (let rest = below(most); rest > 0; rest -= 1) {
    updates.push(document.change(({ note }) => note.insert(at++, 'ké語'[below(8)] ?? 'e')));
  }
  for (let rest = Math.min(at, below(most / 2)); rest > 0; rest -= 1) {
    updates.push(document.change(({ note }) => note.delete(--at)));
  }
  return updates;
}

function edit(draft: Draft, document: Doc, below: Below): void {
  const word = WORDS[below(WORDS.length)] as string;
  const choice = below(22);
  if (choice === 0) draft.title = word;
  else if (choice === 1) draft.settings.size = below(20) - 5;
  else if (choice === 2) draft.votes.add(below(9) / 10);
  else if (choice === 3) draft.votes.set(below(5));
  else if (choice === 4) draft.place.set(word);
  else if (choice === 5) draft.tags[below(2) ? 'add' : 'delete'](word);
  else if (choice === 6) draft.score = below(100);
  else if (choice < 10) editText(draft.note, word, below);
  else if (choice < 12) editText(draft.essay, word, below);
  else if (choice === 12) {
    const at = below(draft.essay.length + 1);
    const value = [null, 1, { href: word }][below(3)] ?? null;
    draft.essay.mark(at, below(draft.essay.length - at + 1), below(2) ? 'bold' : 'link', value);
  } else if (choice < 15) {
    if (below(4) === 0) draft.cart.delete(word);
    else if (below(2)) draft.cart.getOrInsert(word).quantity.add(1);
    else draft.cart.getOrInsert(word).marks.add(word);
  } else if (choice < 20) editList(draft, document, word, below);
  else editTree(draft, document, word, below);
}

function editText(text: TextDraft, word: string, below: Below): void {
  const at = below(text.length + 1);
  if (below(3) > 0 || at === text.length) text.insert(at, word.repeat(1 + below(3)));
  else text.delete(at, 1 + below(Math.min(6, text.length - at)));
}

function editList(draft: Draft, document: Doc, word: string, below: Below): void {
  const [name, other] = below(3) ? (['todos', 'done'] as const) : (['done', 'todos'] as const);
  const items = draft[name];
  const choice = below(8);
  const at = below(items.length);
  if (items.length === 0 || choice < 2) items.insert(below(items.length + 1), { title: word });
  else if (choice === 2) items.delete(at);
  else if (choice === 3) items.move(at, below(items.length));
  else if (choice === 4)
    draft[other].move(document.value[name][at]!, below(draft[other].length + 1));
  else if (choice === 5) items.at(at).title = word;
  else if (choice === 6) editText(items.at(at).note, word, below);
  else items.at(at).kids.push(word);
}

/** With few nodes, concurrent moves often form cycles. */
function editTree({ outline }: Draft, document: Doc, word: string, below: Below): void {
  const lists = [{ draft: outline, shown: document.value.outline, above: [] as unknown[] }];
  for (const { draft, shown, above } of lists) {
    shown.forEach((node, nth) => {
      lists.push({ draft: draft.at(nth).children, shown: node.children, above: [...above, node] });
    });
  }

  const to = lists[below(lists.length)]!;
  const from = lists[below(lists.length)]!;
  const moved = from.shown[below(from.shown.length + 1)];
  if (moved === undefined) {
    if (lists.length < 7) to.draft.insert(0, { title: word });
  } else if (!to.above.includes(moved)) {
    to.draft.move(moved, below(to.draft.length + (to === from ? 0 : 1)));
  }
}
