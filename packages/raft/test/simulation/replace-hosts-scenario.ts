/**
 * A deploy replaces every host of a group that takes orders without pause. The new hosts charge another
 * price, and join by snapshot. Afterwards every order must have the price that its caller was told.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { type MemberChange, RaftClient, type RaftMember } from '../../src/index.ts';
import { CODECS } from '../../src/member/codec.ts';
import { openApplyingMember } from '../applying-member.ts';

export interface Replacement {
  readonly form: 'apply' | 'execute';
  /** How the old members leave. A leader that is killed takes the only right state with it. */
  readonly exit:
    | 'removed'
    | 'demoted'
    | 'removed together'
    | 'removed after a transfer'
    | 'closed'
    | 'killed'
    | 'killed while idle';
  /** The links between the old and the new hosts. With it, the state is large, and its snapshot is timed. */
  readonly kilobitsPerSecond?: number;
  /** Which remedy the operator applies if calls fail with `RAFT_DIVERGED`. */
  readonly remedy?: 'add the leader again' | 'accept new outcomes';
}

export const REPLACEMENTS: readonly Replacement[] = [
  { form: 'apply', exit: 'removed' },
  { form: 'apply', exit: 'demoted' },
  { form: 'apply', exit: 'removed together' },
  { form: 'apply', exit: 'removed after a transfer' },
  { form: 'apply', exit: 'removed', kilobitsPerSecond: 8_000 },
  { form: 'apply', exit: 'killed', remedy: 'add the leader again' },
  { form: 'apply', exit: 'killed', remedy: 'accept new outcomes' },
  { form: 'execute', exit: 'removed', kilobitsPerSecond: 1_000 },
  { form: 'execute', exit: 'removed together', kilobitsPerSecond: 500 },
];

type Prices = Record<string, number>;
type Shop = { prices: Prices; catalog: string[] };
/** An order, or the length of a new page of the catalog. */
type Command = string | number;

const OLD_HOSTS = ['a', 'b', 'c'];
const NEW_HOSTS = ['x', 'y', 'z'];
const PAGES = 12;
const LARGE_PAGE_BYTES = 100_000;
const LONGER_THAN_A_COPY_MS = 20_000;

function sell(shop: Shop, command: Command, price: number): number {
  if (typeof command === 'number') return shop.catalog.push('x'.repeat(command));
  return (shop.prices[command] = price);
}

const oldCode = (shop: Shop, command: Command) => sell(shop, command, 10);
const newCode = (shop: Shop, command: Command) => sell(shop, command, 12);

export interface ReplacementCounts {
  readonly orders: number;
  /** The longest time of a snapshot, relative to its size divided by the bandwidth. */
  readonly slowdown: number;
  /** 1 if the new hosts refused to serve, so that the operator applied the remedy. */
  readonly remedies: number;
}

