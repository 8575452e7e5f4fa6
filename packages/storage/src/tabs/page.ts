/**
 * A page's part in protocol.ts: its channels, its turn as host, and the life of the page.
 *
 * A page in the back/forward cache, or a frozen one, keeps its locks and answers nothing. So a page
 * gives up its locks and ends its worker before either, and joins again when it returns.
 *
 * A connected page whose worker fails, as when a deploy has removed its file, stays a client and lets
 * another tab host. It tries again only while its own calls get no answer.
 */
import { systemClock } from '@ds/clock';
import {
  argument,
  callable,
  checkOptions,
  type Fields,
  flag,
  messageOf,
  name,
  orAborted,
  positive,
  signal,
} from '@ds/internal';
import { StorageError } from '../errors.ts';
import { translate } from '../opfs/opfs-errors.ts';
import { fileSystemLockOf, fileSystemNameOf } from '../opfs/store-name.ts';
import type { Key } from '../typed/keys.ts';
import type { TypedStoreOptions } from '../typed/store.ts';
import { ENCODING, type Encoding, type ValueOf } from '../typed/values.ts';
import { StoreClient } from './client.ts';
import {
  type ClientMessage,
  clientName,
  type HostMessage,
  type LobbyMessage,
  lobbyName,
  PROTOCOL_VERSION,
  START,
  STOP,
  type StartMessage,
  type StopMessage,
  type StoreKind,
  type WorkerMessage,
} from './protocol.ts';
import { TabStore } from './tab-store.ts';

/** The part of a browser's `Worker` that is used. */
export interface TabWorker {
  /** Sends a message to the worker. */
  postMessage(message: unknown): void;
  /** Listens for its messages and errors. */
  addEventListener(type: string, listener: (event: object) => void): void;
  /** Ends it. */
  terminate(): void;
}

/** The options of `connectBtree` and `connectLsm`. */
export interface TabStoreOptions<E extends Encoding = Encoding> extends TypedStoreOptions<E> {
  /** Rejects the writes of this connection. Other tabs may still write. @default false */
  readonly readOnly?: boolean | undefined;
  /**
   * How long calls wait for a host that does not answer, before they reject with `STORAGE_TIMEOUT`.
   * @default 30000
   */
  readonly timeoutMs?: number | undefined;
  /**
   * Starts a worker of your own that calls `serveBtree` or `serveLsm`, for a page whose content
   * security policy forbids `blob:` workers.
   * @default a worker that is included in the package
   */
  readonly worker?: (() => TabWorker) | undefined;
  /** Aborts the wait for the first answer. */
  readonly signal?: AbortSignal | undefined;
}

export interface TabEngine {
  /** The name of the calling function, for error messages. */
  readonly who: string;
  readonly engine: string;
  /** The program of the default worker, as one script. */
  workerSource(): string;
}

/** Connects this page to the store `directory`, and resolves once a host has answered. */
export async function connectTabStore<V, K extends Key, E extends Encoding>(
  directory: string,
  options: TabStoreOptions<E> | undefined,
  { who, engine, workerSource }: TabEngine,
): Promise<TabStore<ValueOf<E, V>, K>> {
  const fields: Fields<TabStoreOptions> = {
    encoding: ENCODING,
    durable: flag,
    readOnly: flag,
    timeoutMs: positive,
    worker: callable,
    signal,
  };
  argument(`${who}: the name`, directory, name);
  const given = checkOptions(who, options as TabStoreOptions | undefined, fields);
  const { encoding = 'json', durable = true, readOnly = false, timeoutMs = 30_000 } = given;
  given.signal?.throwIfAborted();

  if (globalThis.document === undefined || globalThis.navigator?.locks === undefined) {
    const message = `${who} needs a browser's page that is served over HTTPS or from localhost; under server-side rendering, call it in an effect or an event handler`;
    throw new StorageError('STORAGE_UNSUPPORTED', message, { path: directory });
  }
  if ((document as { prerendering?: boolean }).prerendering) await untilShown(given.signal);

  const kind = { version: PROTOCOL_VERSION, engine, encoding };
  const startWorker = given.worker ?? (() => workerFrom(workerSource()));
  const remedy = given.worker
    ? 'check that its file can be loaded, or reload the page'
    : 'allow blob: in the worker-src of the content security policy, or pass the option worker';

  const link = new PageLink(directory, kind, timeoutMs, { start: startWorker, remedy });
  const { client } = link;
  try {
    await orAborted(client.call({ type: 'getMany', keys: [] }), given.signal);
  } catch (error) {
    client.end(error);
    throw error;
  }
  link.isConnected = true;
  return new TabStore(client, directory, { encoding, readOnly, durable }, () => link.stopHost());
}

