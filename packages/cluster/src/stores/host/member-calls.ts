/** The requests with which one member inspects and operates the replicas of another. */
import { integer, oneOf } from '@ds/internal';
import { type Guarantees, KvError } from '@ds/kv';
import { Requests } from '@ds/transport';
import type { ReplicaStatus } from '../../interfaces/store.ts';
import { fittest } from '../../member/network/leader-ranking.ts';
import { pause } from '../../member/polling.ts';
import { isStoreId, type StoreRecord } from '../catalog-records.ts';
import { hasLeader } from '../definition.ts';
import { decodeText, type Hold } from '../keys-and-channels.ts';
import type { StoreHost } from './host.ts';
import { hasFiles } from './replica-directories.ts';
import { type Vitals, vitalsOf } from './vitals.ts';

export interface MemberReport {
  readonly replicas: readonly ReplicaStatus[];
  readonly setAside: readonly string[];
  /** See `MoveProgress`. */
  readonly idleMoves: readonly string[];
  /** The holds that the member enforces. */
  readonly holds: readonly Hold[];
}

/**
 * `'probe'` resolves with the guarantees once the replica answers a read, and leads if it can.
 * `'vouch'` resolves with the epoch that placed the replica if it is complete, and otherwise null.
 * `'hand-off'` is a repair that starts once the member knows that it is leaving.
 */
type Action = 'probe' | 'vouch' | 'force' | 'repair' | 'hand-off';

const ACTION = oneOf<Action>('probe', 'vouch', 'force', 'repair', 'hand-off');
const STATUS_TIMEOUT_MS = 2_000;
const PROBE_TIMEOUT_MS = 6_000;
/** The caller's signal and a lost connection end an operation. */
const OPERATION_TIMEOUT_MS = 24 * 60 * 60 * 1_000;

export class MemberCalls {
  readonly #host: StoreHost;
  readonly #requests: Requests<string, string>;

  constructor(host: StoreHost) {
    const { transport, clock, random } = host.parts;
    this.#host = host;
    this.#requests = new Requests({
      transport,
      clock,
      random,
      name: 'cluster-stores',
      decodeRequest: decodeText,
      decodeResponse: decodeText,
    });
    this.#requests.serve(async (_from, text, { signal }) =>
      JSON.stringify(await this.#answer(JSON.parse(text), signal)),
    );
  }

  async report(member: string, signal: AbortSignal): Promise<MemberReport> {
    const report = Object(await this.#ask(member, ['status'], STATUS_TIMEOUT_MS, signal));
    if (Array.isArray(report.replicas) && Array.isArray(report.setAside)) return report;
    throw new TypeError(`'${member}' sent a malformed status`);
  }

  /** Resolves when every member that is up keeps its open handles from the store, or the hold has ended. */
  async untilEnforced({ kind, name }: Hold, signal: AbortSignal): Promise<void> {
    const { heartbeats, holds, parts } = this.#host;
    const isEnforcedOn = async (member: string): Promise<boolean> => {
      const [report] = await Promise.allSettled([this.report(member, signal)]);
      if (report.status === 'rejected') return false;
      return report.value.holds.some((each) => each.kind === kind && each.name === name);
    };
    await parts.node.readIndex({ signal });
    for (const member of this.#host.layout().members) {
      while (holds.has(kind, name) && heartbeats.isAlive(member) && !(await isEnforcedOn(member))) {
        await pause(parts.clock, signal);
      }
    }
  }

  async vitals(member: string, signal: AbortSignal): Promise<Vitals> {
    const vitals = Object(await this.#ask(member, ['vitals'], STATUS_TIMEOUT_MS, signal));
    if (Array.isArray(vitals.logs) && Array.isArray(vitals.repairs)) return vitals;
    throw new TypeError(`'${member}' sent malformed vitals`);
  }

  async probe(member: string, id: string, shard: number, signal: AbortSignal): Promise<Guarantees> {
    return (await this.#ask(member, ['probe', id, shard], PROBE_TIMEOUT_MS, signal)) as Guarantees;
  }

  /** The members whose replicas of a shard have its data. One that does not answer is left out. */
  async completeReplicas(
    store: StoreRecord,
    shard: number,
    signal: AbortSignal,
  ): Promise<string[]> {
    const { isAlive } = this.#host.heartbeats;
    const asked = store.shards[shard]!.replicas.filter(({ member }) => isAlive(member));
    const request = ['vouch', store.id, shard];
    const answers = await Promise.allSettled(
      asked.map(({ member }) => this.#ask(member, request, STATUS_TIMEOUT_MS, signal)),
    );
    signal.throwIfAborted();
    return asked.flatMap(({ member, since }, i) => {
      const answer = answers[i]!;
      return answer.status === 'fulfilled' && answer.value === since ? [member] : [];
    });
  }

  /** A failure on another member is a `REQUEST_FAILED`, with its own code as the `remoteCode`. */
  async operate(
    action: 'force' | 'repair' | 'hand-off',
    [member, id, shard]: readonly [member: string, id: string, shard: number],
    signal: AbortSignal,
  ): Promise<void> {
    await this.#ask(member, [action, id, shard], OPERATION_TIMEOUT_MS, signal);
  }

  close(): void {
    this.#requests.close();
  }

  async #ask(to: string, request: unknown[], timeoutMs: number, signal: AbortSignal) {
    if (to === this.#host.parts.node.self) return this.#answer(request, signal);
    const text = await this.#requests.request(to, JSON.stringify(request), { timeoutMs, signal });
    return JSON.parse(text) as unknown;
  }

  async #answer([action, id, shard]: unknown[], signal: AbortSignal): Promise<unknown> {
    const host = this.#host;
    if (action === 'vitals') return vitalsOf(host, signal);
    if (action === 'status') {
      // An operator may have deleted some since the last sweep.
      const setAside = host.setAside.filter((directory) => hasFiles(host.parts, directory));
      const holds = host.holds.list();
      return { replicas: host.localStatus(), setAside, idleMoves: host.moves.idle(), holds };
    }
    if (!ACTION.accepts(action) || !isStoreId(id) || !integer(0).accepts(shard)) {
      throw new TypeError('malformed request about a replica');
    }
    const store = host.hosted(id as string);
    const hosted = store?.replicas[shard as number];
    const replica = hosted?.replica;
    if (action === 'vouch') return replica?.state().isComplete ? hosted!.since : null;
    const { self } = host.parts.node;
    if (store === undefined || replica === undefined) {
      const message = `'${self}' has no open replica of shard ${shard}; see stores.status()`;
      throw new KvError('KV_UNAVAILABLE', message);
    }
    if (action === 'force') await replica.force(signal);
    if (action === 'hand-off') await host.catalog.sync(signal);
    if (action === 'repair' || action === 'hand-off') await replica.repair?.(signal);
    if (action !== 'probe') return null;
    // Otherwise a transfer of the leadership would interrupt the first writes. It never comes to
    // a member that is less fit to lead than another.
    const members = store.record.shards[shard as number]?.members ?? [];
    const isFittest = fittest([self, ...members], host.parts.fitnessOf) === self;
    if (hasLeader(store.record.definition) && isFittest && replica.state().role !== 'leader') {
      throw new KvError('KV_UNAVAILABLE', `'${self}' does not lead shard ${shard} yet`);
    }
    if (replica.isReplicating?.() === false) {
      throw new KvError(
        'KV_UNAVAILABLE',
        `'${self}' has not reached every replica of shard ${shard} yet`,
      );
    }
    await replica.kv.get('probe', { signal });
    return replica.kv.guarantees;
  }
}
