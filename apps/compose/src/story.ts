/** What the demo does: uses every package, kills the Raft leader and a web process, replaces a node, and checks each guarantee. */
import { isDeepStrictEqual } from 'node:util';
import { compareTimestamps } from '@ds/clock';
import type { Deployment } from './deployment.ts';
import { LIMIT, NEWCOMER, NODES, RESERVED } from './rules.ts';
import type { Shop } from './shop.ts';
import { unlessUnavailable } from './storefront.ts';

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
const WEB_ORDER = 'order-18';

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

  // Two web processes start, and one is killed while it has an open order and a cached price.
  await Promise.all(['web-1', 'web-2'].map((id) => nodes.startWeb(id)));
  const [doomed, lasting] = [nodes.storefront('web-1'), nodes.storefront('web-2')];
  const watching = lasting.watchUntil('visits', 3);
  const cached = await Promise.all([doomed, lasting].map((web) => web.readCached('offer')));
  await doomed.increment('visits');
  await doomed.placeOrder(WEB_ORDER);
  await nodes.kill('web-1');
  narrator.say(`\nweb-1 and web-2 have started. web-1 placed ${WEB_ORDER}, and was killed.`);

  await lasting.pay(WEB_ORDER, true);
  const webOutcome = await lasting.outcome(WEB_ORDER);
  check(
    'web: saga',
    webOutcome !== 'compensated' && NODES.includes(webOutcome.ship),
    `web-2 paid ${WEB_ORDER}, and reads ${JSON.stringify(webOutcome)}`,
  );

  const offer = await until(() => first.incrementCached('offer'));
  const reread = await lasting.readCached('offer');
  check(
    'web: cache',
    reread === offer,
    `after a node raised the offer from ${cached[0]} to ${offer}, web-2 reads ${reread}`,
  );
  await first.increment('visits');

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

  // Neither web process was given the newcomer's name or address.
  await nodes.startWeb('web-3');
  const latest = nodes.storefront('web-3');
  await latest.increment('visits');
  const visits = await watching;
  const { nodes: listed } = await until(() => latest.ring());
  narrator.say(`\nweb-3 has started, and its ring is ${listed.join(', ')}.`);
  check(
    'web: watch',
    visits.every((each, i) => each > (visits[i - 1] ?? -1)) && visits.at(-1) === 3,
    `while a node was replaced, web-2 saw the visits rise: ${visits.join(', ')}`,
  );

  await Promise.all(['web-2', 'web-3'].map((id) => nodes.stop(id)));
  await Promise.all(remaining.map((id) => nodes.stop(id)));
  narrator.say(`\nThe web processes and ${remaining.join(', ')} have stopped.`);
}
