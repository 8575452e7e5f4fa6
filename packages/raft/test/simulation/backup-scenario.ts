/**
 * A generated program is backed up under writes, crashes and partitions, by its members and by a job. Then
 * all disks are lost, and one backup is restored under further faults. It checks:
 *  1. Every backup holds every command that was acknowledged before it began.
 *  2. Its state is that of a serial run of a prefix of the group's commands.
 *  3. The restored group continues from that state at unused indexes, and refuses the old client.
 */
import assert from 'node:assert/strict';
import { sleep } from '@ds/clock';
import { concat } from '@ds/internal';
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { openLsmStore } from '@ds/storage-lsm';
import type { Transport } from '@ds/transport';
import {
  backupRaftGroup,
  backupRaftMember,
  connectRaftGroup,
  type RaftMember,
  restoreRaftBackup,
  type TypedReader,
  type TypedTransaction,
} from '../../src/index.ts';
import { openApplyingMember } from '../applying-member.ts';

const MEMBERS = ['a', 'b', 'c'];
const CHAOS_MS = 5_000;
const KEYS = ['', '0', '7', 'length', 'ü€𝄞', 'a"b', 'k'.repeat(200)];

/** `history` lists the ids of the commands. */
type State = Record<string, unknown> & { history?: number[] };
type Command = { id: number; writes: [key: string, value?: unknown][] };
export type Member = RaftMember<Command, unknown, void, State>;

function onObject(state: State, { id, writes }: Command): void {
  (state.history ??= []).push(id);
  for (const [key, value] of writes) {
    if (value === undefined) delete state[key];
    else state[key] = value;
  }
}

function onStore(store: TypedTransaction<unknown>, { id, writes }: Command): void {
  store.put('history', [...((store.get('history') as number[] | undefined) ?? []), id]);
  for (const [key, value] of writes) {
    if (value === undefined) store.delete(key);
    else store.put(key, value);
  }
}

const STORE = {
  openStore: openLsmStore,
  query: (store: TypedReader<unknown>) =>
    Object.fromEntries([...store.range({})].map(({ key, value }) => [key, value])),
};

export const PROGRAMS: Readonly<Record<'object' | 'store' | 'applyObject' | 'applyStore', object>> =
  {
    object: { initial: {}, execute: onObject },
    store: { ...STORE, execute: onStore },
    applyObject: { initial: {}, apply: onObject },
    applyStore: { ...STORE, apply: onStore },
  };

/** Opens a member in the directory `data`. `options` include one of `PROGRAMS`. */
export function openMember(host: NodeEnvironment, options: object): Promise<Member> {
  const { transport, fileSystem, clock, random } = host;
  return openApplyingMember({
    ...{ members: MEMBERS, bootstrap: true, transport, fileSystem, clock, random, onProblem() {} },
    ...{ directory: 'data', segmentBytes: 2 ** 16, ...options },
  } as never);
}

export function restore(
  { self, fileSystem, clock, random }: NodeEnvironment,
  backup: Uint8Array,
  members: readonly string[] = MEMBERS,
): Promise<unknown> {
  const read = () => backup;
  return restoreRaftBackup({ read, directory: 'data', self, members, fileSystem, clock, random });
}

/** Runs the world until `promise` has settled. */
export async function finish<T>(world: World, promise: Promise<T>): Promise<T> {
  let isSettled = false;
  void Promise.allSettled([promise]).then(() => (isSettled = true));
  await world.runUntil(() => isSettled, { withinMs: 120_000 });
  return promise;
}

/** Starts or restarts a host with `program`, and runs the world until that has settled. */
export function runOn<T>(
  world: World,
  id: string,
  program: (host: NodeEnvironment) => T | Promise<T>,
): Promise<T> {
  const result = new Promise<T>((resolve) => {
    const start = (host: NodeEnvironment) => resolve(program(host));
    if (world.nodes.some((node) => node.id === id)) world.restart(id, start);
    else world.addNode(id, start);
  });
  return finish(world, result);
}

function generateValue(random: () => number, depth = 0): unknown {
  const choice = random();
  const children = () =>
    KEYS.filter(() => random() < 0.3).map((key) => [key, generateValue(random, depth + 1)]);
  if (choice < 0.2 && depth < 3) return children();
  if (choice < 0.4 && depth < 3) return Object.fromEntries(children());
  if (choice < 0.7) return 'é'.repeat(random() * (depth === 0 ? 4_000 : 10));
  return choice < 0.8 ? null : choice;
}

function generateCommand(id: number, random: () => number): Command {
  const keys = KEYS.filter(() => random() < 0.25);
  return {
    id,
    writes: keys.map((key) => (random() < 0.25 ? [key] : [key, generateValue(random)])),
  };
}

export interface BackupRun {
  readonly backups: number;
  /** Those during which a further command was acknowledged. */
  readonly underWrites: number;
}

