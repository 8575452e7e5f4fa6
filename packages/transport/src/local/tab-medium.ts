/**
 * Tabs and workers of one origin. There is no relay, so any of them may close.
 *
 * A node holds two Web Locks, which the browser releases when its tab or worker ends: one on its
 * id, so that no two live nodes share it, and one on its address, which its peers wait for to
 * notice its death. A page in the back/forward cache answers nothing. Firefox caches no page with a
 * lock, and Chromium none with a node's sentinel (site-sentinel.ts of `@ds/internal`). WebKit does, so
 * a node in a page leaves on `pagehide`, and joins again on `pageshow`.
 *
 * A `BroadcastChannel` copies a message to every context that has it open, so each pair of nodes
 * has a channel of its own. Only introductions use the *lobby*, which all nodes share:
 *
 * 1. A newcomer posts its address in the lobby, and every node answers there with its own.
 * 2. A node that learns of a peer opens the pair's channel, and posts a greeting on it.
 * 3. On the first greeting that it receives, it greets again and reports the peer as up.
 *
 * A browser opens a channel asynchronously, and what others post before that is lost. But a node's
 * own post follows its opening, so on any channel the later of two nodes reaches the earlier one,
 * which then answers. That is why steps 1 and 3 have an answer.
 *
 * A node has a channel to only one address per id at a time, so a reloaded tab is reported as down
 * before it is reported as up again.
 *
 * In Chromium, a context that is older than a clearing of the site's data shares no Web Locks with
 * newer ones, so each would take the other for dead. A peer whose lock is free at its introduction
 * therefore counts as alive until its sentinel ends. A clearing ends all sentinels, so every node
 * then rejoins under a new address, with a new sentinel.
 */
import { sleep, systemClock } from '@ds/clock';
import {
  checkOptions,
  type Fields,
  holdWebLock,
  messageOf,
  name,
  openSiteSentinel,
  type ReleaseLock,
  required,
  untilSiteSentinelEnds,
} from '@ds/internal';
import { TransportError } from '../errors.ts';
import type { NodeId, Transport } from '../transport.ts';
import { LOCAL_FIELDS, type LocalTransportOptions, openLocalTransport } from './local-transport.ts';
import { type Address, type Attachment, type Endpoint, idInUse, type Packet } from './medium.ts';

/** The options of {@link openTabTransport}. */
export interface TabTransportOptions extends LocalTransportOptions {
  /** Names the network: all nodes of the origin with the same name see each other. */
  readonly network: string;
}

const FIELDS: Fields<TabTransportOptions> = {
  ...LOCAL_FIELDS,
  network: /* @__PURE__ */ required(name),
};

/**
 * Joins the tabs, frames and workers of this origin. Browsers throttle the timers of a hidden tab,
 * so run protocols with timeouts, such as Raft, in a worker.
 *
 * @throws {TransportError} `TRANSPORT_NODE_ID_IN_USE` if another tab keeps the id for
 *   `joinTimeoutMs`, or `TRANSPORT_UNAVAILABLE` where Web Locks are missing or forbidden
 * @example
 * ```ts
 * const transport = await openTabTransport({ self: crypto.randomUUID(), network: 'cart' });
 * ```
 */
export async function openTabTransport(
  options: TabTransportOptions,
): Promise<Transport & AsyncDisposable> {
  checkOptions('openTabTransport', options, FIELDS);
  return openLocalTransport(options, tabMedium);
}

interface Introduction {
  readonly address: Address;
  readonly id: NodeId;
  readonly isAnswer: boolean;
}

/** On a pair's channel, every other message is a {@link Packet}. */
const GREETING = 'hello';

interface Peer {
  readonly id: NodeId;
  /** Undefined until this peer's predecessor is known to be dead. */
  channel: BroadcastChannel | undefined;
}

export async function tabMedium(endpoint: Endpoint): Promise<Attachment> {
  if (globalThis.navigator?.locks === undefined) {
    throw new TransportError(
      'TRANSPORT_UNAVAILABLE',
      'this context has no Web Locks; serve the page over HTTPS or from localhost. In Node, use @ds/transport/threads',
    );
  }
  const attachment = await attach(endpoint);
  // `document` is no sign of a page, because a worker may define it for a library that needs a DOM.
  return 'onpagehide' in globalThis ? followPage(endpoint, attachment) : attachment;
}

