/**
 * A cluster client on an injected transport.
 *
 * It reads from one member, and sends writes and lock requests to the leader if it is connected to
 * it. Any other member forwards them. See read-server.ts for scans and watches.
 */
import type { Clock } from '@ds/clock';
import { eitherSignal, WriteWindow } from '@ds/internal';
import { createKv, type Kv, KvError } from '@ds/kv';
import { createRemoteKv } from '@ds/kv/internal';
import { RaftClient } from '@ds/raft';
import { raftKvGuarantees } from '@ds/raft/internal';
import { compareBytes } from '@ds/storage/internal';
import type { Transport } from '@ds/transport';
import { isRefusal } from '../../errors.ts';
import type { Change, ClusterJournal, Entry, LockHolder } from '../../interfaces/cluster.ts';
import { throwWithDenial } from '../../member/access/denials.ts';
import type { Admission } from '../../member/clients/token-refusal.ts';
import { SEND_WINDOW_BYTES, withBackpressure } from '../../member/keys/backpressure.ts';
import type { KeyLease } from '../../member/keys/expiring-keys.ts';
import { KV_PREFIX } from '../../member/keys/value-format.ts';
import type { Due, Turn } from '../../member/locks/lock-queues.ts';
import {
  decodeDue,
  decodeEntry,
  decodeKeyLease,
  decodePage,
  encodeQuery,
  type Page,
} from '../../member/reads/read-messages.ts';
import { connectToLeader, type LeaderCaller } from '../../services/leader-calls.ts';
import type { ClientStores } from '../../stores/client/client-stores.ts';
import type { AnyStore } from '../../stores/client/store-handle.ts';
import type { StoreRequest } from '../../stores/definition.ts';
import { ClusterApi } from '../cluster-api.ts';
import { openClientJournal } from '../cluster-journal.ts';
import { oncePerWait } from '../waiting-alert.ts';

export interface RemoteClientOptions {
  /**
   * The threaded member whose application this is. It owns the locks, and its replicas come first.
   * @default transport.self
   */
  readonly self?: string | undefined;
  /** Members to contact, in order of preference. */
  readonly servers: readonly string[];
  /** Closed together with the client. */
  readonly transport: Transport;
  /** Ends other work on `transport`, before that is closed. */
  readonly onClose?: (() => void) | undefined;
  readonly clock: Clock;
  /** For the journal, the stores and the services, which store wall times. @default clock */
  readonly agreedClock?: Clock | undefined;
  /** A number in [0, 1). @default Math.random */
  readonly random?: (() => number) | undefined;
  /** Lease TTL, as for members. */
  readonly leaseMs?: number | undefined;
  readonly onProblem: (problem: string) => void;
  readonly zone?: string | undefined;
  /** @default the token is never refused */
  readonly admission?: Admission | undefined;
  /** Whether the token is a named one, whose grants limit the client. @default false */
  readonly hasGrants?: boolean | undefined;
  /** For simulations, which cannot wait for an import. */
  readonly storesModule?: StoresModule | undefined;
}

type StoresModule = typeof import('../../stores/client/client-stores.ts');

/**
 * The first page is linearizable; later pages need only bounded staleness. A partitioned or removed
 * member soon exceeds the bound, and the client fails over to another.
 */
const RECENT = { maxStalenessMs: 5_000 };
/** As long as the timeout of a call. */
const KV_MAX_WAIT_MS = 15_000;

export class RemoteClient extends ClusterApi {
  readonly #client: RaftClient;
  readonly #transport: Transport;
  readonly #onClose: (() => void) | undefined;
  readonly #admission: Admission | undefined;
  readonly #hasGrants: boolean;
  readonly #clock: Clock;
  readonly #agreedClock: Clock;
  readonly #random: () => number;
  readonly #onProblem: (problem: string) => void;
  readonly #zone: string | undefined;
  readonly #ownMember: string | undefined;
  #storesModule: StoresModule | undefined;
  readonly #kvWindow = new WriteWindow(SEND_WINDOW_BYTES);
  #stores: ClientStores | undefined;
  #leaderCaller: LeaderCaller | undefined;
  /** The members, starting with the leader if it is known. */
  #servers: readonly string[];
  #leader: string | undefined;

