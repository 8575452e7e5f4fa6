/** Memory and start-up depend on the work in hand, and not on a backlog or on who has left. */
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sleep } from '@ds/clock';
import { openJournal } from '@ds/journal';
import { expect, it, onTestFinished } from 'vitest';
import { ROOT } from '../../api/releases.ts';
import { createHost, Machine, type ManualHost } from '../manual-host.ts';
import { countEntries, countReadBytes } from './counts.ts';
import { BACKLOGS, type Entrance, VISITORS, WITHOUT_A_ROW } from './entrances.ts';

const ID_LENGTH = 100;
const BURST = 20;
const ITEMS = 100;
const DEPARTURES = 40;
/** Longer than the leases and lingering of all rows. */
const IDLE_MS = 150_000;

let lastId = 0;

async function addMany(host: ManualHost, add: (id: string) => unknown, count: number) {
  const addOne = () => add(String(++lastId).padStart(ID_LENGTH, 'x'));
  for (let added = 0; added < count; added += BURST) {
    await host.drive(Promise.all(Array.from({ length: BURST }, addOne)));
  }
}

/** Adds items in one process, and returns the bytes that the next one reads until it is idle. */
async function startUpBytes({ open }: Entrance, machine: Machine, count: number): Promise<number> {
  const filling = createHost(machine);
  await addMany(filling, await filling.drive(open(filling)), count);
  await filling.drive(sleep(filling.clock, 500));
  await filling.close();

  const readBytes = countReadBytes(machine.stores.values());
  const host = createHost(machine);
  await host.drive(open(host));
  await host.drive(sleep(host.clock, 500));
  await host.close();
  return readBytes();
}

async function startUpBytesPerItem(entrance: Entrance): Promise<number> {
  const machine = new Machine();
  const before = await startUpBytes(entrance, machine, entrance.readAhead ?? ITEMS);
  return ((await startUpBytes(entrance, machine, ITEMS)) - before) / ITEMS;
}

it.each(Object.entries(BACKLOGS))('a start does not read the backlog: %s', async (_, entrance) => {
  expect(await startUpBytesPerItem(entrance)).toBeLessThan(ID_LENGTH / 4);
});

it('a start that reads its backlog is noticed', async () => {
  const open: Entrance['open'] = async ({ own, store, clock }) => {
    const journal = own(await openJournal({ store: await store(), clock }));
    await Array.fromAsync(journal.read());
    return (data) => journal.append([{ stream: 'log', records: [{ type: 'ran', data }] }]);
  };
  expect(await startUpBytesPerItem({ open })).toBeGreaterThan(ID_LENGTH);
});

it.each(Object.entries(VISITORS))('nothing is kept of those who left: %s', async (_, { open }) => {
  const entries = countEntries();
  const host = createHost();
  onTestFinished(host.close);
  const visit = await host.drive(open(host));
  const entriesAfter = async (count: number): Promise<number> => {
    await addMany(host, visit, count);
    await host.drive(sleep(host.clock, IDLE_MS));
    // Some servers clean up only when the next request arrives.
    await host.drive(visit(`last-${++lastId}`));
    return entries();
  };

  const before = await entriesAfter(0);
  expect((await entriesAfter(DEPARTURES)) - before).toBeLessThan(DEPARTURES / 4);
});

it('the table has a row for each opener and server', () => {
  const packages = join(ROOT, 'packages');
  const declared = globSync('*/docs/api.md', { cwd: packages }).flatMap(
    (page) =>
      readFileSync(join(packages, page), 'utf8').match(/(?<=\[`)(open|serve)[A-Z]\w*/g) ?? [],
  );
  const rows = Object.values({ ...BACKLOGS, ...VISITORS }).flatMap(({ covers = [] }) => covers);
  const listed = [...rows, ...Object.values(WITHOUT_A_ROW).flat()];
  expect(new Set(listed)).toEqual(new Set(declared));
});