/** Replaces the attachment each time that the page passes through the back/forward cache. */
function followPage(endpoint: Endpoint, first: TabAttachment): Attachment {
  let current: TabAttachment | undefined = first;
  /** Aborted when the node leaves, which ends its wait for the id. */
  let stay = new AbortController();

  const leave = async (): Promise<void> => {
    stay.abort();
    const attachment = current;
    current = undefined;
    await attachment?.leave();
  };
  const rejoin = async (): Promise<void> => {
    if (!stay.signal.aborted) return;
    stay = new AbortController();
    const { signal } = stay;
    try {
      const attachment = await attach({ ...endpoint, timeout: signal });
      if (signal.aborted) await attachment.leave();
      else current = attachment;
    } catch (error) {
      if (!signal.aborted) throw error;
    }
  };

  const closed = new AbortController();
  const { signal } = closed;
  const leaveLast = ({ persisted }: PageTransitionEvent): void => {
    // The browser releases the locks of a page that it does not cache.
    if (persisted) window.addEventListener('pagehide', leave, { signal, once: true });
  };
  // A listener that is added in the capture phase runs after the application's, which can still send.
  // Chromium does not run it, and there the sentinel ends the page.
  window.addEventListener('pagehide', leaveLast, { signal, capture: true });
  window.addEventListener('pageshow', rejoin, { signal });

  return {
    post: (to, packet) => current?.post(to, packet),
    leave() {
      closed.abort();
      return leave();
    },
  };
}

async function attach(endpoint: Endpoint): Promise<TabAttachment> {
  const { self, network, timeout } = endpoint;
  // Before any lock, because the browser also grants locks to a page in its cache.
  const sentinel = openSentinel();
  const releaseId = await holdWebLock(`@ds/transport id ${JSON.stringify([network, self])}`, {
    signal: timeout,
  }).catch((error: unknown) => {
    void sentinel.end();
    if (timeout.aborted) throw idInUse(endpoint);
    throw new TransportError(
      'TRANSPORT_UNAVAILABLE',
      `the browser refused a Web Lock (${messageOf(error)}); allow this site to store data, and give a sandboxed frame allow-same-origin`,
      { cause: error },
    );
  });

  const releaseAddress = await holdAddress(sentinel).catch(async (error: unknown) => {
    await releaseId!();
    throw error;
  });
  return new TabAttachment(endpoint, sentinel, releaseAddress, releaseId!);
}

/** The site sentinel that is named after one address. */
interface Sentinel {
  readonly address: Address;
  /** Resolves with false if the browser refused to open it. */
  readonly opened: Promise<boolean>;
  /** Resolves if the site's data is cleared. */
  readonly cleared: Promise<void>;
  end(): Promise<void>;
}

function openSentinel(): Sentinel {
  const address = `@ds/transport node ${crypto.randomUUID()}`;
  let onCleared!: () => void;
  const cleared = new Promise<void>((resolve) => (onCleared = resolve));
  let hasFailed = false;
  const onFailure = (): void => {
    hasFailed = true;
  };
  const opening = openSiteSentinel({ blocksPageCache: true, name: address, onCleared, onFailure });
  const opened = opening.then(() => !hasFailed);
  return { address, opened, cleared, end: () => opening.then((end) => end()) };
}

/** Must resolve before any peer learns the address, or that peer would take the node for dead. */
async function holdAddress(sentinel: Sentinel): Promise<ReleaseLock> {
  const release = await holdWebLock(sentinel.address, {}).catch(async (error: unknown) => {
    await sentinel.end();
    throw error;
  });
  await sentinel.opened;
  return async () => void (await Promise.all([release!(), sentinel.end()]));
}

const REOPEN_INTERVAL_MS = 100;
/** After these, a node rejoins without a sentinel, and reaches only peers that share its locks. */
const REOPEN_ATTEMPTS = 100;

/** Keeps the id, and replaces the node after each clearing of the site's data. */
class TabAttachment implements Attachment {
  readonly #endpoint: Endpoint;
  readonly #releaseId: ReleaseLock;
  #node: TabNode;
  #rejoining: Promise<void> | undefined;
  #hasLeft = false;

  constructor(
    endpoint: Endpoint,
    sentinel: Sentinel,
    releaseAddress: ReleaseLock,
    releaseId: ReleaseLock,
  ) {
    this.#endpoint = endpoint;
    this.#releaseId = releaseId;
    this.#node = this.#start(sentinel, releaseAddress);
  }

  post(to: Address, packet: Packet): void {
    this.#node.post(to, packet);
  }

