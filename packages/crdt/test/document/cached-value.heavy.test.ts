/**
 * Replicas use every field type, fail, undo and sync late. Each one's value must equal that of a
 * fresh replica with the same history, which shows that no cached value is stale.
 */
import { seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { type Doc, type Draft, open } from './schema.ts';

const show = ({ value }: Doc): string => JSON.stringify(value);

/** Makes a random edit, which may throw for an index out of range. */
function edit(draft: Draft, { value }: Doc, below: (count: number) => number): void {
  const { columns, outline, essay, cart } = draft;
  const name = `${below(100)}`;
  const from = value.columns[below(value.columns.length)]?.cards ?? [];
  const shown = from[below(from.length)];
  const node = value.outline[below(value.outline.length)];
  const acts = [
    () => columns.insert(below(columns.length + 1), { cards: [{ title: name }] }),
    () => columns.delete(below(2)),
    () => shown && columns.at(below(2)).cards.move(shown, 0),
    () => shown && columns.at(below(2)).cards.at(shown).parts.getOrInsert('a').names.push(name),
    () => columns.at(0).cards.at(0).who.set(name),
    () => columns.at(0).cards.at(0).note.insert(below(2), name),
    () =>
      outline.insert(below(outline.length + 1), { title: name, children: [{ title: 'child' }] }),
    () => node && outline.at(below(2)).children.move(node, 0),
    () => outline.move(below(2), below(2)),
    () => outline.delete(below(3)),
    () => essay.insert(below(essay.length + 1), name),
    () => essay.mark(below(2), 1, 'bold', below(2) === 0),
    () => cart.getOrInsert(name.slice(1)).quantity.add(1),
    () => cart.getOrInsert(name.slice(1)).marks.add('red'),
    () => cart.delete(name.slice(1)),
    () => Object.assign(draft, { score: below(100) }),
  ];
  acts[below(acts.length)]?.();
}

function differenceIn(seed: number): string | undefined {
  const random = seededRandom(seed, 'everything');
  const below = (count: number): number => Math.floor(random() * count);
  const people = [1, 2, 3].map((replica) => open(replica));
  const sent: Uint8Array[] = [];
  for (let step = 0; step < 60; step += 1) {
    const person = people[below(3)] as Doc;
    const before = show(person);
    const isUndone = below(5) === 0 && person.canUndo;
    if (isUndone) {
      sent.push(person.undo());
      if (below(2) === 0) {
        sent.push(person.redo());
        if (show(person) !== before) return `step ${step}: undo and redo changed ${before}`;
      }
    } else if (below(3) > 0) {
      try {
        sent.push(
          person.change((draft) => {
            edit(draft, person, below);
            edit(draft, person, below);
          }),
        );
      } catch (error) {
        if (!(error instanceof RangeError)) throw error;
        if (show(person) !== before) return `step ${step}: a failed change left ${show(person)}`;
      }
    } else for (const update of sent.slice(below(sent.length))) person.apply(update);
    const read = show(open(4, person.save()));
    if (show(person) !== read) return `step ${step}: ${show(person)} instead of ${read}`;
  }
  for (const a of people) for (const b of people) a.apply(b.updateSince(a.version()));
  return new Set(people.map(show)).size > 1 ? `replicas differ: ${people.map(show)}` : undefined;
}

it('the cached value matches the history after edits, undos and failed changes', () => {
  for (let seed = 0; seed < 30; seed += 1) {
    expect(differenceIn(seed), `differenceIn(${seed})`).toBeUndefined();
  }
});
