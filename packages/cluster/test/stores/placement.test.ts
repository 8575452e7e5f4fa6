import { drawInteger, drawOne, seededRandom } from '@ds/sim';
import { expect, it } from 'vitest';
import type { MemberSpace } from '../../src/member/health/member-health.ts';
import { RELEASE } from '../../src/releases/features.ts';
import {
  type HostRecord,
  leaversOf,
  proposed,
  retired,
  type StoreRecord,
  settled,
} from '../../src/stores/catalog-records.ts';
import {
  commonRelease,
  hasSuccessor,
  type Layout,
  nextPlacement,
  placeStore,
} from '../../src/stores/control-plane/placement.ts';
import { checkDefinition } from '../../src/stores/definition.ts';

const MIB = 2 ** 20;

/** The control plane of a cluster in which every move finishes immediately. */
class Model implements Layout {
  readonly hosts = new Map<string, HostRecord>();
  readonly stores = new Map<string, StoreRecord>();
  readonly down = new Set<string>();
  readonly space = new Map<string, MemberSpace>();
  readonly measuring = new Set<string>();
  members: string[] = [];
  isMeasuring = (member: string): boolean => this.measuring.has(member);
  spaceOf = (member: string) => this.space.get(member);
  isAlive = (member: string): boolean => !this.down.has(member);
  isLost = (member: string): boolean => this.down.has(member);

  join(name: string, zone?: string): void {
    this.members.push(name);
    this.hosts.set(name, { name, merges: [], state: 'active', ...(zone && { zone }) });
  }

  create(name: string, given: object): void {
    const definition = checkDefinition(given);
    const shards = placeStore(definition, this)!;
    this.stores.set(name, { name, id: name, definition, isReady: true, shards });
  }

  plan(name: string): StoreRecord {
    const next = nextPlacement(this.stores.get(name)!, this);
    this.stores.set(name, next);
    return next;
  }

  converge(): void {
    for (let round = 0, isDone = false; !isDone; round += 1) {
      expect(round, 'rounds of planning').toBeLessThan(200);
      isDone = true;
      for (const [name, before] of this.stores) {
        const after = this.plan(name);
        isDone &&= after === before;
        const shards = after.shards.map((each) => leaversOf(each).reduce(retired, settled(each)));
        this.stores.set(name, { ...after, shards });
      }
    }
  }
}

it('planning ends with every shard complete, spread over zones and off draining members', () => {
  for (let seed = 1; seed <= 60; seed += 1) {
    const random = seededRandom(seed, 'placement');
    const zones = seed % 2 === 0 ? ['x', 'y', 'z'] : [undefined];
    const model = new Model();
    for (const name of 'abc') model.join(name, drawOne(random, zones));
    for (const topology of ['raft', 'leaderless', 'chain']) {
      model.create(topology, { topology, shards: drawInteger(random, 1, 9) });
    }
    for (const name of 'defgh'.slice(0, drawInteger(random, 2, 5))) {
      model.join(name, drawOne(random, zones));
    }
    model.hosts.set('a', { ...model.hosts.get('a')!, state: 'draining' });
    model.converge();
    const active = model.members.slice(1);
    const zonesOf = (members: readonly string[]): number =>
      new Set(members.map((id) => model.hosts.get(id)!.zone ?? id)).size;
    for (const { shards } of model.stores.values()) {
      for (const { members } of shards) {
        expect(new Set(members).size, `seed ${seed}`).toBe(3);
        expect(members, `seed ${seed}`).not.toContain('a');
        expect(zonesOf(members), `seed ${seed}`).toBe(Math.min(3, zonesOf(active)));
      }
      if (zones.length > 1) continue;
      const loads = active.map((id) => shards.filter(({ members }) => members.includes(id)).length);
      expect(Math.max(...loads) - Math.min(...loads), `seed ${seed}`).toBeLessThanOrEqual(1);
    }
  }
});

it('a member that is down keeps its replicas, and a move to one is cancelled', () => {
  const model = new Model();
  for (const name of 'abc') model.join(name);
  model.create('s', { topology: 'leaderless' });
  model.join('d');
  model.down.add('a');
  expect(model.plan('s').shards[0]).toMatchObject({ epoch: 1, members: ['a', 'b', 'c'] });
  model.down.clear();
  model.hosts.set('a', { ...model.hosts.get('a')!, state: 'draining' });
  expect(model.plan('s').shards[0]).toMatchObject({ epoch: 2, members: ['d', 'b', 'c'] });
  model.down.add('d');
  expect(model.plan('s').shards[0]).toMatchObject({ epoch: 3, members: ['a', 'b', 'c'] });
});

