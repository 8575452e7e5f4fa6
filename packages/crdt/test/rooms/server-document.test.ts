import { expect, it } from 'vitest';
import { Document, pruning, text } from '../../src/document.ts';
import { openServerDocument, replicaOf, weightOfAll } from '../../src/rooms/server-document.ts';

it('loads a pruned document whole, and counts its memory', () => {
  const schema = { title: '' };
  const client = new Document({ replica: 1, schema });
  const pruned = new Document({ replica: 2, schema, pruning });
  for (const title of ['old', 'x'.repeat(1_000)])
    pruned.apply(client.change((draft) => void (draft.title = title)));
  expect(pruned.prune(new Map([[2, pruned.version()]]))).toBeGreaterThan(0);
  const loaded = openServerDocument(pruned.save());
  expect(replicaOf(loaded, schema, Math.random).value).toEqual(client.value);
  expect(weightOfAll(loaded)).toBeGreaterThan(1_000);
});

it('counts the same memory whether keystrokes arrive one by one or as a run', () => {
  const client = new Document({ replica: 1, schema: { note: text() } });
  const live = openServerDocument();
  for (const [at, key] of [...'café au lait '.repeat(40)].entries()) {
    live.apply(client.change(({ note }) => note.insert(at, key)));
  }
  for (let at = 400; at > 300; at -= 1) live.apply(client.change(({ note }) => note.delete(at, 1)));

  expect(weightOfAll(openServerDocument(client.save()))).toBe(weightOfAll(live));
});
