import { expect, it } from 'vitest';
import { Document, pruning } from '../../src/document.ts';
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
