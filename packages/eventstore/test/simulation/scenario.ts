/**
 * One seeded run of a bank under power loss, disk errors and a full disk. Tellers send commands,
 * other writers share the journal, read models are rebuilt, and any restart may switch the
 * application version. Then the faults stop and the oracle checks the result.
 */
import { sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import {
  drawInteger,
  drawOne,
  type NodeEnvironment,
  type Random,
  seededRandom,
  type World,
} from '@ds/sim';
import type { KeyValueStore } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
// @boundaries-ignore the machine that both simulations run on is described once
import {
  complete,
  drawStore,
  drawWorld,
  type Faults,
  injectFaults,
} from '../../../journal/test/simulation/machine.ts';
import { type EventStore, openEventStore } from '../../src/index.ts';
import { type AccountKind, accountOf, entriesOf } from './bank.ts';
import { judge } from './oracle.ts';
import { type Branch, isFailure, Teller } from './teller.ts';

/** A bug that is planted through a port. */
export interface Plant {
  wrapStore?(store: KeyValueStore): KeyValueStore;
  wrapJournal?(journal: Journal): Journal;
}

export interface BankRun {
  readonly hash: string;
  readonly events: number;
  readonly records: number;
  readonly crashes: number;
  readonly answers: number;
  readonly refusals: number;
  readonly uncertain: number;
  readonly deletions: number;
  readonly rebuilt: number;
}

interface Life extends Branch {
  readonly journal: Journal;
}

const SETTLE_MS = 200_000;

export async function runBank(seed: number, plant: Plant = {}): Promise<BankRun> {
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
  readonly #tellers: readonly Teller[];
  readonly #cachedStates: number;
  /** The errors passed to `onProblem`. */
  readonly #problems: unknown[] = [];
  #isCalm = false;

  constructor(world: World, random: Random, plant: Plant) {
    this.#world = world;
    this.#plant = plant;
    this.#openStore = drawStore(random);
    this.#cachedStates = drawOne(random, [0, 1, 100]);
    this.#tellers = Array.from({ length: drawOne(random, [1, 3, 8]) }, (_, i) => {
      return new Teller(i, seededRandom(drawInteger(random, 0, 2 ** 31), 'teller'));
    });
  }

  async run(faults: Faults): Promise<BankRun> {
    const world = this.#world;
    const node = world.addNode('bank', (environment) => this.#open(environment));
    await injectFaults(world, faults, 'bank');
    this.#isCalm = true;
    await world.runUntil(() => this.#isAtRest(), { withinMs: SETTLE_MS });
    const records = await complete(world, this.#judge(node.handle), SETTLE_MS);
    this.#problems.forEach(checkProblem);
    const { events, crashes } = world.counts();
    const sum = (count: (teller: Teller) => number): number =>
      this.#tellers.reduce((total, teller) => total + count(teller), 0);
    return {
      hash: world.traceHash(),
      events,
      crashes,
      records,
      answers: sum(({ told }) => told.length),
      refusals: sum(({ told }) => told.filter(({ refusal }) => refusal).length),
      uncertain: sum(({ uncertain }) => uncertain),
      deletions: sum(({ deletions }) => deletions),
      rebuilt: sum(({ rebuilt }) => rebuilt),
    };
  }

  async #judge({ journal, events, inline, late, all }: Life): Promise<number> {
    let after = 0;
    for await (const [last] of journal.read({ reverse: true, limit: 1 })) after = last!.position;
    const models = [
      { model: await events.model(inline, { after }), of: /^purse/ },
      { model: await events.model(late, { after }), of: /^account/ },
      { model: await events.model(all, { after }), of: /./ },
    ];
    return judge({ journal, tellers: this.#tellers, models });
  }

  /** Opens the event stores, and retries if the disk fails during startup. */
  async #open(environment: NodeEnvironment): Promise<Life> {
    for (;;) {
      const opened: { close(): Promise<void> }[] = [];
      try {
        return await this.#begin(environment, opened);
      } catch (error) {
        checkProblem(error);
        for (const each of opened.reverse()) await each.close().catch(() => {});
        await sleep(environment.clock, 20);
      }
    }
  }

  async #begin(environment: NodeEnvironment, opened: { close(): Promise<void> }[]): Promise<Life> {
    const { clock, random } = environment;
    const { wrapStore = (sound) => sound, wrapJournal = (sound) => sound } = this.#plant;
    const store = wrapStore(await this.#openStore(environment));
    opened.push(store);
    const journal = wrapJournal(await openJournal({ store, clock }));
    opened.push(journal);
    const version = random() < 0.5 ? 0 : 1;
    const account = accountOf('account', version);
    const purse = accountOf('purse', version);
    const inline = entriesOf('inline', purse, true);
    const late = entriesOf('late', account, false);
    const all = entriesOf('all', [account, purse], false);
    const options = {
      store,
      journal,
      clock,
      projections: [inline, late, all],
      cachedStates: this.#cachedStates,
      onProblem: (problem: unknown) => this.#problems.push(problem),
    };
    const events = await openEventStore(options);
    opened.push(events);
    // A competing writer for the same accounts, with a separate cache.
    const other = await openEventStore({
      store: new MemoryStore(),
      journal,
      clock,
      onProblem: options.onProblem,
    });
    const life = { journal, events, account, purse, inline, late, all };
    for (const teller of this.#tellers) void this.#run(teller, life, environment);
    void this.#disturb(other, account, environment);
    return life;
  }

  /** Drives a teller until this incarnation of the node ends. */
  async #run(teller: Teller, life: Life, { clock, random }: NodeEnvironment): Promise<void> {
    for (;;) {
      await teller.step(life, !this.#isCalm);
      await sleep(clock, random() < 0.5 ? 0 : 300 * random());
    }
  }

  async #disturb(other: EventStore, account: AccountKind, { clock, random }: NodeEnvironment) {
    while (!this.#isCalm) {
      const amount = drawInteger(random, 1, 4);
      await other.execute(account, '1', amount).catch(checkProblem);
      await sleep(clock, 30 * random());
    }
  }

  #isAtRest(): boolean {
    const { state } = this.#world.node('bank');
    return state === 'running' && this.#tellers.every(({ isIdle }) => isIdle);
  }
}

/** The only acceptable cause of a projection failure is the disk. */
function checkProblem(problem: unknown): void {
  if (!isFailure(problem)) throw problem;
}
