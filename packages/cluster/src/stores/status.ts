/** Combines the catalog with the reports of all reachable members. */
import type { StoreHost } from './host.ts';
import type { MemberReport } from './member-calls.ts';
import { type Layout, wantedReplicas } from './placement.ts';
import { infoOf, type StoreRecord } from './records.ts';
import type { MemberStatus, ReplicaStatus, StoresStatus } from './store.ts';

export async function statusOf(host: StoreHost, signal: AbortSignal): Promise<StoresStatus> {
  const { node, transport } = host.parts;
  const isFresh = host.catalog.isConfirmed && !host.catalog.hosts.has(node.self);
  if (isFresh) await host.awaitHosts(signal);
  const connected = new Set([node.self, ...transport.peers()]);
  const asked = host.layout().members.filter((member) => host.heartbeats.isAlive(member));
  const results = await Promise.allSettled(asked.map((id) => host.calls.report(id, signal)));
  signal.throwIfAborted();
  // A member that does not answer is reported as unreachable.
  const reports = new Map<string, MemberReport>();
  for (const [i, result] of results.entries()) {
    if (result.status === 'fulfilled') reports.set(asked[i]!, result.value);
  }
  const layout = host.layout();
  const { configuration } = node.status();
  const stores = [...layout.stores.values()];
  const members = layout.members.map((name): MemberStatus => {
    const known = layout.hosts.get(name);
    const shards = stores.flatMap((store) => store.shards);
    return {
      name,
      address: configuration.places[name]?.address ?? '',
      zone: known?.zone,
      isVoter: configuration.voters.includes(name),
      hostsStores: known !== undefined,
      isDraining: known !== undefined && known.state !== 'active',
      isReachable: known ? reports.has(name) : connected.has(name),
      replicas: shards.filter((shard) => shard.members.includes(name)).length,
      setAside: reports.get(name)?.setAside ?? [],
    };
  });
  const all = [...reports.values()].flatMap(({ replicas }) => replicas);
  return {
    members,
    stores: stores.map((store) => {
      const replicas = all.filter((replica) => replica.store === store.name);
      const problems = problemsOf(store, replicas, layout, (member) => reports.has(member));
      return { ...infoOf(store), replicas, problems };
    }),
  };
}

function problemsOf(
  { definition, shards }: StoreRecord,
  replicas: readonly ReplicaStatus[],
  layout: Layout,
  hasAnswered: (member: string) => boolean,
): string[] {
  const problems: string[] = [];
  for (const member of new Set(shards.flatMap(({ members }) => members))) {
    if (!layout.members.includes(member)) {
      problems.push(`the removed member '${member}' has not been replaced; add a member`);
    } else if (!hasAnswered(member)) {
      problems.push(`the replicas on '${member}' do not answer; start or upgrade it, or remove it`);
    }
  }
  const fewest = Math.min(...shards.map(({ members }) => members.length));
  const wanted = wantedReplicas(definition, layout.members.length);
  if (definition.replicas !== 'all' && fewest < wanted) {
    const remedy = 'they are added once enough members are up and not draining';
    problems.push(`a shard has ${fewest} of ${wanted} replicas; ${remedy}`);
  }
  for (const { shard, member, role, error, problems: own } of replicas) {
    const where = `shard ${shard} on '${member}'`;
    const engine = role === 'failed' ? own.find(({ kind }) => kind === 'engine-failed') : undefined;
    for (const { message, remedy } of own.filter((problem) => problem !== engine)) {
      problems.push(`${where}: ${message}; ${remedy}`);
    }
    if (role !== 'failed') continue;
    const cause = error ?? engine?.message ?? 'see its alerts';
    problems.push(`${where} has failed (${cause}); fix the cause, or rebuild it`);
  }
  return problems;
}
