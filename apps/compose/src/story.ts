/** What the demo does: uses every package, kills the Raft leader, replaces a node, and checks each guarantee. */
import { isDeepStrictEqual } from 'node:util';
import { compareTimestamps } from '@ds/clock';
import type { Deployment } from './deployment.ts';
import { LIMIT, NEWCOMER, NODES, RESERVED } from './rules.ts';
import { type Shop, unlessUnavailable } from './shop.ts';

export interface Check {
  readonly package: string;
  readonly holds: boolean;
  readonly observed: string;
}

export interface Narrator {
  say(line: string): void;
  check(check: Check): void;
}

const POLL_MS = 50;
const ORDER = 'order-17';

export async function tellStory(nodes: Deployment, narrator: Narrator): Promise<void> {
  const check = (name: string, holds: boolean, observed: string): void =>
    narrator.check({ package: name, holds, observed });
  const on = <T>(ids: readonly string[], call: (shop: Shop, id: string) => Promise<T>) =>
    Promise.all(ids.map((id) => call(nodes.shop(id), id)));
  /** Repeats a call until it has a truthy result. */
  const until = async <T>(attempt: () => Promise<T | false | undefined>): Promise<T> => {
    for (;;) {
      const result = await unlessUnavailable(attempt());
      if (result) return result;
      await nodes.sleep(POLL_MS);
    }
  };

  await Promise.all(NODES.map((id) => nodes.start(id, { init: true })));
  const tickets = await on(NODES, (shop) => shop.increment('tickets'));
  const victim = await until(() => nodes.shop('a').leader());
  const survivors = NODES.filter((id) => id !== victim);
  const [first, second] = survivors.map((id) => nodes.shop(id)) as [Shop, Shop];
  narrator.say(`Nodes ${NODES.join(', ')} are up, and ${victim} leads.`);

  // The keys of a dead node move, and a new owner begins with full buckets. These keys stay.
  let keys = 0;
  const keyOfSurvivor = (prefix: string): Promise<string> =>
    until(async () => {
      const key = `${prefix}-${++keys}`;
      return survivors.includes((await first.ownerOf(key)) ?? victim) && key;
    });
  const user = await keyOfSurvivor('user');
  const owners = await on(NODES, (shop) => until(() => shop.ownerOf(user)));
  check(
    'hashring',
    new Set(owners).size === 1,
    `the nodes name ${owners.join(', ')} as the owner of ${user}`,
  );

  // Until the nodes are connected to the key's owner, each of them loads it.
  const loads = async () => (await on(NODES, (shop) => shop.loads())).reduce((a, b) => a + b);
  const price = await until(async () => {
    const [key, before] = [await keyOfSurvivor('price'), await loads()];
    await on(NODES, (shop) => shop.readCached(key));
    return (await loads()) === before + 1 && key;
  });
  narrator.say(`All three have cached ${price}, which was loaded once.`);

  const { epoch } = await until(() => first.ring());
  await until(() => nodes.shop(victim).admit(user));
  const question = await nodes.shop(victim).addNote(`${victim}: who ships ${ORDER}?`);
  await until(async () =>
    (await on(survivors, (shop) => shop.notes())).every(({ length }) => length === 1),
  );
  await nodes.shop(victim).placeOrder(ORDER);
  await until(() => first.awaitsPayment(ORDER));
  narrator.say(
    `${victim} has admitted ${user} once, written a note, and reserved the item of ${ORDER}.`,
  );

  await nodes.kill(victim);
  narrator.say(`\nKilled ${victim}.`);

  tickets.push(...(await on(survivors, (shop) => shop.increment('tickets'))));
  check(
    'raft',
    isDeepStrictEqual(tickets.toSorted(), [1, 2, 3, 4, 5]),
    `five increments, two of them after the kill, returned ${tickets.join(', ')}`,
  );

  await first.pay(ORDER, true);
  const outcome = await second.outcome(ORDER);
  const reserved = await second.read(RESERVED);
  const isShipped = outcome !== 'compensated' && survivors.includes(outcome.ship);
  const steps =
    outcome === 'compensated'
      ? 'was compensated'
      : `was reserved by ${outcome.reserve} and shipped by ${outcome.ship}`;
  check('saga', isShipped && reserved === 1, `${ORDER} ${steps}; reservations: ${reserved}`);

  const raised = await until(() => first.incrementCached(price));
  const prices = await on(survivors, (shop) => shop.readCached(price));
  check(
    'cache',
    prices.every((each) => each === raised),
    `after ${price} rose from 0 to ${raised}, the survivors read ${prices.join(' and ')}`,
  );

  // Tokens that were on lease to the dead node are lost, so fewer than the limit may be allowed.
  let allowed = 1;
  const requests = 2 * LIMIT.limit;
  for (let i = 0; i < requests; i += 1) {
    const shop = i % 2 === 0 ? first : second;
    const decision = await until(async () => ({ isAllowed: await shop.admit(user) }));
    if (decision.isAllowed) allowed += 1;
  }
  // One change drops the dead node. On a stalled machine there are more, which may move the key.
  const moves = Math.max(0, (await until(() => first.ring())).epoch - epoch - 1);
  check(
    'ratelimit',
    allowed > 1 && allowed <= LIMIT.limit * (1 + moves),
    `${allowed} of ${requests + 1} requests on three nodes were allowed, with a limit of ${LIMIT.limit}`,
  );

  const replies = await on(survivors, (shop, id) => shop.addNote(`${id}: I can`));
  const areLater = replies.every((reply) => compareTimestamps(question, reply) < 0);
  check(
    'clock',
    areLater,
    `both replies are stamped ${areLater ? 'after' : 'not after'} the note of ${victim}`,
  );

  await nodes.start(victim);
  narrator.say(`\nRestarted ${victim} from its files.`);

  const count = await nodes.shop(victim).read('tickets');
  check(
    'storage-lsm',
    count === tickets.length,
    `${victim} reads ${count} tickets from its LSM tree`,
  );
  const stored = await nodes.shop(victim).outcome(ORDER);
  check(
    'storage-btree',
    isDeepStrictEqual(stored, outcome),
    `${victim} reads ${JSON.stringify(stored)} from its B+tree`,
  );
  const boards = await until(async () => {
    const all = await on(NODES, (shop) => shop.notes());
    return all.every(({ length }) => length === 3) && all;
  });
  const texts = boards[0]!.map(({ text }) => text);
  check(
    'crdt',
    boards.every((board) => isDeepStrictEqual(board, boards[0])),
    `the three boards read ${JSON.stringify(texts)}`,
  );

  // One survivor retires. The other raises a price throughout, which the restarted node reads.
  const [staying, retiring] = survivors as [string, string];
  const load = { isOn: true, writes: 0, wrong: 0 };
  const loading = (async () => {
    while (load.isOn) {
      const written = await unlessUnavailable(first.incrementCached('busy'));
      load.writes += 1;
      const read = await nodes.shop(victim).readCached('busy');
      if (written !== undefined && (written !== load.writes || read !== written)) load.wrong += 1;
      await nodes.sleep(POLL_MS);
    }
  })();
  const replacing = (async () => {
    await nodes.start(NEWCOMER);
    narrator.say(`\n${NEWCOMER} has joined under load.`);
    await first.retire(retiring);
    await nodes.stop(retiring);
    narrator.say(`${retiring} has retired.`);
    load.isOn = false;
  })();
  await Promise.all([loading, replacing]);
  const remaining = [staying, victim, NEWCOMER].sort();
  await until(async () =>
    (await on(remaining, (shop) => shop.ring())).every((ring) =>
      isDeepStrictEqual(ring?.nodes, remaining),
    ),
  );
  const writes = await nodes.shop(NEWCOMER).read('busy');
  check(
    'raft/ring',
    load.wrong === 0 && writes === load.writes,
    `the ring is ${remaining.join(', ')}; ${NEWCOMER} reads ${writes} of ${load.writes} writes, and ${load.wrong} reads were stale`,
  );

  await Promise.all(remaining.map((id) => nodes.stop(id)));
  narrator.say(`\n${remaining.join(', ')} have stopped.`);
}