export async function runReplacement(
  seed: number,
  { form, exit, kilobitsPerSecond, remedy }: Replacement,
): Promise<ReplacementCounts> {
  const random = seededRandom(seed, 'replace hosts');
  const world = new World({ seed });
  const open = new Map<string, RaftMember<Command, number, void, Prices>>();
  const told: Prices = {};
  let orders = 0;
  let slowdown = 0;
  let remedies = 0;
  let isIdle = false;

  const release =
    (acceptNewOutcomes = false) =>
    async ({ self, transport, fileSystem, clock, random }: NodeEnvironment) => {
      const isOld = OLD_HOSTS.includes(self);
      const member = await openApplyingMember({
        ...{
          members: isOld ? OLD_HOSTS : [],
          bootstrap: true,
          transport,
          fileSystem,
          clock,
          random,
        },
        ...{ directory: 'data', segmentBytes: 4_096, acceptNewOutcomes, onProblem() {} },
        ...({ [form]: isOld ? oldCode : newCode } as { execute: typeof oldCode }),
        initial: { prices: {}, catalog: [] } as Shop,
        query: ({ prices }) => prices,
      });
      open.set(self, member);
      return { stop: () => member.close() };
    };
  const takeOrders = async ({ transport, clock, random }: NodeEnvironment) => {
    // It sends nothing but its orders, so the seeds that pin a race between members do not depend on it.
    const servers = [...OLD_HOSTS, ...NEW_HOSTS];
    const client = new RaftClient({ servers, transport, clock, random, onProblem() {} });
    const { encode, decode } = CODECS.json;
    for (let n = 0; ; n += 1) {
      while (isIdle) await sleep(clock, 100);
      try {
        told[`o${n}`] = decode(await client.propose(encode('the order', `o${n}`))) as number;
        orders += 1;
      } catch (error) {
        if (remedy === undefined || Object(error).code !== 'RAFT_DIVERGED') throw error;
      }
      await sleep(clock, (kilobitsPerSecond ? 1_000 : 100) * random());
    }
  };

  const until = (condition: () => boolean) => world.runUntil(condition, { withinMs: 60_000 });
  const settle = async <T>(call: Promise<T>): Promise<T> => {
    let isSettled = false;
    void Promise.allSettled([call]).then(() => (isSettled = true));
    await until(() => isSettled);
    return call;
  };
  const moreOrders = () => {
    const wanted = orders + 2 + 3 * random();
    return until(() => orders >= wanted);
  };
  const leader = async () => {
    const find = () => [...open.values()].find((member) => member.status().role === 'leader');
    await until(() => find() !== undefined);
    return find()!;
  };
  /** As the manual says, the operator repeats the call if the leader has changed. */
  const change = async (type: MemberChange['type'], ...ids: string[]): Promise<void> => {
    try {
      await settle((await leader()).node.changeMembers(ids.map((id) => ({ type, id }))));
    } catch (error) {
      const { code, refusal = code } = Object(error);
      const transient = ['RAFT_NOT_LEADER', 'RAFT_UNCERTAIN', 'new-leader', 'no-majority'];
      if (!transient.includes(refusal) || world.now > 600_000) throw error;
      await world.runFor(10);
      await change(type, ...ids);
    }
  };
  const stop = async (id: string) => {
    if (open.delete(id)) await world.stop(id);
  };

  const join = async (id: string) => {
    world.addNode(id, release());
    if (kilobitsPerSecond !== undefined) {
      const bytesPerMs = kilobitsPerSecond / 8;
      for (const old of OLD_HOSTS) world.link(old, id).configure({ bytesPerMs });
      await change('learner', id);
      const startedMs = world.now;
      const idealMs = (PAGES * LARGE_PAGE_BYTES) / bytesPerMs;
      while (!open.get(id)?.status().snapshotsInstalled) {
        await world.runFor(50);
        slowdown = Math.max(slowdown, (world.now - startedMs) / idealMs);
        assert.ok(slowdown <= 2, 'the snapshot takes over twice as long as the link needs');
      }
    }
    await change('voter', id);
    await moreOrders();
  };
  const leave = async (id: string) => {
    const member = open.get(id)!;
    if (exit === 'killed') {
      // The manual's limit: a leader learns of a new host's code only after half a second.
      await world.runFor(500);
      await moreOrders();
      open.delete(id);
      world.crash(id, { disk: 'process' });
    } else if (exit === 'killed while idle') {
      // Without new orders, the followers' copies of the leader's state stay current.
      isIdle = true;
      await world.runFor(LONGER_THAN_A_COPY_MS);
      open.delete(id);
      world.crash(id, { disk: 'process' });
      isIdle = false;
    } else if (exit === 'closed') {
      await stop(id);
    } else if (exit === 'demoted') {
      await change('learner', id);
    } else if (exit === 'removed after a transfer' && member.status().role === 'leader') {
      await settle(member.node.transferLeadership());
    }
    await change('remove', id);
    await stop(id);
  };
  const recover = async (lastLeader: string) => {
    const [answer] = await Promise.allSettled([settle(open.get('x')!.query())]);
    // In rare runs, a new host has copied the leader's last state just before the kill.
    if (answer.status === 'fulfilled') return;
    assert.match(String(answer.reason), /add it again.*acceptNewOutcomes/);

    remedies += 1;
    if (remedy === 'add the leader again') {
      world.restart(lastLeader, release());
      // A member that is added before it has connected gets a snapshot, which replaces its state.
      await world.runFor(1_000);
      await change('voter', lastLeader);
      await moreOrders();
      await change('remove', lastLeader);
      await stop(lastLeader);
    } else {
      for (const id of NEW_HOSTS) await stop(id);
      for (const id of NEW_HOSTS) world.restart(id, release(true));
    }
  };

  try {
    for (const id of OLD_HOSTS) world.addNode(id, release());
    const first = await leader();
    for (let page = 0; page < PAGES; page += 1) {
      await settle(first.propose(kilobitsPerSecond ? LARGE_PAGE_BYTES : 1));
    }
    world.addNode('client', takeOrders);
    await moreOrders();
    for (const member of open.values()) await settle(member.takeSnapshot());

    // The leader leaves last, when no other member runs its code.
    const leaving = [...OLD_HOSTS.filter((id) => id !== first.self), first.self];
    for (const [at, id] of NEW_HOSTS.entries()) {
      await join(id);
      if (exit !== 'removed together') await leave(leaving[at]!);
    }
    if (exit === 'removed together') await change('remove', ...OLD_HOSTS);
    for (const id of OLD_HOSTS) await stop(id);
    if (remedy !== undefined) await recover(first.self);

    await moreOrders();
    const acknowledged = Object.entries(told);
    for (const id of NEW_HOSTS) {
      const prices = await settle(open.get(id)!.query());
      for (const [order, price] of acknowledged) {
        assert.ok(order in prices, `the acknowledged order ${order} is lost`);
        if (remedies > 0 && remedy === 'accept new outcomes') continue;
        assert.equal(prices[order], price, `the acknowledged price of ${order} has changed`);
      }
    }
    return { orders, slowdown, remedies };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}
