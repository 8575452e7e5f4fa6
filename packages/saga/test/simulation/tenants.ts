/**
 * One tenant floods the workers, and other tenants then start a few sagas. The seed chooses what the sagas wait
 * for, how many tenants and workers there are, and when a worker is killed. A ledger outside checks:
 *
 *  1. The other tenants' sagas have all been called before the flood has had `MAX_OVERTAKING` further calls.
 *  2. No key of a throttle has more calls in a period than the limit.
 *  3. With a key for each user, a kill costs only the users whose sagas had a slot their permit.
 *  4. Every saga is called.
 */
import { sleep } from '@ds/clock';
import { type Journal, openJournal } from '@ds/journal';
import { drawOne, type NodeEnvironment, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { openSagas, type SagaContext, type Sagas, saga, throttle } from '../../src/index.ts';
import { distant } from './distant-journal.ts';

export type TenantsRun = Record<Wait | 'crowds' | 'kills', number>;

type Wait = (typeof WAITS)[number];

const WAITS = ['slots', 'one throttle', 'a key per user'] as const;
/** More users than a worker has counts in memory, and more tenants in a crowd than it has lines. */
const USERS = 360;
const CROWD = 140;
const FLOOD = 200;
const MAX_OVERTAKING = 60;
const MAX_RUNNING = 3;
const LEASE_MS = 1_500;
const SHARED = throttle('api', { limit: 20, per: 'second' });
const PER_USER = throttle('mail', { limit: 1, windowMs: 40_000 });

export async function runTenants(
  seed: number,
  wait: Wait = WAITS[seed % WAITS.length]!,
): Promise<TenantsRun> {
  const world = new World({ seed });
  try {
    return await run(world, wait);
  } finally {
    await world.close();
  }
}

async function run(world: World, wait: Wait): Promise<TenantsRun> {
  const random = world.fork('tenants');
  const workers = drawOne(random, [['w1'], ['w1', 'w2', 'w3']]);
  const isCrowd = random() < 0.4;
  // Among several workers, the flood would go on while the other tenants' sagas wait for the takeover.
  const kill = drawOne(random, ['never', 'before', workers.length === 1 ? 'after' : 'before']);
  // The sagas without a tenant take turns too.
  const flooder = drawOne(random, [undefined, 'acme', 'zeta']);

  const throttleOf = (user: string) =>
    ({ slots: undefined, 'one throttle': SHARED, 'a key per user': PER_USER.for(user) })[wait];
  const calls: { id: string; user: string; atMs: number }[] = [];
  const store = new MemoryStore();
  const database = world.addNode('database', ({ clock }) => openJournal({ store, clock }));
  await world.runFor(1);

  const open = (host: NodeEnvironment): Promise<Sagas> => {
    const { clock, self } = host;
    const job = saga('job', (ctx: SagaContext, user: string) =>
      ctx.step('call', {
        throttle: throttleOf(user),
        run() {
          calls.push({ id: ctx.sagaId, user, atMs: world.now });
          return sleep(clock, 100 * workers.length);
        },
      }),
    );
    const journal = { ...distant(database.handle, host), store: null } as unknown as Journal;
    const options = {
      journal,
      clock,
      random: host.random,
      leaseMs: LEASE_MS,
      maxRunning: MAX_RUNNING,
    };
    return openSagas({ ...options, sagas: self === 'web' ? [] : [job], onProblem() {} });
  };
  const nodes = [...workers, 'web'].map((id) => world.addNode(id, open));
  await world.runUntil(() => nodes.every(({ state }) => state === 'running'), { withinMs: 60_000 });
  await world.runFor(LEASE_MS);

  let [started, stored] = [0, 0];
  const start = (id: string, user: string, tenant: string | undefined): void => {
    started += 1;
    void nodes
      .at(-1)!
      .handle.startByName('job', id, user, { tenant })
      .then(() => (stored += 1));
  };
  const untilStored = () => world.runUntil(() => stored === started, { withinMs: 10_000 });
  const killIf = async (moment: string): Promise<void> => {
    if (kill !== moment) return;
    world.crash('w1');
    world.restart('w1');
    await world.runFor(2 * LEASE_MS);
  };

  const flood = wait === 'a key per user' ? USERS : FLOOD;
  for (let n = 0; n < flood; n += 1) start(`flood-${n}`, `user-${n}`, flooder);
  await untilStored();
  await world.runFor(500);
  await killIf('before');

  const before = calls.length;
  for (let n = 0; n < (isCrowd ? CROWD : 5); n += 1) {
    start(`light-${n}`, `guest-${n}`, isCrowd ? `tenant #${n}` : 'small');
  }
  // These users' second calls must wait for a whole period.
  for (let n = 0; n < 10; n += 1) start(`flood-again-${n}`, `user-${n}`, flooder);
  await untilStored();
  await killIf('after');

  const uncalled = (): number => started - new Set(calls.map(({ id }) => id)).size;
  for (let seconds = 0; uncalled() > 0; seconds += 1) {
    if (seconds === 90) throw new Error(`${uncalled()} sagas were never called`);
    await world.runFor(1_000);
  }

  for (const [name, own] of Map.groupBy(calls, ({ user }) => throttleOf(user)?.name)) {
    const { limit = Infinity, windowMs = 0 } = throttleOf(own[0]!.user) ?? {};
    const excess = own.find(
      ({ atMs }, at) => at >= limit && atMs - own[at - limit]!.atMs < windowMs,
    );
    if (excess) throw new Error(`${excess.id} exceeds the limit of ${name}`);
  }

  const isLate = ({ atMs }: { atMs: number }): boolean =>
    atMs >= calls[0]!.atMs + PER_USER.windowMs;
  const late = [...Map.groupBy(calls, ({ user }) => user).values()].filter(([first]) =>
    isLate(first!),
  );
  if (wait === 'a key per user' && late.length > (kill === 'never' ? 0 : MAX_RUNNING)) {
    throw new Error(`${late.length} users got their first call a period late`);
  }

  const isLight = ({ id }: { id: string }): boolean => id.startsWith('light');
  const timely = calls.slice(before).filter((call) => !isLate(call));
  const overtaking = timely
    .slice(0, timely.findLastIndex(isLight))
    .filter((call) => !isLight(call));
  if (overtaking.length > MAX_OVERTAKING) {
    throw new Error(`the other tenants waited for ${overtaking.length} calls of the flood`);
  }

  const counts = { crowds: Number(isCrowd), kills: Number(kill !== 'never') };
  return { slots: 0, 'one throttle': 0, 'a key per user': 0, [wait]: 1, ...counts };
}
