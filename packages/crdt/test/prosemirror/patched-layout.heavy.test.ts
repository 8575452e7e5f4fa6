/** A layout that was patched edit by edit equals the one that a freshly loaded copy parses. */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { Document, pruning } from '../../src/document.ts';
import { content, exportContent } from '../../src/prosemirror.ts';
import { p, schema, start, User } from './user.ts';

const MARKS = [
  schema.mark('bold'),
  schema.mark('link', { href: '/a' }),
  schema.mark('link', { href: '/b' }),
  schema.mark('comment', { id: 1 }),
  schema.mark('comment', { id: 2 }),
];
const ACTIONS = ['mark', 'mark', 'unmark', 'type', 'erase', 'split', 'undo', 'fetch'] as const;
const OPTIONS = { replica: 9, schema: { body: content(schema) }, pruning };

const step = fc.record({
  isAnn: fc.boolean(),
  action: fc.constantFrom(...ACTIONS),
  mark: fc.constantFrom(...MARKS),
  block: fc.nat(5),
  offsets: fc.tuple(fc.nat(20), fc.nat(20)),
});
type Step = typeof step extends fc.Arbitrary<infer Value> ? Value : never;

function act(user: User, other: User, { action, mark, block, offsets }: Step): void {
  const { doc, tr } = user.state;
  const index = block % doc.childCount;
  const first = doc.resolve(0).posAtIndex(index) + 1;
  const ends = offsets.map((offset) => first + (offset % (doc.child(index).content.size + 1)));
  const from = Math.min(...ends);
  const to = Math.max(...ends);
  const actions = {
    mark: () => user.dispatch(tr.addMark(from, to, mark)),
    unmark: () => user.dispatch(tr.removeMark(from, to)),
    type: () => user.dispatch(tr.insertText('xy', to)),
    erase: () => user.dispatch(tr.delete(from, Math.min(to, from + 2))),
    split: () => user.dispatch(tr.split(from)),
    undo: () => user.undo(),
    fetch: () => user.document.apply(other.document.updateSince(user.document.version())),
  };
  actions[action]();
}

it('after concurrent formatting, editors show what a loaded copy has', async () => {
  const steps = fc.noBias(fc.array(step, { minLength: 40, maxLength: 40 }));
  const property = fc.property(steps, async (all) => {
    // The first block is a leaf of the stored tree, and the second has explicit delimiters.
    const [ann, ben] = await start([p('abcde'), p('fghij')], new User(1), new User(2));
    for (const each of all) {
      const user = each.isAnn ? ann : ben;
      act(user, each.isAnn ? ben : ann, each);

      const loaded = new Document(OPTIONS);
      loaded.apply(user.document.updateSince());
      expect(user.document.value).toEqual(loaded.value);
      expect(user.state.doc.toJSON()).toEqual(exportContent(loaded.value.body, schema));
    }
  });
  await fc.assert(property, { numRuns: 30 });
});
