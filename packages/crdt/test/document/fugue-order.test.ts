import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { Elements } from '../../src/document/state/fugue-order.ts';
import { EventGraph } from '../../src/text/event-graph.ts';

interface Element {
  readonly replica: number;
  readonly sequence: number;
  /** An earlier element, or -1 for the head. */
  readonly parent: number;
  readonly isBefore: boolean;
}

/** Generates a random tree, including shapes that no honest replica produces. */
function drawTree(random: () => number, count: number): Element[] {
  const made = [0, 0, 0];
  return Array.from({ length: count }, (_, index) => {
    const replica = Math.floor(random() * made.length);
    const sequence = made[replica] as number;
    made[replica] = sequence + 1;
    // Often attach to the newest element, to produce runs.
    const parent = random() < 0.4 ? index - 1 : Math.floor(random() * (index + 1)) - 1;
    return { replica, sequence, parent, isBefore: parent >= 0 && random() < 0.5 };
  });
}

/** The reference order: an in-order traversal of the tree. */
function inOrder(elements: readonly Element[], parent = -1, isBefore = false): number[] {
  return elements
    .map((_, index) => index)
    .filter((index) => {
      const element = elements[index] as Element;
      return element.parent === parent && element.isBefore === isBefore;
    })
    .sort((a, b) => {
      const [left, right] = [elements[a] as Element, elements[b] as Element];
      return left.replica - right.replica || left.sequence - right.sequence;
    })
    .flatMap((index) => [
      ...inOrder(elements, index, true),
      index,
      ...inOrder(elements, index, false),
    ]);
}

/** Returns the order on a replica that receives the elements in a random causal order. */
function heard(elements: readonly Element[], random: () => number): number[] {
  const graph = new EventGraph();
  const order = new Elements(graph);
  order.begin();
  const head = order.begin();
  order.begin();
  const events = new Map([[-1, head]]);
  const waiting = new Set(elements.keys());
  while (waiting.size > 0) {
    const ready = [...waiting].filter((index) => {
      const { replica, sequence, parent } = elements[index] as Element;
      return events.has(parent) && graph.count(replica) === sequence;
    });
    const next = ready[Math.floor(random() * ready.length)] as number;
    const { replica, parent, isBefore } = elements[next] as Element;
    const event = graph.append(replica, 1, graph.heads);
    order.insert(event, 1, events.get(parent) as number, isBefore);
    events.set(next, event);
    waiting.delete(next);
  }
  const indexes = new Map([...events].map(([index, event]) => [event, index]));
  const shown: number[] = [];
  order.each(head, (element, count) => {
    for (let event = element; event < element + count; event += 1) {
      shown.push(indexes.get(event) as number);
    }
  });
  return shown;
}

it('elements are in tree order, regardless of arrival order', () => {
  for (let seed = 0; seed < 400; seed += 1) {
    const random = seededRandom(seed, 'elements');
    const elements = drawTree(random, 2 + Math.floor(random() * 25));
    const expected = inOrder(elements);
    for (let copy = 0; copy < 3; copy += 1) {
      expect(heard(elements, random), `seed ${seed}`).toEqual(expected);
    }
  }
});
