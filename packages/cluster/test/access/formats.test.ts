import { ManualClock } from '@ds/clock/memory';
import { MemoryFileSystem } from '@ds/storage/memory';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { AuditLog } from '../../src/member/access/audit-log.ts';
import { covers, parseGrant } from '../../src/member/access/grants.ts';
import { SealedIds } from '../../src/member/access/sealed-ids.ts';
import { decodeTokenRecord, hashOf } from '../../src/member/access/token-table.ts';

const SEEDED = { seed: 1, numRuns: 200 };

it.each([
  'write:store:',
  'write:store:orders:',
  'write:store:orders/eu',
  'write:store:orders:eu/*',
  'create:queue:emails',
  'create:store:orders:eu/',
  'all:store:orders',
  'read:lock:\0',
  'read:lock:\ud800',
])('the grant %j is rejected', (grant) => {
  expect(() => parseGrant(grant)).toThrow(RangeError);
});

it('a grant without a * covers only its own name', async () => {
  const name = fc.string({ minLength: 1 }).filter((text) => !text.endsWith('*'));
  const property = fc.property(name, fc.string(), (own, suffix) => {
    const [exact, wide] = [parseGrant(`read:queue:${own}`), parseGrant(`read:queue:${own}*`)];
    expect(covers(exact, 'read', 'queue', own + suffix)).toBe(suffix === '');
    expect(covers(wide, 'read', 'queue', own + suffix)).toBe(true);
    expect(covers(wide, 'write', 'queue', own) || covers(wide, 'read', 'topic', own)).toBe(false);
  });
  await fc.assert(property, SEEDED);
});

it('a sealed id opens only with its key and in its scope', async () => {
  const [own, other] = [new SealedIds('one'), new SealedIds('two')];
  const property = fc.property(fc.integer({ min: 1, max: 2 ** 49 }), (id) => {
    const sealed = own.seal('lease', id);
    expect(own.unseal('lease', sealed)).toBe(id);
    expect([other.unseal('lease', sealed), own.unseal('session', sealed)]).not.toContain(id);
  });
  await fc.assert(property, SEEDED);
});

it('a record of format 1 and its sealed ids stay readable, and other bytes are rejected', async () => {
  const stored =
    '{"format":1,"name":"app","id":"0000001","hash":"ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad","sealKey":"00","grants":["read:key:k"],"createdAtMs":1}';
  const decode = (text: string) => decodeTokenRecord(new TextEncoder().encode(text));
  expect(decode(stored)).toMatchObject({ hash: hashOf('abc'), grants: ['read:key:k'] });
  expect(new SealedIds('00').seal('lease', 5)).toMatchInlineSnapshot(`542966535425769`);
  expect(() => decode(stored.replace('"format":1', '"format":2'))).toThrow('later release');
  await fc.assert(
    fc.property(
      fc.oneof(fc.json({ depthSize: 'medium' }), fc.string()),
      (text) => void expect(() => decode(text)).toThrow(),
    ),
    SEEDED,
  );
});

it('a flood of refusals is counted, and displaces no change', () => {
  const clock = new ManualClock();
  const files = { fileSystem: new MemoryFileSystem(), directory: 'audit' };
  const log = new AuditLog({ clock, files, onProblem: (problem) => expect.fail(problem) });
  log.changed("drop store 's'");
  for (let count = 0; count < 6_000; count += 1) {
    log.refused(`${count}`.padEnd(5_000), { token: 'app' });
    if (count % 60 === 59) clock.advance(10_000);
  }
  const entries = log.read();
  expect(entries[0]).toMatchObject({ event: 'change', action: "drop store 's'" });
  expect(entries.length).toBeLessThan(4_200);
  expect(entries.at(-50)).toMatchObject({ omitted: 10 });
});
