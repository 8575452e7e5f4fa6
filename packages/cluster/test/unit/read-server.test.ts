/** A paging client may switch members between any two pages. */
import { ManualClock } from '@ds/clock/memory';
import { openCoordinationMachine } from '@ds/raft/coordination';
import { MemoryStore } from '@ds/storage/memory';
import { expect, it } from 'vitest';
import { decodePage, encodeQuery } from '../../src/member/reads/read-messages.ts';
import { ReadServer } from '../../src/member/reads/read-server.ts';

async function member(self: string): Promise<ReadServer> {
  const machine = await openCoordinationMachine({ store: new MemoryStore() });
  return new ReadServer({ self, machine, clock: new ManualClock(), maxBytes: 2_000 });
}

it('a member continues a cursor only if it served the previous page', async () => {
  const [a, b] = [await member('a'), await member('b')];
  const ask = async (at: ReadServer, page: number, last: string) => {
    const reading = { id: 'x', member: last, page, isWatch: true, prefix: '' };
    return decodePage(await at.answer(encodeQuery({ kind: 'page', ...reading })));
  };
  // The response from b is lost, and the client fails over to a.
  expect(await ask(b, 0, '')).toMatchObject({ state: 'complete', member: 'b' });
  expect(await ask(a, 0, '')).toMatchObject({ state: 'complete', member: 'a' });
  expect(await ask(b, 1, 'a')).toMatchObject({ state: 'lost' });
  a.close();
  b.close();
});
