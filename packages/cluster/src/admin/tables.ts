/** A cluster's report as tables of text, for the status page and the command. */
import type { AlterationInfo, StoreStatus } from '../stores/store.ts';
import type { ClusterReport } from './health.ts';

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

export function membersTable({ members, leader }: ClusterReport): Table {
  const rows = members.map((member) => {
    const role = member.name === leader ? 'leader' : member.isVoter ? 'voter' : 'non-voter';
    const state = [
      member.isReachable ? 'up' : 'unreachable',
      ...(member.isDraining ? ['draining'] : []),
    ];
    const { name, address, zone, replicas } = member;
    return [name, address || '-', zone ?? '-', role, state.join(', '), String(replicas)];
  });
  return [['Member', 'Address', 'Zone', 'Role', 'State', 'Replicas'], ...rows];
}

export function storesTable({ stores }: ClusterReport): Table {
  const rows = stores.map((store) => {
    const placed = store.shards.reduce((sum, { members }) => sum + members.length, 0);
    const serving = store.replicas.filter(
      ({ shard, member, isServing }) => isServing && store.shards[shard]?.members.includes(member),
    );
    const bytes = store.replicas.reduce((sum, replica) => sum + replica.bytes, 0);
    const { name, definition, alteration } = store;
    // Emptied shards, which remain for the change feed, do not count.
    const shards = definition.shards ?? store.shards.length;
    const state = alteration ? `altering (${showAlteration(alteration)})` : store.state;
    const share = `${serving.length} of ${placed}`;
    return [name, definition.topology, String(shards), state, share, showBytes(bytes)];
  });
  return [['Store', 'Topology', 'Shards', 'State', 'Serving', 'Disk'], ...rows];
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