export async function runBackups(seed: number): Promise<BackupRun> {
  const { network, disk } = drawFaults(seededRandom(seed, 'faults'));
  const random = seededRandom(seed, 'program');
  // In half of the runs, the date is too early to give an index.
  const world = new World({ seed, network, disk, wallMs: Date.UTC(random() < 0.5 ? 2001 : 2031) });
  const program = {
    ...Object.values(PROGRAMS)[seed % 4],
    ...{ snapshotEveryEntries: 8, compactionTailEntries: 2 },
    onProblem(problem: string) {
      if (/diverged|deterministic/.test(problem)) violations.push(new Error(problem));
    },
  };

  const commands: Command[] = [];
  const backups: { bytes: Uint8Array; acknowledgedBefore: number }[] = [];
  const violations: unknown[] = [];
  const running = new Map<string, Member>();
  let acknowledged = 0;
  let underWrites = 0;
  let isOver = false;

  async function keepBackingUp({ clock }: NodeEnvironment, take: () => AsyncIterable<Uint8Array>) {
    while (!isOver || backups.length === 0) {
      await sleep(clock, 2_500 * random());
      const acknowledgedBefore = acknowledged;
      try {
        backups.push({ bytes: await collect(take()), acknowledgedBefore });
        if (acknowledged > acknowledgedBefore) underWrites += 1;
      } catch (error) {
        if (Object(error).code !== 'RAFT_TRANSFER_FAILED') violations.push(error);
      }
    }
  }

  async function serve(host: NodeEnvironment): Promise<void> {
    running.delete(host.self);
    const member = await openMember(host, program);
    running.set(host.self, member);
    void keepBackingUp(host, () => backupRaftMember(member));
  }

  const connect = ({ transport, clock, random }: NodeEnvironment) =>
    connectRaftGroup<Member>({ members: MEMBERS, transport, clock, random, onProblem() {} });
  const stateAfter = (some: readonly Command[]): State => {
    const state = {};
    for (const command of some) onObject(state, command);
    return state;
  };

  try {
    for (const id of MEMBERS) world.addNode(id, serve);
    world.addNode('job', (host) => {
      const { clock, random } = host;
      // A small limit gives each backup several parts.
      const transport = withLimit(host.transport, 4_096);
      void keepBackingUp(host, () =>
        backupRaftGroup({ members: MEMBERS, transport, clock, random }),
      );
    });
    chaos(world, {
      nodes: MEMBERS,
      durationMs: CHAOS_MS,
      crashEveryMs: 1_500,
      partitionEveryMs: 1_000,
    });
    const oldClient = await runOn(world, 'writer', async (host) => {
      const client = connect(host);
      while (world.now < CHAOS_MS || backups.length === 0) {
        commands.push(generateCommand(commands.length, random));
        await client.propose(commands.at(-1)!);
        acknowledged += 1;
        await sleep(host.clock, 150 * random());
      }
      return client;
    });
    isOver = true;
    const usedIndex = Math.max(...[...running.values()].map((each) => each.status().lastIndex));
    for (const id of [...MEMBERS, 'job']) world.crash(id, { disk: 'lost' });

    let kept: Command[] = [];
    for (const { bytes, acknowledgedBefore } of backups) {
      const state = await runOn(world, 'clone', async (host) => {
        await restore(host, bytes, ['clone']);
        return (await openMember(host, { ...program, members: ['clone'] })).query();
      });
      world.crash('clone', { disk: 'lost' });
      kept = commands.slice(0, state.history?.length ?? 0);
      assert.ok(kept.length >= acknowledgedBefore, 'a backup lacks an acknowledged command');
      assert.deepEqual(state, stateAfter(kept));
    }

    await runOn(world, MEMBERS[seed % 3]!, (host) => restore(host, backups.at(-1)!.bytes));
    for (const id of MEMBERS) world.restart(id, serve);
    chaos(world, { nodes: MEMBERS, durationMs: 2_000, crashEveryMs: 500, partitionEveryMs: 800 });
    const added = generateCommand(-1, random);
    await runOn(world, 'new writer', (host) => connect(host).propose(added));
    await world.runFor(3_000);
    await world.runUntil(() => running.size === MEMBERS.length, { withinMs: 60_000 });

    await assert.rejects(finish(world, oldClient.propose(added)), { code: 'RAFT_WRONG_IDENTITY' });
    for (const member of running.values()) {
      assert.deepEqual(await finish(world, member.query()), stateAfter([...kept, added]));
      assert.ok(member.status().firstIndex > usedIndex, 'an index is used again');
    }
    assert.deepEqual(violations, []);
    return { backups: backups.length, underWrites };
  } finally {
    for (const { id } of world.nodes) world.crash(id);
    await world.close();
  }
}

export async function collect(backup: AsyncIterable<Uint8Array>): Promise<Uint8Array> {
  const chunks: Uint8Array[] = [];
  for await (const chunk of backup) chunks.push(chunk);
  return concat(...chunks);
}

function withLimit(transport: Transport, maxMessageBytes: number): Transport {
  return {
    self: transport.self,
    maxMessageBytes,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => transport.peers(),
    onPeer: (listener) => transport.onPeer(listener),
    status: () => transport.status(),
    close: () => transport.close(),
  };
}
