/**
 * One seeded run of a journal under power loss, process crashes, disk errors and a full disk, while
 * clients append and consumers read. Then the faults stop, and the oracle checks the journal
 * against their observations.
 */
import { sleep } from '@ds/clock';
import {
  drawInteger,
  drawOne,
  type NodeEnvironment,
  type Random,
  seededRandom,
  type World,
} from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import {
  follow,
  type Journal,
  type JournalError,
  type JournalOptions,
  openJournal,
} from '../../src/index.ts';
import { AppendClient, addToCount, COUNTER } from './append-client.ts';
import { Consumer } from './consumer.ts';
import { complete, drawStore, drawWorld, type Faults, injectFaults } from './machine.ts';
import { judge } from './oracle.ts';

/** A planted bug: a faulty store or a faulty journal. */
export interface Plant {
  wrapStore?(store: KeyValueStore): KeyValueStore;
  open?(options: JournalOptions): Promise<Journal>;
}

export interface JournalRun {
  readonly hash: string;
  readonly events: number;
  readonly records: number;
  readonly appends: number;
  readonly uncertain: number;
  readonly conflicts: number;
  readonly deletions: number;
  readonly crashes: number;
}

interface Opened {
  readonly journal: Journal;
  readonly store: KeyValueStore;
}

const SETTLE_MS = 60_000;

export async function runJournal(seed: number, plant: Plant = {}): Promise<JournalRun> {
  const { world, faults, random } = drawWorld(seed);
  try {
    return await new Scenario(world, random, plant).run(faults);
  } finally {
    await world.close().catch(() => {});
  }
}

class Scenario {
  readonly #world: World;
  readonly #plant: Plant;
  readonly #openStore: (environment: NodeEnvironment) => Promise<KeyValueStore>;
  readonly #clients: readonly AppendClient[];
  readonly #followers = [new Consumer(undefined), new Consumer('s'), new Consumer('t')];
  readonly #asker = new Consumer(undefined);
  #isCalm = false;

  constructor(world: World, random: Random, plant: Plant) {
    this.#world = world;
    this.#plant = plant;
    this.#openStore = drawStore(random);
    const count = drawOne(random, [1, 3, 8]);
    this.#clients = Array.from({ length: count }, (_, i) => {
      return new AppendClient(i, seededRandom(drawInteger(random, 0, 2 ** 31), 'client'));
    });
  }

  async run(faults: Faults): Promise<JournalRun> {
    const world = this.#world;
    const node = world.addNode('journal', (environment) => this.#open(environment));
    await injectFaults(world, faults, 'journal');
    this.#isCalm = true;
    await world.runUntil(() => this.#isAtRest(), { withinMs: SETTLE_MS });
    // Gives the polling consumers time for one more poll.
    await world.runFor(100);
    const evidence = {
      ...node.handle,
      clients: this.#clients,
      followers: [...this.#followers, this.#asker],
    };
    const { records } = await complete(world, judge(evidence), SETTLE_MS);
    const { events, crashes } = world.counts();
    const sum = (count: (client: AppendClient) => number): number =>
      this.#clients.reduce((total, client) => total + count(client), 0);
    return {
      hash: world.traceHash(),
      events,
      crashes,
      records,
      appends: sum(({ acknowledged }) => acknowledged.length),
      uncertain: sum(({ uncertain }) => uncertain),
      conflicts: sum(({ conflicts }) => conflicts),
      deletions: sum(({ deletions }) => deletions),
    };
  }

  async #open(environment: NodeEnvironment): Promise<Opened> {
    const { clock } = environment;
    const { store, journal } = await this.#openAtLast(environment);
    for (const client of this.#clients) void this.#run(client, journal, environment);
    const pause = (): Promise<void> => sleep(clock, 10);
    for (const follower of this.#followers) void follower.follow(journal, pause);
    void this.#asker.poll(journal, pause);
    void follow(journal, {
      name: COUNTER,
      category: 's',
      update: (own, records) => addToCount(own, COUNTER, records.length),
    }).catch((error: JournalError) => {
      if (!isOfTheDisk(error)) throw error;
    });
    return { journal, store };
  }

  /** Opens the store and the journal, and retries if the disk fails during startup. */
  async #openAtLast(environment: NodeEnvironment): Promise<Opened> {
    const { clock } = environment;
    const { open = openJournal, wrapStore = (sound: KeyValueStore) => sound } = this.#plant;
    for (;;) {
      let store: KeyValueStore | undefined;
      try {
        store = await this.#openStore(environment);
        return { store, journal: await open({ store: wrapStore(store), clock }) };
      } catch (error) {
        if (!isOfTheDisk(error)) throw error;
        await store?.close().catch(() => {});
        await sleep(clock, 20);
      }
    }
  }

  /** Drives a client until this incarnation of the node ends. */
  async #run(client: AppendClient, journal: Journal, { clock, random }: NodeEnvironment) {
    for (;;) {
      await client.step(journal, !this.#isCalm);
      await sleep(clock, random() < 0.5 ? 0 : 300 * random());
    }
  }

  #isAtRest(): boolean {
    return (
      this.#world.node('journal').state === 'running' && this.#clients.every(({ isIdle }) => isIdle)
    );
  }
}

function isOfTheDisk(error: unknown): boolean {
  const { code = '' } = error as { code?: string };
  return ['JOURNAL_FAILED', 'STORAGE_IO', 'STORAGE_FULL'].includes(code);
}
