/** The shop's three servers and one client, on the shipped defaults, and the ways to deploy them. */

import { connectReplicatedJournal, serveReplicatedJournal } from '@ds/journal/internal';
import { applyJournal, openReplicatedJournal } from '@ds/journal/machine';
import { connectRaftGroup, openRaftMember, RaftClient } from '@ds/raft';
import { openSagas, type Sagas, saga } from '@ds/saga';
import { drawOne, type NodeEnvironment, type World } from '@ds/sim';
import { openBtreeStore } from '@ds/storage-btree';
import { NODES } from '../../../src/rules.ts';
import { codeOf } from '../../../src/storefront.ts';
import {
  effectsOf,
  nextQuarter,
  orderVersions,
  type Release,
  type SagaForm,
  type Stock,
  type StockForm,
} from './application.ts';
import type { Ledger } from './ledger.ts';

/** A process from which calls are made. */
export interface Caller {
  readonly sagas: Sagas<never>;
  readonly stock: Pick<Stock, 'query'>;
  stop?(): Promise<void>;
}

export interface Forms {
  readonly stock: StockForm;
  readonly sagas: SagaForm;
}

export const CLIENT = 'client';
export const PROCESSES: readonly string[] = [...NODES, CLIENT];
const JOURNAL_CHANNEL = 'journal';
/** Several leases of a saga worker. */
const WITHIN_MS = 120_000;

export class Fleet {
  readonly #world: World;
  readonly #ledger: Ledger;
  readonly #forms: Forms;
  readonly #random: () => number;
  /** Aborts the calls in flight of each process. */
  readonly #calls = new Map(PROCESSES.map((id) => [id, new Set<() => void>()]));
  #lastError: unknown;

  constructor(world: World, ledger: Ledger, forms: Forms) {
    this.#world = world;
    this.#ledger = ledger;
    this.#forms = forms;
    this.#random = world.fork('fleet');
  }

  async found(release: Release): Promise<void> {
    for (const id of NODES) this.#world.addNode(id, (host) => this.#openServer(host, release));
    this.#world.addNode(CLIENT, openClient);
    await this.#untilRunning();
  }

  /** Replaces one server at a time, after a clean shutdown. */
  async roll(release: Release): Promise<void> {
    for (const id of NODES) {
      await this.#world.stop(id);
      this.#restart(id, (host) => this.#openServer(host, release));
      await this.#untilRunning();
    }
  }

  /** Replaces all servers at once, after `kill -9`. */
  replaceAll(release: Release): Promise<void> {
    return this.#killAndStart((host) => this.#openServer(host, release));
  }

