/** A cluster's report as tables of text, for the status page and the command. */
import type { AlterationInfo, StoreStatus } from '../../interfaces/store.ts';
import type { Overview } from './overview.ts';

/** The first row has the headings. */
export type Table = readonly (readonly string[])[];

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB'];

export function showBytes(bytes: number): string {
  const power = Math.min(UNITS.length - 1, Math.floor(Math.log10(Math.max(bytes, 1)) / 3));
  return `${(bytes / 1000 ** power).toFixed(power === 0 ? 0 : 1)} ${UNITS[power]}`;
}

/** Such as `copying, 1200 keys`. */
export function showAlteration({ phase, keys, isCancelled }: AlterationInfo): string {
  if (isCancelled) return 'undoing';
  return keys === 0 ? phase : `${phase}, ${keys} keys`;
}

export function membersTable({ members, leader }: Overview): Table {
  const rows = members.map((member) => {
    const role = member.name === leader ? 'leader' : member.isVoter ? 'voter' : 'non-voter';
    const state = [
      member.isReachable ? 'up' : 'unreachable',
      ...(member.isDraining ? ['draining'] : []),
    ];
    const { name, address, zone, replicas, lag = '-', disk } = member;
    const sizes = [disk?.bytes, disk?.freeBytes].map((n) => (n === undefined ? '-' : showBytes(n)));
    const place = [name, address || '-', zone ?? '-'];
    return [...place, role, state.join(', '), String(replicas), String(lag), ...sizes];
  });
  return [
    ['Member', 'Address', 'Zone', 'Role', 'State', 'Replicas', 'Lag', 'Disk', 'Free'],
    ...rows,
  ];
}

/** For each shard, how many of the replicas that it should have are serving. */
function servingByShard({ shards, replicas }: StoreStatus): { serving: number; placed: number }[] {
  return shards.map(({ shard, members }) => {
    const own = replicas.filter((each) => each.shard === shard && members.includes(each.member));
    return { serving: own.filter(({ isServing }) => isServing).length, placed: members.length };
  });
}

/** Such as `5 of 6`. */
export function servingOf(store: StoreStatus): string {
  const shards = servingByShard(store);
  const serving = shards.reduce((sum, shard) => sum + shard.serving, 0);
  return `${serving} of ${shards.reduce((sum, { placed }) => sum + placed, 0)}`;
}

/** One word for a store's health. Its `state` is only about the placement. */
export function conditionOf(store: StoreStatus): string {
  const { state, problems, alteration, definition } = store;
  if (state === 'creating') return state;
  if (problems.length === 0) return alteration ? 'altering' : state;
  // What the other topologies need depends on their mode, and on the level of each call.
  const needsMajority = definition.topology === 'raft' && state === 'ready';
  const isDown = servingByShard(store).some(
    ({ serving, placed }) => serving <= (needsMajority ? placed / 2 : 0),
  );
  return isDown && !alteration ? 'unavailable' : 'degraded';
}

export function storesTable({ stores }: Overview): Table {
  const rows = stores.map((store) => {
    const { name, definition, alteration, diskBytes } = store;
    const bytes = diskBytes ?? store.replicas.reduce((sum, replica) => sum + replica.bytes, 0);
    // Emptied shards, which remain for the change feed, do not count.
    const shards = definition.shards ?? store.shards.length;
    const state = alteration ? `altering (${showAlteration(alteration)})` : conditionOf(store);
    return [name, definition.topology, String(shards), state, servingOf(store), showBytes(bytes)];
  });
  return [['Store', 'Topology', 'Shards', 'State', 'Serving', 'Disk'], ...rows];
}

export function objectStoresTable({ objectStores = [], members }: Overview): Table {
  const isDegraded = members.some(({ hostsStores, isReachable }) => hostsStores && !isReachable);
  const rows = objectStores.map(({ name, replicas, diskBytes, lastRepair }) => {
    const lost = lastRepair?.lost.length;
    const state = lost ? 'damaged' : isDegraded ? 'degraded' : 'ready';
    const checked = lastRepair ? `${Math.round(lastRepair.ageMs / 1_000)} s ago` : 'not yet';
    const counts = [lost, replicas, lastRepair?.chunks].map((count) => String(count ?? '-'));
    return [name, state, ...counts, showBytes(diskBytes), checked];
  });
  return [['Object store', 'State', 'Lost', 'Replicas', 'Chunks', 'Disk', 'Checked'], ...rows];
}

export function queuesTable({ queues = [] }: Overview): Table {
  const rows = queues.map(({ name, counts, isPaused }) => {
    const state = counts ? (isPaused ? 'paused' : 'active') : 'unreadable';
    const { waiting, delayed, leased, dead, completed } = counts ?? {};
    return [name, state, ...[waiting, delayed, leased, dead, completed].map((n) => `${n ?? '-'}`)];
  });
  return [['Queue', 'State', 'Waiting', 'Delayed', 'Leased', 'Dead', 'Completed'], ...rows];
}

/** The lag is that of the slowest group. */
export function topicsTable({ topics = [] }: Overview): Table {
  const rows = topics.map(({ name, partitions, messages, groups }) => {
    const lag = groups.length === 0 ? '-' : Math.max(...groups.map((group) => group.lag));
    return [name, partitions, messages, groups.length, lag].map(String);
  });
  return [['Topic', 'Partitions', 'Messages', 'Groups', 'Lag'], ...rows];
}

/** The tables of object stores, queues, topics and sagas, without those that have no rows. */
export function inventoryTables(overview: Overview): Table[] {
  const states = Object.entries(overview.sagas ?? {}).filter(([, count]) => count > 0);
  const sagas = [['Sagas', 'Count'], ...states.map((row) => row.map(String))];
  const tables = [objectStoresTable(overview), queuesTable(overview), topicsTable(overview), sagas];
  return tables.filter((table) => table.length > 1);
}

export function replicasTable({ shards, replicas }: StoreStatus): Table {
  const rows = shards.flatMap(({ shard, members, joining, leaving }) =>
    [...new Set([...members, ...leaving])].map((member) => {
      const replica = replicas.find((each) => each.shard === shard && each.member === member);
      const move = joining.includes(member)
        ? 'joining'
        : leaving.includes(member)
          ? 'leaving'
          : '-';
      const size = replica ? showBytes(replica.bytes) : '-';
      return [String(shard), member, replica?.role ?? 'unknown', move, size];
    }),
  );
  return [['Shard', 'Member', 'Role', 'Move', 'Disk'], ...rows];
}
