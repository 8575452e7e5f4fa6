/** An earlier value that is assigned again, and a map entry that reducers give another key. */
import { describe, expect, it } from 'vitest';
import { counter, Document, list, map, text, tree } from '../../src/document.ts';

describe('an array that value once returned', () => {
  const schema = {
    lines: list({ quantity: 0, note: text(), parts: list({ size: 0 }) }),
    outline: tree({ title: '' }),
  };

  function openEdited() {
    const document = new Document({ replica: 1, schema });
    document.change(({ lines, outline }) => {
      lines.push({ quantity: 1, note: 'a', parts: [{ size: 1 }] }, { quantity: 2 });
      outline.push({ title: 'a', children: [{ title: 'b' }] });
    });
    const before = document.value;
    document.change(({ lines, outline }) => {
      lines.at(0).quantity = 900;
      lines.at(0).note.insert(1, '!');
      lines.at(0).parts.at(0).size = 900;
      lines.move(0, 1);
      outline.at(0).children.at(0).title = 'changed';
    });
    return { document, before };
  }

  it('restores its items as they were, at every depth', () => {
    const { document, before } = openEdited();
    document.change((draft) => Object.assign(draft, before));
    expect(document.value).toEqual(before);
    expect(document.keyOf(document.value.lines[0]!)).toBe(document.keyOf(before.lines[0]!));
  });

  it('only orders the items once it is copied, even if the copy is frozen', () => {
    const { document, before } = openEdited();
    const edited = document.value.lines;
    document.change((draft) => Object.assign(draft, { lines: Object.freeze([...before.lines]) }));
    expect(document.value.lines).toEqual(edited.toReversed());
  });
});

describe('two reducers that work on deep copies', () => {
  const schema = { tags: map({ uses: counter(), days: map(counter()) }), counts: map(counter()) };
  type State = Document<typeof schema>['value'];

  function both(first: Partial<State>, reducer: (state: State) => Partial<State>): State {
    const [ann, ben] = [1, 2].map((replica) => new Document({ replica, schema }));
    ben!.apply(ann!.assign(() => first));
    ann!.assign((state) => reducer(structuredClone(state)));
    ann!.apply(ben!.assign((state) => reducer(structuredClone(state))));
    return ann!.value;
  }

  it('do not double the counters of an entry that they rename', () => {
    const js = { uses: 7, days: { monday: 3 } };
    const { tags, counts } = both({ tags: { js }, counts: { js: 7 } }, (state) => ({
      tags: { javascript: state.tags.js! },
      counts: { javascript: state.counts.js! },
    }));
    expect([tags, counts]).toEqual([{ javascript: js }, { javascript: 7 }]);
  });

  it.each([
    ['by one, beside an equal entry that they drop', 1, 1],
    ['by more, beside another entry that they drop', 7, 5],
  ])('add up their first increments %s', (_, old, added) => {
    const { counts } = both({ counts: { monday: old } }, () => ({ counts: { sunday: added } }));
    expect(counts).toEqual({ sunday: 2 * added });
  });
});
