/**
 * What the availability simulation checks after a gray failure, besides the bound on waits. A cluster
 * that keeps returning to a bad link or disk stays within that bound, but stalls again and again.
 */
import type { Fault } from './faults.ts';
import type { Network } from './network.ts';

export const JSON_VALUES = { encoding: 'json' } as const;
/** A store with one replica, whose keys no other member protects. */
export const SINGLE_STORE = 'single';
/** Longer than a wrong clock takes to be noticed, and shorter than the larger clock errors. */
const SESSION_TTL_MS = 300_000;
const OBSERVED_MS = 20_000;
const WRITE_EVERY_MS = 400;
/** The first, one for each end to learn from, and a retry after the link has been avoided. */
const MAX_STALLS = 4;

export async function storeSession(network: Network): Promise<void> {
  const store = await network.run(network.at('a').store(SINGLE_STORE, { topology: 'single' }));
  await network.run(store.put('session', 'open', { ttlMs: SESSION_TTL_MS }));
}

export async function checkGrayFailure(network: Network, fault: Fault): Promise<void> {
  if (fault.narrow) await checkNarrowLink(network, fault.narrow);
  if (fault.slowDisk) await checkSlowDisk(network, fault.slowDisk);
  if (fault.wrongClock) await checkClock(network, fault.wrongClock, fault.restarted !== undefined);
}

async function checkNarrowLink(network: Network, ends: readonly string[]): Promise<void> {
  await keepWriting(network, ends[1]!, ' '.repeat(2_000), () => {
    if (network.stalls <= MAX_STALLS) return;
    throw network.world.violated('a failing link is avoided', `it stalled ${network.stalls} times`);
  });
}

async function checkSlowDisk(network: Network, slow: string): Promise<void> {
  const led = (): boolean[] => {
    const { cluster, shards } = network.leaders();
    return [cluster === slow, shards.includes(slow)];
  };
  let before = led();
  const hasResigned = [false, false];
  await keepWriting(network, network.members.find((id) => id !== slow)!, '', () => {
    const now = led();
    for (const [group, leads] of now.entries()) {
      hasResigned[group] ||= before[group]! && !leads;
      if (leads && hasResigned[group])
        throw network.world.violated('a slow disk is avoided', 'it leads again', slow);
    }
    before = now;
  });
}

async function keepWriting(
  network: Network,
  writer: string,
  value: string,
  check: () => void,
): Promise<void> {
  const { world } = network;
  const member = network.at(writer);
  const store = await network.run(member.store('s', undefined, JSON_VALUES));
  for (const endMs = world.now + OBSERVED_MS; world.now < endMs; check()) {
    // A write on a link that stalls may end as uncertain. The checks judge the link itself.
    void Promise.allSettled([store.put('observed', value), member.put('observed', value)]);
    await world.runFor(WRITE_EVERY_MS);
  }
}

async function checkClock(network: Network, wrong: string, hasRebooted: boolean): Promise<void> {
  const { world, members } = network;
  const check = (holds: boolean, text: string): void => {
    if (!holds) throw world.violated('one wrong clock is harmless', text, wrong);
  };
  if (hasRebooted) {
    // Until it has reached the others, and they have compared their clocks.
    await world.runFor(3_000);
    const single = await network.run(network.at(wrong).store(SINGLE_STORE));
    check((await network.run(single.get('session'))) !== undefined, 'it deleted a key at boot');
  }
  const replicas = network.at(wrong).stores.localStatus();
  const leadsShard = replicas.some(({ store, role }) => store === 's' && role === 'leader');
  check(!leadsShard && network.leaders().cluster !== wrong, 'it leads');
  for (const id of members) {
    const problems = network.at(id).status().problems!;
    check(problems.length === 1 && problems[0]!.node === wrong, `'${id}' does not report it`);
  }
  const store = await network.run(network.at(wrong).store('s', undefined, JSON_VALUES));
  await network.run(store.put('brief', 0, { ttlMs: 200 }));
  await world.runFor(250);
  check((await network.run(store.get('brief'))) === undefined, 'a key outlives its TTL');
  check((await network.run(store.get('lasting'))) !== undefined, 'a key has expired early');
}
