/**
 * What `openCluster` returns with `thread`: a client of the member, with the member's own calls
 * forwarded to its thread.
 *
 * The lease of this process is renewed here, and not by the member. A lock therefore never outlives
 * an application that hangs.
 */
import { HashRing } from '@ds/hashring';
import { checkOptions, closable, eitherSignal, invokeSafely, latestView } from '@ds/internal';
import type { ReplicatedObjects } from '@ds/objects';
import type { Transport } from '@ds/transport';
import type {
  AddMemberOptions,
  ClusterStatus,
  MemberHandle,
  Members,
  ObjectsOptions,
  WaitOptions,
} from '../../interfaces/cluster.ts';
import type { StoreLostWrite, StoresHandle } from '../../interfaces/store.ts';
import { RemoteClient, type RemoteClientOptions } from '../client/remote-client.ts';
import { WAIT } from '../cluster-api.ts';
import { reviveError } from './cloned-errors.ts';
import { forward } from './forward-method.ts';
import { objectsBridge } from './objects-bridge.ts';
import { THREAD_CALLS } from './operator-calls.ts';
import { currentInstant, STORES_METHODS } from './thread-protocol.ts';
import type { MemberThread } from './worker-lifecycle.ts';

export class ThreadedMember extends RemoteClient implements MemberHandle {
  readonly transport: Transport;
  readonly stores: StoresHandle;
  readonly #thread: MemberThread;
  #ring: HashRing | undefined;
  #wantsRing = false;

  constructor(options: RemoteClientOptions, thread: MemberThread, transport: Transport) {
    super(options);
    Object.defineProperty(this, THREAD_CALLS, { value: thread.calls });
    this.#thread = thread;
    this.transport = transport;
    const { calls } = thread;
    const forwarded = Object.entries(STORES_METHODS).map(([method, count]) => [
      method,
      (...args: unknown[]) => forward(calls, method, count, args),
    ]);
    this.stores = {
      ...(Object.fromEntries(forwarded) as Pick<StoresHandle, keyof typeof STORES_METHODS>),
      localStatus: () => (thread.failure ? [] : thread.state.replicas),
      clearLostWrites: (store) => calls.call('clearLostWrites', store),
      lostWrites: (store, given) =>
        this.#stream<StoreLostWrite>(given?.signal, () =>
          forward(calls, 'lostWrites', 1, [store, given]),
        ),
    };
    thread.onFailure = ({ message }) => {
      const report = (problem: string): void => invokeSafely('cluster', options.onProblem, problem);
      // This ends the locks and the waiting calls, and lets the directory be opened again.
      this.close().catch((error) => report(`the cluster did not close cleanly: ${error}`));
      report(message);
    };
  }

  members(): Members {
    return this.#thread.state.members;
  }

  status(): ClusterStatus {
    const { status } = this.#thread.state;
    const failure = this.#thread.failure?.message;
    if (failure === undefined) return this.isClosed ? { ...status, isHealthy: false } : status;
    const raft = { ...status.raft, state: 'failed', failure } as const;
    return { ...status, isHealthy: false, leases: 0, storeBytes: 0, problem: failure, raft };
  }

  /** An arrow function, so that it can be passed unbound: `view: cluster.ring`. */
  readonly ring = (): HashRing | undefined => {
    if (this.isClosed) return undefined;
    if (!this.#wantsRing) this.#thread.calls.notify('ring');
    this.#wantsRing = true;
    const { ring } = this.#thread.state;
    if (ring === undefined) return undefined;
    const { history, until } = ring;
    const now = currentInstant();
    if (now.monotonicMs > until.monotonicMs || now.wallMs > until.wallMs) return undefined;
    if (this.#ring?.epoch !== history.at(-1)!.epoch) {
      this.#ring = latestView(history, (options) => new HashRing(options));
    }
    return this.#ring;
  };

  backup(options: WaitOptions = {}): AsyncIterable<Uint8Array> {
    const { signal } = checkOptions('backup', options, WAIT);
    return this.#stream(signal, () => this.#thread.calls.call('backup'));
  }

  async objects(name: string, options?: ObjectsOptions): Promise<ReplicatedObjects> {
    const thread = this.#thread;
    await forward(thread.calls, 'objects', 1, [name, options]);
    return objectsBridge(thread.calls, name, () => {
      const status = thread.state.objects.get(name)!;
      return { ...status, repairError: reviveError(status.repairError) };
    });
  }

  add(node: string, options?: AddMemberOptions): Promise<void> {
    return forward(this.#thread.calls, 'add', 1, [node, options]);
  }

  remove(node: string, options?: WaitOptions): Promise<void> {
    return forward(this.#thread.calls, 'remove', 1, [node, options]);
  }

  protected override async closeResources(): Promise<void> {
    const thread = this.#thread;
    try {
      await super.closeResources();
      await this.transport.close();
      if (thread.failure === undefined) await thread.calls.call('close');
    } finally {
      await thread.end();
    }
  }

  #stream<T>(signal: AbortSignal | undefined, open: () => Promise<number>): AsyncIterable<T> {
    const { calls } = this.#thread;
    return closable(async function* (end) {
      yield* calls.read<T>(await open(), eitherSignal(signal, end));
    });
  }
}
