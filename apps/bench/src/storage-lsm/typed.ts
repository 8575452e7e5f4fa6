/**
 * Part i: `put` and `get` with string keys and JSON values, through each library's one-call API and
 * with its defaults. It uses a tenth of the records, because a put costs far more than a batch's share.
 */
import { peer } from '../contender.ts';
import { cpuUsSince } from '../timing.ts';
import type { Records } from './records.ts';

/** LMDB commits the puts of one turn together, and LevelDB needs several to keep its threads busy. */
const IN_FLIGHT = 1000;
const WARM_UP_GETS = 20_000;
const GETS = 100_000;

interface User {
  readonly id: number;
  readonly name: string;
  readonly email: string;
  readonly roles: readonly string[];
  readonly active: boolean;
}

interface Database {
  put(key: string, value: User): Promise<unknown>;
  get(key: string): User | undefined;
  close(): Promise<void>;
}

/** By the contender's name. Each loads its library on demand, so that no other takes memory. */
const OPENERS: Readonly<Record<string, (directory: string) => Promise<Database>>> = {
  '@ds/storage-lsm': async (directory) =>
    (await import('@ds/storage-lsm')).openLsm<User>(directory),
  '@ds/storage-btree': async (directory) =>
    (await import('@ds/storage-btree')).openBtree<User>(directory),
  lmdb: async (path) =>
    (await peer<{ open(options: object): Database }>('lmdb')).open({ path, encoding: 'json' }),
  'classic-level': async (directory) => {
    type Level = Omit<Database, 'get'> & { open(): Promise<void>; getSync: Database['get'] };
    type Library = { ClassicLevel: new (directory: string, options: object) => Level };
    const level = new (await peer<Library>('classic-level')).ClassicLevel(directory, {
      valueEncoding: 'json',
    });
    await level.open();
    return {
      put: (key, value) => level.put(key, value),
      get: (key) => level.getSync(key),
      close: () => level.close(),
    };
  },
};

/** Puts the users in random order and closes the store, then reopens it and gets random users. */
export async function typedFigures(
  contender: string,
  directory: string,
  records: Records,
): Promise<Record<string, number>> {
  const open = OPENERS[contender];
  if (open === undefined) return {};
  const count = Math.ceil(records.count / 10);
  const written = await open(directory);
  const puts = await figuresOf('i. typed put', count, async () => {
    for (let first = 0; first < count; first += IN_FLIGHT) {
      const ids = Array.from({ length: Math.min(IN_FLIGHT, count - first) }, (_, i) =>
        records.shuffled(first + i),
      );
      await Promise.all(ids.map((id) => written.put(`user:${id}`, userOf(id))));
    }
    await written.close();
  });

  const reopened = await open(directory);
  let place = 0;
  const get = (gets: number): void => {
    for (let done = 0; done < gets; done += 1) {
      const id = records.shuffled((place += 7919) % count);
      if (reopened.get(`user:${id}`)?.id !== id) throw new Error(`user ${id} is missing`);
    }
  };
  get(WARM_UP_GETS);
  const gets = await figuresOf('i. typed get', GETS, async () => get(GETS));
  await reopened.close();
  return { ...puts, ...gets };
}

/** About 100 bytes of JSON. */
function userOf(id: number): User {
  return {
    id,
    name: `User ${id}`,
    email: `user${id}@example.com`,
    roles: ['reader'],
    active: id % 3 > 0,
  };
}

async function figuresOf(
  name: string,
  operations: number,
  run: () => Promise<void>,
): Promise<Record<string, number>> {
  const [startMs, startCpu] = [performance.now(), process.cpuUsage()];
  await run();
  return {
    [`${name}, CPU`]: cpuUsSince(startCpu) / operations,
    [name]: operations / (performance.now() - startMs),
  };
}
