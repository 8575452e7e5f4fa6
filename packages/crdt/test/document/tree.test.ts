import { describe, expect, it } from 'vitest';
import { Document, tree } from '../../src/document.ts';

const schema = { outline: tree({ title: '' }) };

function open(replica: number): Document<typeof schema> {
  return new Document({ replica, schema });
}

type Nodes = ReturnType<typeof open>['value']['outline'];

function show(nodes: Nodes): string {
  return nodes
    .map(({ title, children }) => (children.length > 0 ? `${title}(${show(children)})` : title))
    .join(' ');
}

describe('a tree', () => {
  it('creates and moves nodes with their subtrees', () => {
    const document = open(1);
    document.change(({ outline }) =>
      outline.push(
        { title: 'a', children: [{ title: 'a1' }, { title: 'a2', children: [{ title: 'deep' }] }] },
        { title: 'b' },
      ),
    );
    expect(show(document.value.outline)).toBe('a(a1 a2(deep)) b');
    const [a, b] = document.value.outline as [Nodes[0], Nodes[0]];
    document.change(({ outline }) => outline.at(b).children.move(a.children[1] as Nodes[0], 0));
    expect(show(document.value.outline)).toBe('a(a1) b(a2(deep))');
    document.undo();
    expect(show(document.value.outline)).toBe('a(a1 a2(deep)) b');
  });

  it('keeps both nodes, without a cycle, when they are moved into each other', () => {
    const [one, other] = [open(1), open(2)];
    other.apply(one.change(({ outline }) => outline.push({ title: 'a' }, { title: 'b' })));
    const updates = [one, other].map((document, index) => {
      const shown = document.value.outline;
      const [into, moved] = [shown[index], shown[1 - index]] as [Nodes[0], Nodes[0]];
      return document.change(({ outline }) => outline.at(into).children.move(moved, 0));
    });
    expect([one, other].map(({ value }) => show(value.outline))).toEqual(['a(b)', 'b(a)']);
    for (const document of [one, other]) for (const update of updates) document.apply(update);
    // The moves have equal height, so the second replica's is later by id.
    expect([one, other].map(({ value }) => show(value.outline))).toEqual(['a(b)', 'a(b)']);
    // The skipped move takes effect once it no longer forms a cycle.
    other.apply(one.undo());
    expect([one, other].map(({ value }) => show(value.outline))).toEqual(['b(a)', 'b(a)']);
    const [b] = one.value.outline as [Nodes[0]];
    const intoItself = (): unknown =>
      one.change(({ outline }) => outline.at(b).children.at(0).children.move(b, 0));
    expect(intoItself).toThrow('cannot be in itself');
  });

  it('leaves a node with a skipped move in place when the other node moves', () => {
    const [one, other] = [open(1), open(2)];
    other.apply(
      one.change(({ outline }) => outline.push({ title: 'a' }, { title: 'b' }, { title: 'c' })),
    );
    const [a, b, c] = one.value.outline as [Nodes[0], Nodes[0], Nodes[0]];
    const inA = one.change(({ outline }) => outline.at(a).children.move(b, 0));
    const [hisA, hisB] = other.value.outline as [Nodes[0], Nodes[0]];
    const inB = other.change(({ outline }) => outline.at(hisB).children.move(hisA, 0));
    one.apply(inB);
    other.apply(inA);
    expect([one, other].map(({ value }) => show(value.outline))).toEqual(['a(b) c', 'a(b) c']);
    // It must not follow b into c and be removed with it.
    other.apply(
      one.change(({ outline }) =>
        outline.at(c).children.move(one.value.outline[0]?.children[0] as Nodes[0], 0),
      ),
    );
    expect([one, other].map(({ value }) => show(value.outline))).toEqual(['a c(b)', 'a c(b)']);
  });

  it('can be read and moved at any depth', () => {
    const document = open(1);
    const depth = 20_000;
    document.change(({ outline }) => {
      let list = outline;
      for (let level = 0; level < depth; level += 1) {
        list.push({ title: 'x' });
        list = list.at(0).children;
      }
    });
    const other = open(2);
    other.apply(document.updateSince());
    let found = 0;
    for (let nodes = other.value.outline; nodes.length > 0; found += 1) {
      nodes = (nodes[0] as Nodes[0]).children;
    }
    expect(found).toBe(depth);
  });
});

it('paths can be read after crossed moves and a deletion', () => {
  const ann = open(1);
  const ben = open(2);
  ben.apply(ann.change(({ outline }) => outline.push({ title: 'A' }, { title: 'B' })));
  const update = ann.change(({ outline }) => outline.at(0).children.move(ann.value.outline[1]!, 0));
  ben.change(({ outline }) => outline.at(1).children.move(ben.value.outline[0]!, 0));
  ben.change(({ outline }) => outline.at(0).children.delete(0));

  const reported: unknown[] = [];
  ben.onChange(({ paths }) => void reported.push(...paths));
  ben.apply(update);
  expect(reported).toEqual([['outline']]);
});
