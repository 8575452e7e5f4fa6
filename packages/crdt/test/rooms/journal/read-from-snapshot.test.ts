import { expect, it } from 'vitest';
import { readFromSnapshot } from '../../../src/rooms/journal/read-from-snapshot.ts';
import { Fixture, STREAM } from './fixture.ts';

function streamOf(...types: string[]): Fixture {
  const site = new Fixture();
  for (const type of types) site.put(type);
  return site;
}

async function versionsRead({ journal }: Fixture): Promise<number[]> {
  const versions: number[] = [];
  for await (const page of readFromSnapshot(journal, STREAM))
    versions.push(...page.map(({ version }) => version));
  return versions;
}

it.each(['snapshot', 'deleted'])(
  "reads in order from the record before the last '%s'",
  async (type) => {
    const site = streamOf('snapshot', 'update', type, 'update');
    expect(await versionsRead(site)).toEqual([2, 3, 4]);
    await site.journal.retain(STREAM, { fromVersion: 3 });
    expect(await versionsRead(site)).toEqual([3, 4]);
  },
);

it('reads from the start if a later record is missing', async () => {
  const site = streamOf('snapshot', 'update', 'snapshot', 'update', 'update');
  site.journal.records.splice(3, 1);
  expect(await versionsRead(site)).toEqual([1, 2, 3, 5]);
});

it('leaves a corrupt record to its caller', async () => {
  const site = streamOf('snapshot');
  site.append(STREAM, 'update', 'no bytes');
  expect(await versionsRead(site)).toEqual([1, 2]);
});