it('a leaderless shard grows with the cluster, and drops a new member that fails', () => {
  const model = new Model();
  model.join('a');
  model.create('s', { topology: 'leaderless' });
  model.join('b');
  expect(model.plan('s').shards[0]).toMatchObject({ members: ['a', 'b'], settled: ['a'] });
  model.down.add('b');
  expect(model.plan('s').shards[0]).toMatchObject({ epoch: 3, members: ['a'] });
});

it('a store is not placed on a minority of its replicas', () => {
  const model = new Model();
  model.join('a');
  model.members.push('old', 'older');
  expect(placeStore(checkDefinition({ topology: 'raft' }), model)).toBeUndefined();
});

it.each([8, 64])('the preferred leaders of %i Raft shards are spread evenly', (shards) => {
  const model = new Model();
  for (const name of 'abc') model.join(name);
  model.create('s', { topology: 'raft', shards });
  model.converge();
  const leaders = model.stores.get('s')!.shards.map(({ members }) => members[0]);
  const counts = model.members.map((member) => leaders.filter((id) => id === member).length);
  expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
});

it.each([
  // A higher number would leave the store without hosts after a rollback to 0.8.0.
  [[RELEASE, RELEASE], 8],
  [[RELEASE, 7], 7],
  [[RELEASE + 1, RELEASE + 1], 8],
  [[RELEASE, undefined], undefined],
])('members of the releases %j give a Raft store the release %s', (releases, expected) => {
  const model = new Model();
  for (const [i, release] of releases.entries()) {
    const name = `m${i}`;
    model.join(name);
    model.hosts.set(name, { ...model.hosts.get(name)!, ...(release && { release }) });
  }
  expect(commonRelease(model)).toBe(expected);
});

it('a replica leaves a full disk, but only for a member that has room for it', () => {
  const model = new Model();
  const join = (name: string, roomBytes: number, bytes = 0): void => {
    model.join(name);
    model.space.set(name, { isFull: false, roomBytes, largestReplicas: [{ key: 's/0', bytes }] });
  };
  const holders = (): string[] => {
    model.converge();
    return [...model.stores.get('s')!.shards[0]!.members].sort();
  };
  join('small', 1_000 * MIB);
  for (const name of ['a', 'b', 'c']) join(name, 1e6 * MIB, 500 * MIB);
  model.create('s', { topology: 'raft' });
  expect(holders()).toEqual(['a', 'b', 'c']);
  model.space.set('b', { ...model.space.get('b')!, isFull: true, roomBytes: 0 });
  expect(holders()).toEqual(['a', 'b', 'c']);
  join('large', 2_000 * MIB);
  expect(holders()).toEqual(['a', 'c', 'large']);
});

const FULL: MemberSpace = { isFull: true, roomBytes: 0, largestReplicas: [] };

it('a full disk costs a shard no zone', () => {
  const model = new Model();
  for (const [name, zone] of ['ax', 'by', 'cz', 'dx']) model.join(name!, zone);
  const zones = (name: string) => {
    model.converge();
    const { members } = model.stores.get(name)!.shards[0]!;
    return members.map((member) => model.hosts.get(member)!.zone).sort();
  };
  model.create('moved', { topology: 'raft' });
  model.create('shrunk', { topology: 'raft', replicas: 4 });
  model.space.set('c', FULL);
  const shrunk = model.stores.get('shrunk')!;
  model.stores.set('shrunk', { ...shrunk, definition: checkDefinition({ topology: 'raft' }) });
  expect(zones('moved')).toEqual(['x', 'y', 'z']);
  expect(zones('shrunk')).toEqual(['x', 'y', 'z']);
  model.join('e', 'z');
  model.converge();
  expect(model.stores.get('moved')!.shards[0]!.members).toContain('e');
});

