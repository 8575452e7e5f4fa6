import { readFileSync } from 'node:fs';
import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import { checkHostRecord, checkStoreRecord, infoOf } from '../../src/stores/catalog-records.ts';
import { decodeCatalog, encodeCatalog } from '../../src/stores/control-plane/catalog-file.ts';
import { checkDefinition, checkRequest } from '../../src/stores/definition.ts';

const GOLDEN = new Uint8Array(readFileSync(new URL('../golden/format-1.catalog', import.meta.url)));
const recordOf = (key: string): Record<string, unknown> =>
  JSON.parse(new Map(decodeCatalog(GOLDEN, 'golden').entries).get(key)!).record;

it('a catalog of format 1 is read, and written unchanged', () => {
  expect(encodeCatalog(decodeCatalog(GOLDEN, 'golden'))).toEqual(GOLDEN);
  expect(checkHostRecord(recordOf('host/a'))).toMatchObject({ zone: 'west', state: 'active' });
  expect(infoOf(checkStoreRecord(recordOf('store/carts')))).toMatchObject({
    definition: { topology: 'leaderless', shards: 2 },
    state: 'ready',
    shards: [{ members: ['a'] }, { members: ['a'] }],
  });
});

it('a damaged or truncated catalog is reported as corrupt', () => {
  const random = seededRandom(1, 'catalog');
  for (let round = 0; round < 200; round += 1) {
    const at = round < 16 ? round : drawInteger(random, 0, GOLDEN.length - 1);
    const flipped = GOLDEN.with(at, GOLDEN[at]! ^ (1 << drawInteger(random, 0, 7)));
    for (const bytes of [flipped, GOLDEN.subarray(0, at)]) {
      expect(() => decodeCatalog(bytes, 'path')).toThrow(
        expect.objectContaining({ code: 'STORAGE_CORRUPT' }),
      );
    }
  }
});

it('a record with a field of the wrong type is rejected', () => {
  const random = seededRandom(1, 'records');
  for (let round = 0; round < 200; round += 1) {
    const record = recordOf('store/carts');
    const target = drawOne(random, [record, ...(record.shards as Record<string, unknown>[])]);
    const field = drawOne(random, Object.keys(target));
    target[field] = drawOne(random, [null, -1, [-1], { a: 1 }]);
    expect(() => checkStoreRecord(record), field).toThrow();
  }
});

it.each([
  [{ topology: 'paxos' }, 'topology must be'],
  [{ topology: 'raft', shard: 2 }, "no option 'shard'"],
  [{ topology: 'raft', shards: 65 }, 'from 1 to 64'],
  [{ topology: 'raft', replicas: 'all' }, "is for 'multi-leader'"],
  [{ topology: 'raft', conflicts: 'last-wins' }, 'conflicts is for'],
  [{ topology: 'chain', mode: 'synchronous' }, 'mode is for'],
  [{ topology: 'single', replicas: 3 }, 'has one replica'],
  [{ topology: 'leaderless', conflicts: { merge: () => {} } }, 'a name from the merges'],
  [{ topology: 'raft', splitAt: ['n', 'g'] }, 'must ascend'],
  [{ topology: 'raft', splitAt: ['a/1', 'a/2'], partitionDelimiter: '/' }, 'another partition'],
  [{ topology: 'raft', splitAt: ['n'], shards: 3 }, 'one more than'],
])('the definition %j is rejected', (definition, message) => {
  expect(() => checkDefinition(definition)).toThrow(message);
});

it('a name cannot leave the directory of the stores', () => {
  for (const name of ['', '..', '../x', 'a/b', '.a', 'a\n']) {
    expect(() => checkRequest(name, undefined, {})).toThrow('store: the name must be');
  }
});
