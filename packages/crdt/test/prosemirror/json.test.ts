import * as fc from 'fast-check';
import { Mark, type Node } from 'prosemirror-model';
import { expect, it } from 'vitest';
import { Document } from '../../src/document.ts';
import { content, exportContent, importContent } from '../../src/prosemirror.ts';
import { p, schema, User } from './user.ts';

const comments = [1, 2].map((id) => schema.mark('comment', { id }));
const styles = [schema.mark('bold'), schema.mark('link', { href: '/a' }), ...comments];
const marks = fc.subarray(styles).map((some) => Mark.setFrom(some));
const words = fc.string({ unit: fc.constantFrom(...'ab <é\n😀'), minLength: 1, maxLength: 5 });
const bare = fc.oneof(
  { weight: 4, arbitrary: words.map((text) => schema.text(text)) },
  words.map((src) => schema.node('image', { src })),
  words.map((text) => schema.node('note', null, schema.text(text))),
);
const inline = fc.tuple(bare, marks).map(([node, set]) => node.mark(set));
const paragraph = fc
  .tuple(fc.constantFrom('left', 'right', null), fc.array(inline, { maxLength: 4 }))
  .map(([align, parts]) => schema.node('p', { align }, parts));
const several = <T>(each: fc.Arbitrary<T>) => fc.array(each, { minLength: 1, maxLength: 4 });

function block(depth: number): fc.Arbitrary<Node> {
  if (depth === 0) return paragraph;
  const container = fc
    .tuple(fc.constantFrom('quote', 'aside'), several(block(depth - 1)))
    .map(([type, children]) => schema.node(type, null, children));
  return fc.oneof(paragraph, container, fc.constant(schema.node('rule')));
}

const topBlock = fc.tuple(block(3), fc.subarray(comments)).map(([node, set]) => node.mark(set));
const json = fc
  .tuple(fc.constantFrom('en', 'de'), several(topBlock))
  .map(([lang, blocks]) => schema.node('doc', { lang }, blocks).toJSON());
const empty = () => new Document({ replica: 1, schema: { body: content(schema) } });

it('any imported document is exported unchanged, and opens unchanged in an editor', () =>
  fc.assert(
    fc.property(json, async (given) => {
      const document = empty();
      document.change(({ body }) => importContent(body, given));
      expect(exportContent(document.value.body, schema)).toEqual(given);
      const user = new User(2, schema, [], document.save());
      await Promise.resolve();
      expect([user.state.doc.toJSON(), user.document.edits]).toEqual([given, 0]);
    }),
    { numRuns: 50 },
  ));

it('an import replaces the content, and an earlier value still exports as it was', () =>
  fc.assert(
    fc.property(several(json), (all) => {
      const document = empty();
      const values = all.map((given) => {
        document.change(({ body }) => importContent(body, given));
        return document.value.body;
      });
      expect(values.map((body) => exportContent(body, schema))).toEqual(all);
    }),
    { numRuns: 50 },
  ));

it('a draft can edit what was just imported, and a copy of the value exports too', () => {
  const document = empty();
  document.change((draft) => {
    importContent(draft.body, schema.node('doc', null, [p('a'), p('b')]).toJSON());
    draft.body.push({ type: 'p', text: 'c' });
  });
  const exported = exportContent(structuredClone(document.value.body), schema);
  expect(exported).toEqual(schema.node('doc', null, [p('a'), p('b'), p('c')]).toJSON());
});

it('an import of anything but a valid document throws, and changes nothing', () => {
  const document = empty();
  const run = (given: unknown) => () =>
    document.change(({ body }) => importContent(body, given as object));
  expect(run('{}')).toThrow(TypeError);
  expect(run({ type: 'p' })).toThrow("the top node must be 'doc'");
  expect(run({ type: 'doc', content: [{ type: 'video' }] })).toThrow('video');
  expect(run({ type: 'doc', content: [{ type: 'text', text: 'a' }] })).toThrow(RangeError);
  expect(() => importContent(document.value.body as never, {})).toThrow('the draft must be');
  expect(document.edits).toBe(0);
});