it('a new member takes what fits, counting each shard with its logs, and the moves in progress', () => {
  const model = new Model();
  const small = Array.from({ length: 7 }, (_, shard) => ({
    key: `small/${shard}`,
    bytes: 10 * MIB,
  }));
  const largestReplicas = [{ key: 'large/0', bytes: 400 * MIB }, ...small];
  for (const name of 'abc') {
    model.join(name);
    model.space.set(name, { isFull: false, roomBytes: 1_000, largestReplicas });
  }
  model.create('large', { topology: 'raft' });
  model.create('small', { topology: 'raft', shards: 16 });
  model.join('d');
  model.space.set('d', { isFull: false, roomBytes: 95 * MIB, largestReplicas: [] });
  const movingToD = (name: string) =>
    model.plan(name).shards.filter(({ members }) => members.includes('d')).length;
  expect([movingToD('large'), movingToD('small'), movingToD('small')]).toEqual([0, 2, 2]);
});

/** Three members with two shards, and a fourth to which one of them should move. */
function grownModel(): Model {
  const model = new Model();
  for (const name of 'abc') model.join(name);
  model.create('s', { topology: 'raft', shards: 2 });
  model.join('d');
  model.space.set('a', { isFull: false, roomBytes: 1_000, largestReplicas: [] });
  return model;
}

const holds = ({ shards }: StoreRecord, member: string): boolean =>
  shards.some(({ members }) => members.includes(member));

it.each(['d', 'abc'])('no replica moves by choice until %s have measured their disks', (names) => {
  const model = grownModel();
  for (const name of names) model.measuring.add(name);
  expect(holds(model.plan('s'), 'd')).toBe(false);
  model.measuring.clear();
  expect(holds(model.plan('s'), 'd')).toBe(true);
});

it('a move to a disk that fills is cancelled', () => {
  const model = grownModel();
  expect(holds(model.plan('s'), 'd')).toBe(true);
  model.space.set('d', FULL);
  const store = model.plan('s');
  for (const { members } of store.shards) expect([...members].sort()).toEqual(['a', 'b', 'c']);
  expect(model.plan('s')).toBe(store);
});

it('a drain that has filled its target continues to a member with room', () => {
  const model = grownModel();
  model.hosts.set('c', { ...model.hosts.get('c')!, state: 'draining' });
  model.plan('s');
  model.space.set('d', FULL);
  expect(holds(model.plan('s'), 'd')).toBe(true);
  model.join('e');
  for (const { members } of model.plan('s').shards)
    expect([...members].sort()).toEqual(['a', 'b', 'e']);
});

it('a shard that lacks a replica gets none on a full disk, until that has space', () => {
  const model = new Model();
  for (const name of 'ab') model.join(name);
  model.create('s', { topology: 'raft' });
  model.join('c');
  model.space.set('c', FULL);
  expect(holds(model.plan('s'), 'c')).toBe(false);
  model.space.set('c', { ...FULL, isFull: false, roomBytes: 100 * MIB });
  expect(holds(model.plan('s'), 'c')).toBe(true);
});

it('only a member that is up, has space and lacks the shard can succeed another', () => {
  const model = new Model();
  for (const name of 'abc') model.join(name);
  model.create('s', { topology: 'raft' });
  const store = model.stores.get('s')!;
  for (const name of 'de') model.join(name);
  model.down.add('d');
  model.space.set('e', { isFull: true, roomBytes: 0, largestReplicas: [] });
  model.hosts.set('a', { ...model.hosts.get('a')!, state: 'draining' });
  expect(hasSuccessor(store, store.shards[0]!, 'a', model)).toBe(false);
  expect(model.plan('s').shards[0]!.members.toSorted()).toEqual(['a', 'b', 'c']);
  model.space.clear();
  expect(hasSuccessor(store, store.shards[0]!, 'a', model)).toBe(true);
});

it('a member gets no new replica of a shard until it has retired its former one', () => {
  const model = new Model();
  for (const name of 'abc') model.join(name);
  model.create('s', { topology: 'raft' });
  model.join('d');
  const store = model.stores.get('s')!;
  const shard = settled(proposed(store.shards[0]!, ['b', 'c', 'd']));
  model.stores.set('s', { ...store, shards: [shard] });
  model.hosts.set('d', { ...model.hosts.get('d')!, state: 'draining' });
  expect(model.plan('s').shards[0]!.members).not.toContain('a');
  model.stores.set('s', { ...store, shards: [retired(shard, 'a')] });
  expect(model.plan('s').shards[0]!.members).toContain('a');
});