  /**
   * Like `replaceAll`, for a release whose stock may refuse to open or to answer. It gets no traffic.
   * @returns the number of members that answered
   */
  async tryOut(release: Release): Promise<number> {
    let [answers, refusals] = [0, 0];
    await this.#killAndStart((host) => {
      const compare = (answer: Awaited<ReturnType<Stock['query']>>): void => {
        this.#ledger.compareStock('replay', host.self, answer);
        answers += 1;
      };
      const refuse = (error: unknown): void => {
        if (!codeOf(error)?.startsWith('RAFT_')) throw error;
        refusals += 1;
      };
      const opening = this.#openStock(host, release);
      void opening.then((stock) => stock.query()).then(compare, refuse);
    });
    await this.#world.reaches(() => answers + refusals === NODES.length, { withinMs: 5_000 });
    return answers;
  }

  /** Leaves a server little or no space for a while. */
  fillDisk(): void {
    const { disk } = this.#world.node(drawOne(this.#random, NODES));
    const { bytes, capacityBytes } = disk.status();
    disk.configure({ capacityBytes: bytes + 1 + Math.floor(this.#random() * 512) });
    this.#world.after(1_500, () => disk.configure({ capacityBytes }));
  }

  /** A paused process has no heartbeats to simulate. Its timers that fell due fire when it resumes. */
  async skip(ms: number): Promise<void> {
    for (const id of PROCESSES) this.#world.pause(id);
    await this.#world.runFor(ms);
    for (const id of PROCESSES) this.#world.resume(id);
  }

  /**
   * Makes a call from a random process, which seldom owns the saga. As a load balancer would, it
   * repeats the call elsewhere if that process ends or fails.
   * @param final the error codes that are answers, and are returned
   */
  async call<T>(
    make: (caller: Caller) => Promise<T>,
    { final = [], from = PROCESSES }: { final?: string[]; from?: readonly string[] } = {},
  ): Promise<T | string> {
    for (; ; await this.sleep(100)) {
      const { id, state } = this.#world.node(drawOne(this.#random, from));
      if (state !== 'running') continue;
      const calls = this.#calls.get(id)!;
      try {
        return await new Promise<T>((resolve, reject) => {
          const abort = (): void =>
            reject(Object.assign(new Error('ended'), { code: 'ECONNRESET' }));
          calls.add(abort);
          make(this.#world.node<Caller>(id).handle)
            .then(resolve, reject)
            .finally(() => calls.delete(abort));
        });
      } catch (error) {
        const code = codeOf(error);
        if (code === undefined) throw error;
        if (final.includes(code)) return code;
        this.#lastError = error;
      }
    }
  }

  sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.#world.after(ms, resolve));
  }

  /** Runs the world until `work` has ended, and meanwhile `deploy`, which runs the world itself. */
  async finish(what: string, work: Promise<unknown>, deploy?: () => Promise<void>): Promise<void> {
    let isSettled = false;
    void Promise.allSettled([work]).then(() => (isSettled = true));
    await deploy?.();
    if (!(await this.#world.reaches(() => isSettled, { withinMs: WITHIN_MS })))
      throw new Error(`${what} did not end; the last error of a call was ${this.#lastError}`);
    await work;
  }

  async #killAndStart(factory: (host: NodeEnvironment) => unknown): Promise<void> {
    for (const id of NODES) this.#world.crash(id, { disk: 'process' });
    for (const id of NODES) this.#restart(id, factory);
    await this.#untilRunning();
  }

  #restart(id: string, factory: (host: NodeEnvironment) => unknown): void {
    const calls = this.#calls.get(id)!;
    for (const abort of calls) abort();
    calls.clear();
    this.#world.restart(id, factory);
  }

  #untilRunning(): Promise<void> {
    const { nodes } = this.#world;
    const areRunning = (): boolean => nodes.every(({ state }) => state === 'running');
    return this.#world.runUntil(areRunning, { withinMs: WITHIN_MS });
  }

  #openStock(host: NodeEnvironment, release: Release): Promise<Stock> {
    return this.#forms.stock.open(memberOptions(host, 'stock'), release);
  }

  async #openServer(host: NodeEnvironment, release: Release): Promise<Caller> {
    const { transport, clock, random } = host;
    const stock = await this.#openStock(host, release);
    const orders = await openRaftMember({
      ...memberOptions(host, 'orders'),
      encoding: 'raw',
      openStore: openBtreeStore,
      apply: applyJournal,
    });
    const { machine, propose, readIndex } = orders;
    const journal = openReplicatedJournal({ machine, propose, readIndex, clock });
    // A client's reads are long polls, which a member's synchronous `query` cannot answer.
    const reads = serveReplicatedJournal({ machine, clock, maxBytes: 2 ** 16 });
    const ports = { transport, clock, random, onProblem: () => {} };
    const serving = { servers: NODES, member: orders.node, query: reads.answer };
    const server = new RaftClient({ ...ports, ...serving, name: JOURNAL_CHANNEL });
    const effects = effectsOf(this.#ledger, clock, stock);
    const { order, account } = this.#forms.sagas;
    const bill = saga('bill').pivot('charge', {
      run: ({ sagaId, idempotencyKey }) => effects.bill(sagaId, idempotencyKey),
    });
    const all = [bill, account(effects), ...orderVersions(release).map((v) => order(effects, v))];
    // The worker reports each entry that a broken account leaves unread, which the customers provoke.
    const sagas = await openSagas({
      journal,
      sagas: all,
      clock,
      random,
      onProblem: ports.onProblem,
    });
    await sagas.schedule(bill, 'bill', nextQuarter);
    const stop = async (): Promise<void> => {
      reads.close();
      server.close();
      await sagas.close();
      await Promise.all([journal.close(), orders.close(), stock.close()]);
    };
    return { sagas, stock, stop };
  }
}

function memberOptions({ transport, fileSystem, clock, random }: NodeEnvironment, name: string) {
  const ports = { transport, fileSystem, clock, random, onProblem: () => {} };
  // The one setting that is not a default: each start reads a whole segment of the log.
  return {
    ...ports,
    name,
    members: NODES,
    bootstrap: true,
    directory: `data/${name}`,
    segmentBytes: 2 ** 14,
  };
}

/** It has no disk and no definitions. */
async function openClient({ transport, clock, random }: NodeEnvironment): Promise<Caller> {
  const ports = { transport, clock, random, onProblem: () => {} };
  const remote = new RaftClient({ ...ports, servers: NODES, name: JOURNAL_CHANNEL });
  const query = remote.query.bind(remote);
  const journal = connectReplicatedJournal({ propose: remote.propose, query, clock });
  const sagas = await openSagas({ journal, sagas: [], clock, random });
  return { sagas, stock: connectRaftGroup<Stock>({ ...ports, members: NODES, name: 'stock' }) };
}