  async leave(): Promise<void> {
    this.#hasLeft = true;
    // Concurrently, because no later task runs after `pagehide`.
    await Promise.all([this.#node.leave(), this.#releaseId(), this.#rejoining]);
  }

  #start({ address, cleared }: Sentinel, releaseAddress: ReleaseLock): TabNode {
    void cleared.then(() => {
      if (!this.#hasLeft) this.#rejoining = this.#rejoin();
    });
    return new TabNode(this.#endpoint, address, releaseAddress);
  }

  async #rejoin(): Promise<void> {
    const left = this.#node.leave();
    const [sentinel] = await Promise.all([this.#reopenSentinel(), left]);
    const releaseAddress = await holdAddress(sentinel);
    if (this.#hasLeft) await releaseAddress();
    else this.#node = this.#start(sentinel, releaseAddress);
  }

  /** A sentinel cannot be opened while the clearing is still in progress. */
  async #reopenSentinel(): Promise<Sentinel> {
    for (let attempt = 1; ; attempt += 1) {
      const sentinel = openSentinel();
      if ((await sentinel.opened) || this.#hasLeft || attempt === REOPEN_ATTEMPTS) return sentinel;
      await sleep(systemClock, REOPEN_INTERVAL_MS);
    }
  }
}

/** The channels of one address. */
class TabNode implements Attachment {
  readonly #endpoint: Endpoint;
  readonly #address: Address;
  readonly #releaseAddress: ReleaseLock;
  readonly #lobby: BroadcastChannel;
  readonly #peers = new Map<Address, Peer>();
  readonly #left = new AbortController();

  constructor(endpoint: Endpoint, address: Address, releaseAddress: ReleaseLock) {
    this.#endpoint = endpoint;
    this.#address = address;
    this.#releaseAddress = releaseAddress;
    this.#lobby = new BroadcastChannel(`@ds/transport lobby ${JSON.stringify(endpoint.network)}`);
    this.#lobby.onmessage = ({ data }) => this.#meet(data as Introduction);
    this.#introduce({ isAnswer: false });
  }

  post(to: Address, packet: Packet): void {
    this.#peers.get(to)?.channel?.postMessage(packet);
  }

  leave(): Promise<void> {
    this.#left.abort();
    this.#lobby.close();
    const peers = [...this.#peers];
    this.#peers.clear();
    for (const [address, { channel }] of peers) {
      channel?.close();
      this.#endpoint.left(address);
    }
    return this.#releaseAddress();
  }

  #introduce({ isAnswer }: Pick<Introduction, 'isAnswer'>): void {
    const own: Introduction = { address: this.#address, id: this.#endpoint.self, isAnswer };
    this.#lobby.postMessage(own);
  }

  #meet({ address, id, isAnswer }: Introduction): void {
    if (!isAnswer) this.#introduce({ isAnswer: true });
    // This node holds the lock on its id, so a message with that id is from a dead predecessor.
    if (this.#peers.has(address) || id === this.#endpoint.self) return;
    this.#peers.set(address, { id, channel: undefined });
    this.#untilDead(address).then(
      () => this.#forget(address),
      (error: unknown) => {
        if (!this.#left.signal.aborted) throw error;
      },
    );
    this.#connect(id);
  }

  async #untilDead(address: Address): Promise<void> {
    const { locks } = navigator;
    const isFree = await locks.request(address, { mode: 'shared', ifAvailable: true }, Boolean);
    // The peer has just died, or a clearing hides its lock from this context.
    if (isFree) await untilSiteSentinelEnds(address);
    else await locks.request(address, { mode: 'shared', signal: this.#left.signal }, () => {});
  }

  #forget(address: Address): void {
    const peer = this.#peers.get(address);
    // This node has left meanwhile.
    if (peer === undefined) return;
    peer.channel?.close();
    this.#peers.delete(address);
    this.#endpoint.left(address);
    this.#connect(peer.id);
  }

  /** Opens a channel to the first known address of `id`, unless it has one. */
  #connect(id: NodeId): void {
    const first = [...this.#peers].find(([, peer]) => peer.id === id);
    if (first === undefined || first[1].channel !== undefined) return;
    const [address, peer] = first;
    const channel = new BroadcastChannel([this.#address, address].sort().join(' '));
    peer.channel = channel;

    // A peer sends packets only after it has answered a greeting, so its first message is one.
    channel.onmessage = () => {
      channel.onmessage = ({ data }) => {
        if (data !== GREETING) this.#endpoint.received(address, data as Packet);
      };
      channel.postMessage(GREETING);
      this.#endpoint.joined(address, id);
    };
    channel.postMessage(GREETING);
  }
}
