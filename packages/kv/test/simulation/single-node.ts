/**
 * One seeded run of `openKv` under power loss, process crashes, disk errors and a full disk.
 *
 * Clients increment two counters in one conditional batch, append tokens with `update`, and put and
 * delete a third key. Whatever a read, a watch or an acknowledgement has shown must never be undone.
 */
import { sleep } from '@ds/clock';
import { chaos, drawFaults, drawOne, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import type { FileSystem, KeyValueStore } from '@ds/storage';
import { openBtreeStore } from '@ds/storage-btree';
import { openLsmStore } from '@ds/storage-lsm';
import { Bookmark, type Entry, type Kv, openKv, textKv, update } from '../../src/index.ts';

export interface SingleNodeRun {
  readonly hash: string;
  readonly events: number;
  readonly crashes: number;
  readonly acknowledged: number;
  readonly conflicts: number;
}

type OpenEngine = (options: {
  directory: string;
  fileSystem: FileSystem;
  logPreallocateBytes: number;
}) => Promise<KeyValueStore>;
type Text = Kv<string, string>;
const CHAOS_MS = 1500;
const DISK_ERRORS = ['KV_FAILED', 'KV_UNCERTAIN', 'KV_UNAVAILABLE', 'STORAGE_IO', 'STORAGE_FULL'];
const codeOf = (error: unknown): string => (error as { code?: string }).code ?? '';

/** @param plant wraps the engine, to plant a bug */
export async function runSingleNode(
  seed: number,
  plant: (store: KeyValueStore) => KeyValueStore = (store) => store,
): Promise<SingleNodeRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'), { staleTails: true, failingDisks: true });
  const openEngine = drawOne<OpenEngine>(seededRandom(seed, 'engine'), [
    openLsmStore,
    openBtreeStore,
  ]);
  // With a slow disk, power loss is likely to hit a write in flight.
  const world = new World({
    seed,
    disk: { ...faults.disk, sync: { minMs: 2, meanMs: 20, maxMs: 100 } },
  });
  const oracle = new Oracle();

  async function open({ fileSystem, clock, random }: NodeEnvironment): Promise<Text> {
    for (;;) {
      let store: KeyValueStore | undefined;
      try {
        store = await openEngine({ fileSystem, directory: 'kv', logPreallocateBytes: 32 * 1024 });
        return textKv(await openKv({ store: plant(store), clock, random }));
      } catch (error) {
        if (!DISK_ERRORS.includes(codeOf(error))) throw error;
        await Promise.allSettled([store?.close()]);
        await sleep(clock, 20);
      }
    }
  }

  try {
    const node = world.addNode('kv', async (environment) => {
      const kv = await open(environment);
      await oracle.guard(() => oracle.verify(kv));
      void oracle.guard(() => oracle.watch(kv));
      for (let client = 0; client < 4; client += 1) void oracle.drive(kv, environment);
      return {};
    });
    const storm = chaos(world, {
      ...faults.chaos,
      crashEveryMs: 400,
      nodes: ['kv'],
      maxDown: 1,
      durationMs: CHAOS_MS,
      downMs: 20,
    });
    await world.runFor(CHAOS_MS);
    storm.stop();
    await world.runUntil(() => node.state === 'running', { withinMs: 60_000 });
    await world.runFor(200);
    if (oracle.violations.length > 0) throw oracle.violations[0];
    const { events, crashes } = world.counts();
    const { acknowledged, conflicts } = oracle;
    return { hash: world.traceHash(), events, crashes, acknowledged, conflicts };
  } finally {
    await Promise.allSettled([world.close()]);
  }
}

class Oracle {
  readonly violations: unknown[] = [];
  acknowledged = 0;
  conflicts = 0;
  /** The highest counter value that any caller has seen. */
  #floor = 0;
  #nextToken = 0;
  readonly #bookmark = new Bookmark();
  readonly #values = new Map<string, string>();
  readonly #incrementsTo = new Set<number>();
  readonly #appended = new Set<string>();
  readonly #rejected = new Set<string>();

  /** Records every error that the faults do not explain. */
  async guard(step: () => Promise<void>): Promise<void> {
    try {
      await step();
    } catch (error) {
      if (codeOf(error) === 'KV_CONFLICT') this.conflicts += 1;
      else if (!DISK_ERRORS.includes(codeOf(error))) this.violations.push(error);
    }
  }

  async drive(kv: Text, environment: NodeEnvironment): Promise<void> {
    const { clock, random } = environment;
    const steps = [
      () => this.#increment(kv),
      () => this.#append(kv, environment),
      () => this.#overwrite(kv, random() < 0.3),
      () => this.verify(kv),
    ];
    for (;;) {
      await this.guard(drawOne(random, steps));
      await sleep(clock, 1 + 30 * random());
    }
  }

  async watch(kv: Text): Promise<void> {
    for await (const change of kv.watch('')) if (change.type === 'put') this.#saw(change);
  }

  async verify(kv: Text): Promise<void> {
    const floor = this.#floor;
    const appended = [...this.#appended];
    const { entries } = await kv.range({}, { bookmark: this.#bookmark });
    const state = Object.fromEntries(entries.map(({ key, value }) => [key, value]));
    assert(state.a === state.b, `a batch was torn: ${state.a} and ${state.b}`);
    assert(Number(state.a ?? 0) >= floor, `the counter fell from ${floor} to ${state.a}`);
    const list = state.list?.split(' ') ?? [];
    const tokens = new Set(list);
    assert(tokens.size === list.length, 'an update was applied twice');
    assert(
      appended.every((token) => tokens.has(token)),
      'an acknowledged update was lost',
    );
    assert(!list.some((token) => this.#rejected.has(token)), 'a rejected update was applied');
    for (const entry of entries) this.#saw(entry);
  }

  async #increment(kv: Text): Promise<void> {
    const entry = await kv.get('a');
    const next = Number(entry?.value ?? 0) + 1;
    const value = String(next);
    const version = await kv.batch([
      { type: 'put', key: 'a', value, if: entry ? { version: entry.version } : 'absent' },
      { type: 'put', key: 'b', value },
    ]);
    assert(!this.#incrementsTo.has(next), `two increments to ${next} were acknowledged`);
    this.#incrementsTo.add(next);
    this.acknowledged += 1;
    this.#saw({ key: 'a', value, version });
  }

  async #append(kv: Text, { clock, random }: NodeEnvironment): Promise<void> {
    const token = String(this.#nextToken++);
    try {
      await update(kv, 'list', (list) => (list ? `${list} ${token}` : token), { clock, random });
    } catch (error) {
      if (codeOf(error) !== 'KV_UNCERTAIN') this.#rejected.add(token);
      throw error;
    }
    this.#appended.add(token);
    this.acknowledged += 1;
  }

  async #overwrite(kv: Text, isDelete: boolean): Promise<void> {
    if (isDelete) return kv.delete('c');
    const value = String(this.#nextToken++);
    this.#saw({ key: 'c', value, version: await kv.put('c', value) });
  }

  #saw({ key, value, version }: Entry<string, string>): void {
    const id = `${key}@${version}`;
    assert((this.#values.get(id) ?? value) === value, `version ${id} recurred with another value`);
    this.#values.set(id, value);
    if (key === 'a') this.#floor = Math.max(this.#floor, Number(value));
  }
}

function assert(holds: boolean, violation: string): void {
  if (!holds) throw new Error(violation);
}