/** A prerendered page cannot reach a host, but its timers run, so its calls would time out. */
async function untilShown(signal: AbortSignal | undefined): Promise<void> {
  const shown = new Promise((resolve) =>
    document.addEventListener('prerenderingchange', resolve, { once: true }),
  );
  await orAborted(shown, signal);
}

/** The URL of each script. It is never revoked, because a page may become the host again. */
const urls = /* @__PURE__ */ new Map<string, string>();

function workerFrom(source: string): TabWorker {
  if (source === '') throw new Error('only the built package includes a worker');
  const url =
    urls.get(source) ?? URL.createObjectURL(new Blob([source], { type: 'text/javascript' }));
  urls.set(source, url);
  return new Worker(url);
}

/** The other tabs wait while a host stops, so a worker that takes longer is ended. */
const MAX_STOP_MS = 5_000;

interface WorkerStarter {
  start(): TabWorker;
  /** What the user can do if the worker fails. */
  readonly remedy: string;
}

/** What a page holds from joining until it leaves. */
interface Presence {
  readonly left: AbortController;
  readonly lobby: BroadcastChannel;
  readonly channel: BroadcastChannel;
  /** Whether the page holds its own lock. A host ends the session when that is released. */
  isAlive: boolean;
  /** Whether it has requested the host's lock. */
  isCandidate: boolean;
  /** Set once this page tries to host. The worker may still be waiting for the files. */
  worker: TabWorker | undefined;
  /** Whether that worker has opened the store. The page then talks to it directly, which is faster. */
  isServing: boolean;
}

class PageLink {
  readonly client: StoreClient;
  /** Set once a host has answered. Until then, a worker that fails ends the client. */
  isConnected = false;
  readonly #start: StartMessage;
  readonly #starter: WorkerStarter;
  readonly #timeoutMs: number;
  /** Set once the connection closes, after which the page never joins again. */
  #isClosing = false;
  #presence: Presence | undefined;
  /** How this page's worker has failed, unless a host has welcomed the page since. */
  #workerFailure: string | undefined;

