/**
 * Bytes that outlive a call are a copy, so the caller may reuse its own. The rows pass Buffers, whose
 * `slice` does not copy.
 */
import { expect, it } from 'vitest';
import { createHost } from '../manual-host.ts';
import { DOCUMENTS } from './documents.ts';
import type { Keeper } from './keeper.ts';
import { STORES } from './stores.ts';

async function outcomeOf(keeper: Keeper, isReused: boolean): Promise<unknown> {
  const host = createHost();
  const lent: Buffer[] = [];
  const lend = (content: string | Uint8Array): Buffer => {
    lent.push(Buffer.from(content));
    return lent.at(-1)!;
  };

  try {
    const read = await host.drive(keeper(host, lend));
    expect(lent).not.toEqual([]);
    if (isReused) for (const buffer of lent) buffer.fill(0xee);
    return structuredClone(await host.drive(read()));
  } finally {
    await host.close();
  }
}

it.each(Object.entries({ ...DOCUMENTS, ...STORES }))('%s keeps a copy', async (_, keeper) => {
  const expected = await outcomeOf(keeper, false);
  expect(expected).toBeTruthy();
  expect(await outcomeOf(keeper, true)).toEqual(expected);
});
