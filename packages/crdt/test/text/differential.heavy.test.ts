/**
 * Compares `Text` with the reference model: random edits on random branches, merged in random
 * order.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { anchorAt, positionOf, Text, Undo } from '../../src/index.ts';
import { NaiveText } from '../naive/naive-text.ts';

const step = fc.record({
  who: fc.nat(3),
  action: fc.constantFrom(
    'insert',
    'insert',
    'type',
    'delete',
    'backspace',
    'merge',
    'merge',
    'undo',
    'undo',
    'redo',
    'reload',
  ),
  at: fc.nat(1_000_000),
  size: fc.integer({ min: 1, max: 6 }),
  from: fc.nat(3),
});

interface Author {
  text: Text;
  undo: Undo;
  /** The event ids of each group that can be undone or redone. */
  done: string[][];
  undone: string[][];
  /** Whether the next edit continues the last group. */
  isOpen: boolean;
  readonly naive: NaiveText;
  readonly known: Set<string>;
  cursor: number;
}

type Logged = Parameters<NaiveText['apply']>[0];

class Group {
  readonly log: Logged[] = [];
  readonly authors: Author[];

  constructor(replicas: readonly number[]) {
    this.authors = replicas.map((replica) => {
      const text = new Text({ replica });
      return {
        text,
        undo: new Undo(text),
        done: [],
        undone: [],
        isOpen: false,
        naive: new NaiveText(),
        known: new Set<string>(),
        cursor: 0,
      };
    });
  }

  record(
    author: Author,
    position: number,
    character: string | undefined,
    reverts?: readonly string[],
  ): string {
    const { replica } = author.text;
    const sequence = [...author.known].filter((id) => id.startsWith(`${replica}:`)).length;
    const id = `${replica}:${sequence}`;
    const known = new Set(author.known);
    const event = {
      id,
      replica,
      sequence,
      known,
      position,
      character,
      ...(reverts && { reverts }),
    };
    this.log.push(event);
    author.naive.apply(event);
    author.known.add(id);
    return id;
  }

  merge(author: Author, other: Author, split: number): void {
    const update = other.text.updateSince(author.text.version());
    author.text.apply(update);
    // Applying the update again must change nothing.
    if (split % 3 === 0) author.text.apply(update);
    for (const event of this.log) {
      if (!other.known.has(event.id)) continue;
      author.naive.apply(event);
      author.known.add(event.id);
    }
    author.cursor = Math.min(author.cursor, author.text.length);
  }
}

function perform(group: Group, { who, action, at, size, from }: StepOf): void {
  const author = group.authors[who] as Author;
  const { text } = author;
  const position = at % (text.length + 1);
  if (action === 'merge') group.merge(author, group.authors[from] as Author, at);
  else if (action === 'undo' || action === 'redo') {
    const [source, target] =
      action === 'undo' ? [author.done, author.undone] : [author.undone, author.done];
    const reverted = source.pop();
    expect(author.undo[action]()).toHaveLength(reverted === undefined ? 0 : 1);
    // Even an undo without effect closes the group.
    author.isOpen = false;
    if (reverted === undefined) return;
    target.push(reverted);
    group.record(author, 0, undefined, reverted);
    author.cursor = Math.min(author.cursor, text.length);
  } else if (action === 'reload') {
    author.text = Text.load(text.save(), { replica: text.replica });
    author.undo = new Undo(author.text);
    author.done = [];
    author.undone = [];
    author.isOpen = false;
  } else if (action === 'insert' || action === 'type') {
    const place = action === 'type' ? author.cursor : position;
    const word = 'abcdef'.slice(0, size);
    author.undo.insert(place, word);
    remember(
      author,
      [...word].map((letter, offset) => group.record(author, place + offset, letter)),
      at,
    );
    author.cursor = place + size;
  } else if (text.length > 0) {
    const place = action === 'backspace' ? Math.max(0, author.cursor - 1) : position % text.length;
    const count = action === 'backspace' ? 1 : Math.min(size, text.length - place);
    if (place >= text.length) return;
    author.undo.delete(place, count);
    remember(
      author,
      Array.from({ length: count }, () => group.record(author, place, undefined)),
      at,
    );
    author.cursor = place;
  }
}

/** Records events in a new undo group, or in the open one. */
function remember(author: Author, ids: string[], at: number): void {
  const last = author.isOpen ? author.done.at(-1) : undefined;
  if (last === undefined) author.done.push(ids);
  else last.push(...ids);
  author.undone = [];
  author.isOpen = at % 2 === 0;
  if (!author.isOpen) author.undo.closeGroup();
}

type StepOf = typeof step extends fc.Arbitrary<infer Step> ? Step : never;

describe('a text and its reference model', () => {
  it('agree after every edit and merge, for any replica ids', async () => {
    const replicas = fc.shuffledSubarray([0, 1, 77, 2 ** 32 - 1], { minLength: 4 });
    await fc.assert(
      fc.property(replicas, fc.array(step, { maxLength: 60 }), (names, steps) => {
        const group = new Group(names);
        for (const one of steps) {
          perform(group, one);
          const author = group.authors[one.who] as Author;
          expect(author.text.toString()).toBe(author.naive.toString());
        }
        const everybody = group.authors;
        for (const author of everybody)
          for (const other of everybody) group.merge(author, other, 0);
        expect(new Set(everybody.map(({ text }) => text.toString())).size).toBe(1);
        expect(everybody[0]?.naive.toString()).toBe(everybody[0]?.text.toString());
      }),
      { numRuns: 300 },
    );
  });

  it('reported changes turn the old text into the new one', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 50 }), (steps) => {
        const group = new Group([3, 1, 2, 4]);
        const mirrors = group.authors.map(() => '');
        group.authors.forEach(({ text }, index) => {
          text.onChange(({ position, deleted, inserted }) => {
            const old = mirrors[index] as string;
            mirrors[index] = old.slice(0, position) + inserted + old.slice(position + deleted);
          });
        });
        for (const one of steps) if (one.action !== 'reload') perform(group, one);
        expect(mirrors).toEqual(group.authors.map(({ text }) => text.toString()));
      }),
      { numRuns: 200 },
    );
  });

  it('an anchor stays with its character at every replica', async () => {
    await fc.assert(
      fc.property(fc.array(step, { maxLength: 40 }), fc.nat(1000), (steps, at) => {
        const group = new Group([3, 1, 2, 4]);
        const [first, second] = group.authors as [Author, Author];
        first.text.insert(0, '<');
        const marked = first.text.insert(1, '#');
        first.text.insert(2, '>');
        second.text.apply(first.text.updateSince());
        const anchors = [
          anchorAt(first.text, 1, 'right'),
          anchorAt(first.text, 2, 'left'),
        ] as const;
        for (const { who, action, at: place, from } of steps) {
          const text = (group.authors[who] as Author).text;
          const other = (group.authors[from] as Author).text;
          if (action === 'merge') text.apply(other.updateSince(text.version()));
          else text.insert(place % (text.length + 1), `${at % 10}`);
        }
        expect(marked.length).toBeGreaterThan(0);
        for (const { text } of group.authors) {
          const place = text.toString().indexOf('#');
          const found = anchors.map((anchor) => positionOf(text, anchor));
          expect(found).toEqual(place < 0 ? [undefined, undefined] : [place, place + 1]);
        }
      }),
      { numRuns: 200 },
    );
  });
});
