/**
 * Journals with one planted bug each, which the simulation must detect from the
 * view of clients and consumers. `npm run planted -- journal` prints the table.
 */
import { type Patch, throwsWithPatch } from '@ds/internal/planted';
import { type CaughtBug, findPlantedBug, type SoakOptions } from '@ds/sim';
import type { Batch, KeyValueStore, Operation } from '@ds/storage';
import { isReservedKey, SPACE, type Space } from '../src/embedded/keys.ts';
import { openJournal } from '../src/index.ts';
import { ChecksVersionsApartFromAppending } from './conformance/broken-journals.ts';
import type { Plant } from './simulation/scenario.ts';

type Write = KeyValueStore['write'];

/** Wraps a correct store and replaces `write`. */
function writing(write: (sound: KeyValueStore) => Write): Pick<Plant, 'wrapStore'> {
  return {
    wrapStore: (sound) =>
      new Proxy(sound, {
        get(target, name) {
          if (name === 'write') return write(sound);
          const value = Reflect.get(target, name) as unknown;
          return typeof value === 'function' ? value.bind(target) : value;
        },
      }),
  };
}

/** Drops all writes to one key space of the journal. */
function without(space: Space): Pick<Plant, 'wrapStore'> {
  const isKept = (operation: Operation): boolean =>
    operation.type !== 'put' || !isReservedKey(operation.key) || operation.key[2] !== space;
  return writing((sound) => (batch, options) => sound.write(batch.filter(isKept), options));
}

/** Writes a batch in two, the second after the first is durable. */
function inTwo(split: (batch: Batch) => readonly [Batch, Batch]): Pick<Plant, 'wrapStore'> {
  return writing((sound) => async (batch, options) => {
    for (const part of split(batch)) await sound.write(part, options);
  });
}

type Scenario = typeof import('./simulation/scenario.ts');
const SCENARIO = new URL('./simulation/scenario.ts', import.meta.url);
const EMBEDDED = 'packages/journal/src/embedded/open-journal.ts';

/** A faulty store, a faulty wrapper of the journal, or a patch of its source. */
type Bug = Plant & { readonly patch?: Patch };

export const PLANTS: Readonly<Record<string, Bug>> = {
  'an append is acknowledged before its sync': writing((sound) => (batch) => sound.write(batch)),
  'readers see records that are not durable': {
    patch: [
      {
        file: EMBEDDED,
        find: 'import { decodeLocation',
        replace: 'import { readEnd, decodeLocation',
      },
      { file: EMBEDDED, find: 'end: () => this.#writer.end', replace: 'end: () => readEnd(store)' },
    ],
  },
  'a group is committed in two halves': inTwo((batch) => {
    const middle = batch.length >> 1;
    return [batch.slice(0, middle), batch.slice(middle)];
  }),
  'user data is committed after the records': inTwo((batch) => {
    const isOwn = (operation: Operation): boolean =>
      operation.type !== 'deleteRange' && !isReservedKey(operation.key);
    return [batch.filter((each) => !isOwn(each)), batch.filter(isOwn)];
  }),
  'user data is committed before the records': inTwo((batch) => {
    const isOwn = (operation: Operation): boolean =>
      operation.type !== 'deleteRange' && !isReservedKey(operation.key);
    return [batch.filter(isOwn), batch.filter((each) => !isOwn(each))];
  }),
  'a checkpoint is ahead of the read model': inTwo((batch) => {
    const isCheckpoint = (operation: Operation): boolean =>
      operation.type === 'put' &&
      isReservedKey(operation.key) &&
      operation.key[2] === SPACE.consumer;
    return [batch.filter(isCheckpoint), batch.filter((each) => !isCheckpoint(each))];
  }),
  'the version is checked separately from the append': {
    open: async (options) => new ChecksVersionsApartFromAppending(await openJournal(options)),
  },
  'ids are not kept': without(SPACE.id),
  'the last position is not kept': without(SPACE.journal),
  'older records of a stream are not indexed': without(SPACE.streamBlock),
  'older records of a category are not indexed': without(SPACE.categoryBlock),
  'a crash ends the purge of a deleted stream': without(SPACE.deletion),
};

export async function run(options: SoakOptions): Promise<{ bugs: CaughtBug[] }> {
  const bugs: CaughtBug[] = [];
  for (const [name, plant] of Object.entries(PLANTS))
    bugs.push(await huntBug(name, plant, options));
  return { bugs };
}

export function huntBug(name: string, bug: Bug, options: SoakOptions): Promise<CaughtBug> {
  const { patch = [], ...plant } = bug;
  const attempt = throwsWithPatch<Scenario>(SCENARIO, patch, ({ runJournal }, seed, isPlanted) =>
    runJournal(seed, isPlanted ? plant : {}),
  );
  return findPlantedBug(name, options, attempt);
}