  constructor(name: string, kind: StoreKind, timeoutMs: number, starter: WorkerStarter) {
    this.#start = { type: START, name, client: crypto.randomUUID(), encoding: kind.encoding };
    this.#starter = starter;
    this.#timeoutMs = timeoutMs;
    const ended = new AbortController();
    this.client = new StoreClient({
      name,
      kind,
      timeoutMs,
      clock: systemClock,
      post: (message) => this.#post(message),
      sayHello: () => {
        this.#offerToHost();
        void this.#hostIfVacant();
        this.#sayHello();
      },
      whySilent: () => this.#workerFailure,
      onEnd: () => {
        ended.abort();
        const goodbye: LobbyMessage = { type: 'goodbye', client: this.#start.client };
        this.#presence?.lobby.postMessage(goodbye);
        this.#leave();
      },
    });

    this.#join();
    const { signal } = ended;
    window.addEventListener('pagehide', () => this.#leave(), { signal });
    document.addEventListener('freeze', () => this.#leave(), { signal });
    // Captured, so that the page is back before the application's listeners write.
    const first = { signal, capture: true };
    window.addEventListener('resume', () => this.#return(), first);
    window.addEventListener('visibilitychange', () => document.hidden || this.#return(), first);
    window.addEventListener('pageshow', () => this.#return(), first);
  }

  /** If this page is the host, resolves once its worker has closed the files. Never rejects. */
  async stopHost(): Promise<void> {
    this.#isClosing = true;
    const presence = this.#presence;
    if (!presence?.isServing) return;
    const left = new Promise((resolve) => presence.left.signal.addEventListener('abort', resolve));
    const timer = systemClock.setTimer(Math.min(this.#timeoutMs, MAX_STOP_MS), () => this.#leave());
    presence.worker!.postMessage({ type: STOP } satisfies StopMessage);
    await left;
    timer.cancel();
  }

  /** Tells the client only now, because listeners of the application still write after `pagehide`. */
  #return(): void {
    if (this.#presence !== undefined) return;
    this.client.onPageReturn();
    this.#join();
  }

  #join(): void {
    this.#joinAsClient();
    this.#offerToHost();
  }

  #joinAsClient(): void {
    if (this.#presence !== undefined || this.#isClosing) return;
    const store = lobbyName(fileSystemNameOf(this.#start.name));
    const own = clientName(this.#start.client);
    const presence: Presence = {
      left: new AbortController(),
      lobby: new BroadcastChannel(store),
      channel: new BroadcastChannel(own),
      isAlive: false,
      isCandidate: false,
      worker: undefined,
      isServing: false,
    };
    this.#presence = presence;

    presence.channel.onmessage = ({ data }: MessageEvent<HostMessage>) => {
      // A page that has become the host may still get the last messages of its predecessor.
      if (!presence.isServing) this.#onHostMessage(data);
    };
    presence.lobby.onmessage = ({ data }: MessageEvent<LobbyMessage>) => {
      if (data.type === 'hosting') this.#sayHello();
    };
    this.#holdUntilLeft(own, presence, () => {
      presence.isAlive = true;
      this.#sayHello();
    });
  }

  #offerToHost(): void {
    const presence = this.#presence;
    if (presence === undefined || presence.isCandidate) return;
    presence.isCandidate = true;
    this.#holdUntilLeft(presence.lobby.name, presence, () => this.#becomeHost(presence));
  }

  /** Does not wait for the tabs' lock, whose holder may be blocked by a dialog. */
  async #hostIfVacant(): Promise<void> {
    const presence = this.#presence;
    if (presence === undefined) return;
    const lock = fileSystemLockOf(fileSystemNameOf(this.#start.name));
    try {
      const { held = [] } = await navigator.locks.query();
      const isVacant = !held.some(({ name }) => name === lock);
      if (isVacant && this.#presence === presence) this.#becomeHost(presence);
    } catch (error) {
      if (this.#presence === presence) this.client.fail(translate(this.#start.name, error));
    }
  }

  /** Synchronous, because nothing runs after `pagehide`. The engine recovers as after a crash. */
  #leave(): void {
    const presence = this.#presence;
    if (presence === undefined) return;
    this.#presence = undefined;
    this.client.disconnect();
    presence.worker?.terminate();
    presence.left.abort();
    presence.lobby.close();
    presence.channel.close();
  }

  #holdUntilLeft(lock: string, { left: { signal } }: Presence, onGranted: () => void): void {
    const hold = (): Promise<unknown> | undefined => {
      if (signal.aborted) return undefined;
      const left = new Promise((release) => signal.addEventListener('abort', release));
      onGranted();
      return left;
    };
    navigator.locks.request(lock, { signal }, hold).catch((error: unknown) => {
      if (!signal.aborted) this.client.fail(translate(this.#start.name, error));
    });
  }

  #becomeHost(presence: Presence): void {
    if (presence.worker !== undefined) return;
    try {
      presence.worker = this.#starter.start();
      presence.worker.addEventListener('message', (event) => {
        // A worker of the user's own may post other messages too.
        const { data } = event as MessageEvent;
        if (this.#presence === presence && data?.type) this.#onWorkerMessage(presence, data);
      });
      presence.worker.addEventListener('error', (event) => {
        const { message = 'it could not be loaded' } = event as Partial<ErrorEvent>;
        if (this.#presence === presence) this.#onWorkerFailure(message);
      });
    } catch (error) {
      this.#onWorkerFailure(messageOf(error));
    }
  }

  #onWorkerMessage(presence: Presence, message: HostMessage | WorkerMessage): void {
    if (message.type === 'welcome') presence.isServing = true;
    if (message.type === 'ready') presence.worker!.postMessage(this.#start);
    else if (message.type === 'restart' || message.type === 'stopped') {
      this.#leave();
      this.#join();
    } else if (message.type === 'failed') {
      this.client.fail(new StorageError(...message.error, { path: this.#start.name }));
    } else this.#onHostMessage(message);
  }

  #onHostMessage(message: HostMessage): void {
    if (message.type === 'welcome') this.#workerFailure = undefined;
    this.client.receive(message);
  }

  #onWorkerFailure(problem: string): void {
    const { name: path } = this.#start;
    const message = `the worker of ${path} failed: ${problem}; ${this.#starter.remedy}`;
    if (this.isConnected) {
      this.#workerFailure = message;
      this.#leave();
      this.#joinAsClient();
    } else this.client.end(new StorageError('STORAGE_UNSUPPORTED', message, { path }));
  }

  #post(message: ClientMessage): void {
    const presence = this.#presence;
    (presence?.isServing ? presence.worker : presence?.channel)?.postMessage(message);
  }

  #sayHello(): void {
    const presence = this.#presence;
    if (!presence?.isAlive || presence.isServing) return;
    presence.lobby.postMessage({
      type: 'hello',
      client: this.#start.client,
    } satisfies LobbyMessage);
  }
}