  constructor({
    self,
    onProblem,
    leaseMs,
    storesModule,
    zone,
    admission,
    hasGrants = false,
    agreedClock,
    onClose,
    ...options
  }: RemoteClientOptions) {
    const { transport, clock, random = Math.random } = options;
    const alertWait = oncePerWait(clock, onProblem);
    const client = new RaftClient({
      ...options,
      random,
      onProblem: () => alertWait(whyWaiting(transport)),
    });
    if (admission) {
      const [propose, query] = [client.propose, client.query.bind(client)];
      const limited = <Options extends { signal?: AbortSignal | undefined }>(given?: Options) => ({
        ...given,
        signal: eitherSignal(given?.signal, admission.signal),
      });
      client.propose = (command, given) => propose(command, limited(given)).catch(throwWithDenial);
      client.query = (question, given) => query(question, limited(given)).catch(throwWithDenial);
    }
    super({ self: self ?? transport.self, client, clock, agreedClock, random, leaseMs, onProblem });
    this.#client = client;
    this.#transport = transport;
    this.#onClose = onClose;
    this.#admission = admission;
    this.#hasGrants = hasGrants;
    this.#clock = clock;
    this.#agreedClock = agreedClock ?? clock;
    this.#random = random;
    this.#servers = options.servers;
    this.#onProblem = onProblem;
    this.#zone = zone;
    this.#ownMember = self;
    this.#storesModule = storesModule;
  }

  /** Replaces the members to contact. */
  setServers(servers: readonly string[]): void {
    this.#client.setServers(servers);
    this.#servers = leaderFirst(servers, this.#leader);
  }

