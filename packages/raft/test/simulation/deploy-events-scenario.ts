/**
 * The ways in which a group with `apply` is restarted, while it takes orders without pause.
 *
 * - Unchanged code, whatever it stores, must serve whenever a majority is up.
 * - Code with another text or version may stop, but must never answer with another price than an
 *   acknowledged one. A rollback must make it serve again.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { openLsm } from '@ds/storage-lsm';
import { connectRaftGroup, type RaftMember } from '../../src/index.ts';
import { openApplyingMember } from '../applying-member.ts';

export const EVENTS = [
  'all closed',
  'one killed',
  'two killed',
  'leader killed last',
  'all killed',
] as const;
export const CODES = ['time', 'host', 'process id', 'changed text', 'changed version'] as const;

export interface Deploy {
  readonly event: (typeof EVENTS)[number];
  readonly code: (typeof CODES)[number];
  readonly hasStore: boolean;
}

export const DEPLOYS: readonly Deploy[] = EVENTS.flatMap((event) =>
  CODES.flatMap((code) => [false, true].map((hasStore) => ({ event, code, hasStore }))),
);

type Prices = Record<string, unknown>;

const MEMBERS = ['a', 'b', 'c'];

export async function runDeployEvent(
  seed: number,
  { event, code, hasStore }: Deploy,
): Promise<{ orders: number; hasStopped: boolean }> {
  const random = seededRandom(seed, `${event} ${code}`);
  const world = new World({ seed });
  const isChanged = code.startsWith('changed');
  const open = new Map<string, RaftMember<string, unknown, void, Prices>>();
  let processes = 0;
  const release =
    (number: number) =>
    async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
      const processId = (processes += 1);
      const sell = (state: Prices, order: string) => {
        const price =
          Object({ time: clock.now(), host: self, 'process id': processId })[code] ?? number;
        if (hasStore) Object(state).put(order, price);
        else state[order] = price;
        return price;
      };
      const reworded = (state: Prices, order: string) => sell(state, order);
      const store = {
        openStore: ({ directory }: { directory: string }) => openLsm(directory, { fileSystem }),
        query: (state: { range(): Iterable<{ key: string; value: unknown }> }) =>
          Object.fromEntries([...state.range()].map(({ key, value }) => [key, value])),
      };
      const member = await openApplyingMember({
        ...{
          members: MEMBERS,
          bootstrap: true,
          transport,
          fileSystem,
          clock,
          random,
          directory: 'data',
        },
        ...{ segmentBytes: 4_096, onProblem() {} },
        ...((hasStore ? store : { initial: {} }) as { initial: Prices }),
        apply: code === 'changed text' && number === 2 ? reworded : sell,
        applyVersion: code === 'changed version' ? String(number) : undefined,
      });
      open.set(self, member);
      return { stop: () => member.close() };
    };

  const told: Prices = {};
  let orders = 0;
  const takeOrders = async ({ transport, clock, random }: NodeEnvironment) => {
    const group = connectRaftGroup({ members: MEMBERS, transport, clock, random, onProblem() {} });
    for (let n = 0; ; n += 1) {
      try {
        told[`o${n}`] = await group.propose(`o${n}`);
        orders += 1;
      } catch (error) {
        if (!isChanged || Object(error).code !== 'RAFT_DIVERGED') throw error;
      }
      await sleep(clock, 200 * random());
    }
  };
  const happens = async (condition: () => boolean) => {
    for (let ms = 0; ms < 8_000 && !condition(); ms += 100) await world.runFor(100);
    return condition();
  };
  /** Resolves with whether the group takes orders, and every member that is up answers. */
  const serves = async () => {
    const [known, before] = [{ ...told }, orders];
    const answers: Prices[] = [];
    for (const member of open.values())
      void Promise.allSettled([member.query().then((all) => answers.push(all))]);
    const isServing = await happens(() => orders > before + 1 && answers.length === open.size);
    for (const prices of answers) {
      for (const [order, price] of Object.entries(known)) {
        assert.ok(order in prices, `the acknowledged order ${order} is lost`);
        if (isChanged)
          assert.equal(prices[order], price, `the acknowledged price of ${order} has changed`);
      }
    }
    return isServing;
  };
  const stop = async (id: string, isKilled: boolean) => {
    open.delete(id);
    if (isKilled) world.crash(id, { disk: 'process' });
    else await world.stop(id);
  };
  const start = async (ids: readonly string[], number: number) => {
    for (const id of ids) world.restart(id, release(number));
    await world.runUntil(() => open.size === MEMBERS.length, { withinMs: 10_000 });
    await world.runFor(1_500 * random());
  };

  try {
    for (const id of MEMBERS) world.addNode(id, release(1));
    world.addNode('client', takeOrders);
    const first = 1 + 10 * random();
    await world.runUntil(() => orders > first, { withinMs: 20_000 });
    const leads = (id: string) => Number(open.get(id)!.status().role === 'leader');
    const order = [...MEMBERS].sort((a, b) => leads(a) - leads(b));
    // In the other events, the leader may have any place.
    if (event !== 'leader killed last') order.push(...order.splice(0, Math.floor(3 * random())));
    const mayStop = isChanged && (event === 'leader killed last' || event === 'all killed');
    if (event === 'all killed') {
      if (seed % 2 === 1) {
        // The followers replay less than the leader, which alone has run the last order.
        for (const id of MEMBERS)
          if (!leads(id)) void Promise.allSettled([open.get(id)!.takeSnapshot()]);
        const before = orders;
        await world.runUntil(() => orders > before, { withinMs: 8_000 });
      }
      for (const id of MEMBERS) await stop(id, true);
      await start(MEMBERS, 2);
    } else {
      for (const [at, id] of order.entries()) {
        await stop(id, at < EVENTS.indexOf(event));
        assert.ok(
          (await serves()) || (mayStop && at === 2),
          `the majority without ${id} does not serve`,
        );
        await start([id], 2);
      }
    }
    const hasStopped = !(await serves());
    if (hasStopped) {
      assert.ok(mayStop, 'the group does not serve after the deploy');
      const isKilled = random() < 0.5;
      for (const id of MEMBERS) await stop(id, isKilled);
      await start(MEMBERS, 1);
      assert.ok(await serves(), 'the group does not serve after the rollback');
    }
    return { orders, hasStopped };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}