  setLeader(leader: string): void {
    this.#client.setLeader(leader);
    // Writes that are stuck on a failed leader must not hold up those for the new one.
    if (leader !== this.#leader) this.#kvWindow.reset();
    this.#leader = leader;
    this.#servers = leaderFirst(this.#servers, leader);
  }

  protected async checkStoreRequest(...given: [unknown, unknown, unknown]): Promise<StoreRequest> {
    this.#storesModule ??= await import('../../stores/client/client-stores.ts');
    return this.#storesModule.checkRequest(...given);
  }

  protected openStore(request: StoreRequest, signal: AbortSignal): Promise<AnyStore> {
    return this.#clientStores().store(request, signal);
  }

  protected async untilRelayed(store: string | undefined, signal: AbortSignal): Promise<void> {
    this.#storesModule ??= await import('../../stores/client/client-stores.ts');
    signal.throwIfAborted();
    await this.#clientStores().untilRelayed(store, signal);
  }

  #clientStores(): ClientStores {
    const { ClientStores } = this.#storesModule!;
    this.#stores ??= new ClientStores({
      transport: this.#transport,
      clock: this.#agreedClock,
      random: this.#random,
      servers: () => this.#servers,
      onProblem: this.#onProblem,
      zone: this.#zone,
      ownMember: this.#ownMember,
      admission: this.#admission,
    });
    return this.#stores;
  }

  protected async find(key: string, signal: AbortSignal): Promise<Entry | undefined> {
    const question = encodeQuery({ kind: 'entry', key });
    return decodeEntry(key, await this.#read(question, signal));
  }

  protected async findAll(prefix: string, signal: AbortSignal): Promise<readonly Entry[]> {
    const found = new Map<string, Entry>();
    for await (const { isFirst, state, changes } of this.#pages(prefix, false, signal)) {
      if (isFirst) found.clear();
      for (const change of changes) {
        if (change.value === undefined) found.delete(change.key);
        else found.set(change.key, change);
      }
      if (state === 'complete') break;
    }
    const encoder = new TextEncoder();
    return [...found.values()]
      .map((entry) => ({ entry, bytes: encoder.encode(entry.key) }))
      .sort((a, b) => compareBytes(a.bytes, b.bytes))
      .map(({ entry }) => entry);
  }

  protected async *watchPrefix(prefix: string, signal: AbortSignal): AsyncGenerator<Change> {
    const delivered = new Map<string, number>();
    /** Keys delivered earlier that the restarted cursor has not returned yet. */
    let missing = new Set<string>();
    for await (const { isFirst, state, version, changes } of this.#pages(prefix, true, signal)) {
      if (isFirst) missing = new Set(delivered.keys());
      for (const change of changes) {
        missing.delete(change.key);
        const isGone = change.value === undefined;
        if (delivered.get(change.key) === (isGone ? undefined : change.version)) continue;
        if (isGone) delivered.delete(change.key);
        else delivered.set(change.key, change.version);
        yield change;
      }
      if (state !== 'complete') continue;
      for (const key of missing) {
        delivered.delete(key);
        yield { key, value: undefined, version };
      }
      missing.clear();
    }
  }

  protected async findHolder(key: string, signal: AbortSignal): Promise<LockHolder | undefined> {
    const question = encodeQuery({ kind: 'holder', key });
    const entry = decodeEntry(key, await this.#read(question, signal));
    return entry && { owner: String(entry.value), token: entry.version };
  }

  protected async findLease(key: string, signal: AbortSignal): Promise<KeyLease> {
    const question = encodeQuery({ kind: 'lease', key });
    return decodeKeyLease(await this.#read(question, signal));
  }

  protected async due(turn: Turn, signal: AbortSignal): Promise<Due | undefined> {
    const question = encodeQuery({ kind: 'turn', ...turn });
    const options = { signal, preferLeader: true, ...(turn.ticket !== 0 && RECENT) };
    return decodeDue(await this.#client.query(question, options));
  }

  protected openJournal(clock: Clock): ClusterJournal {
    const opened = openClientJournal({
      clock,
      hostClock: this.#clock,
      propose: (command, options) => this.apply(command, options),
      query: async (journal, { signal }) => {
        const question = encodeQuery({ kind: 'journal', question: journal });
        return this.whileOpen(signal, (until) => this.#client.query(question, { signal: until }));
      },
    });
    // Queues find this method by its name. An append without records changes nothing. Any other
    // failure says nothing about the grants, and the queue's own calls report it.
    const refusalToWrite = (stream: string): Promise<unknown> =>
      opened.append([{ stream, records: [] }]).then(
        () => undefined,
        (error: Error) => (isRefusal(error.cause) ? error : undefined),
      );
    return this.#hasGrants ? Object.assign(opened, { refusalToWrite }) : opened;
  }

  protected openKv(): Kv {
    const transport = this.#transport;
    const guarantees = raftKvGuarantees(transport.maxMessageBytes, KV_PREFIX);
    if (this.isClosed) {
      // A closed transport cannot open a channel.
      const reject = () => Promise.reject(new KvError('KV_CLOSED', 'the cluster is closed'));
      const calls = { get: reject, range: reject, write: reject, watch: async function* () {} };
      return createKv({ guarantees, ...calls, close: async () => {} });
    }
    const kv = createRemoteKv({
      transport,
      guarantees,
      clock: this.#clock,
      random: this.#random,
      servers: () => this.#servers,
    });
    const window = this.#kvWindow;
    const guarded = this.#admission?.guard(kv) ?? kv;
    return withBackpressure(guarded, { window, maxWaitMs: KV_MAX_WAIT_MS, clock: this.#clock });
  }

  protected leaderCaller(): LeaderCaller {
    const ports = { transport: this.#transport, clock: this.#clock, random: this.#random };
    this.#leaderCaller ??= connectToLeader(ports, () => this.#servers, this.#admission?.refusal);
    return this.#leaderCaller;
  }

  protected async closeResources(): Promise<void> {
    this.#onClose?.();
    this.#leaderCaller?.close();
    await this.#stores?.close();
    await this.#transport.close();
  }

  /**
   * The holder of a lock reads from the leader, which has just granted it. Otherwise each holder in
   * turn could wait for the same unresponsive follower, and stall all waiters.
   */
  #read(question: Uint8Array, signal: AbortSignal): Promise<Uint8Array> {
    return this.#client.query(question, { signal, preferLeader: this.holdsLock });
  }

  /** Yields pages in order, restarting from the first after a failover. */
  async *#pages(
    prefix: string,
    isWatch: boolean,
    signal: AbortSignal,
  ): AsyncGenerator<Page & { readonly isFirst: boolean }> {
    for (;;) {
      // Random, not a counter: a member may still hold a cursor of this client's last incarnation.
      const id = `${this.self} ${this.#random()}`;
      const first = { signal, preferLeader: !isWatch && this.holdsLock };
      let member = '';
      for (let page = 0; ; page += 1) {
        const question = encodeQuery({ kind: 'page', id, member, page, isWatch, prefix });
        const options = page === 0 ? first : { ...first, ...RECENT };
        const answer = decodePage(await this.#client.query(question, options));
        if (answer.state === 'lost') break;
        member = answer.member;
        yield { ...answer, isFirst: page === 0 };
      }
    }
  }
}

function leaderFirst(servers: readonly string[], leader: string | undefined): readonly string[] {
  if (leader === undefined || !servers.includes(leader)) return servers;
  return [leader, ...servers.filter((server) => server !== leader)];
}

function whyWaiting(transport: Transport): string {
  const connected = [...transport.peers()].map((member) => `'${member}'`).join(', ');
  const cause =
    connected === ''
      ? 'this client has lost the connection to every member that it knows. Check that they are ' +
        'running and reachable; if they were replaced, connect again with the current members'
      : `no leader responds through ${connected}. Check that a majority of the members is up and ` +
        'has free disk space, and that those named were not removed from the cluster. If only ' +
        'writes wait, `ds-cluster status` names the member whose disk is full';
  return `calls have waited for 10 seconds: ${cause}`;
}
