/** Leaders in a simulated world, linked in one of the three layouts. */
import type { NodeEnvironment, World } from '@ds/sim';
import type { Transport } from '@ds/transport';
import {
  allToAll,
  type MultiLeader,
  type MultiLeaderOptions,
  openMultiLeader,
  ring,
  star,
} from '../../src/index.ts';
import { Disk } from '../simulation/disk.ts';

export type Layout = 'all-to-all' | 'star' | 'ring';
export const LAYOUTS: Record<Layout, typeof ring> = { 'all-to-all': allToAll, star, ring };

export interface LeadersOptions {
  readonly nodes: readonly string[];
  readonly layout: Layout;
  /** Overrides a node's options on each start. */
  readonly options?: (id: string, defaults: MultiLeaderOptions) => Partial<MultiLeaderOptions>;
  /** The mean duration of a sync. @default 1 */
  readonly syncMs?: number;
}

/** Every key of these tests contains this text, so a message with a change can be recognized. */
export const KEY_PREFIX = 'key/';
/** Longer than any call takes on a healthy cluster. */
const WITHIN_MS = 60_000;

export class SimulatedLeaders {
  readonly world: World;
  /** The leaders that the layout links. */
  members: readonly string[];
  readonly #settings: LeadersOptions;
  readonly #disks = new Map<string, Disk>();
  #onSend: ((from: string, message: unknown) => void) | undefined;

  constructor(world: World, settings: LeadersOptions) {
    this.world = world;
    this.#settings = settings;
    this.members = settings.nodes;
    for (const id of settings.nodes) this.#start(id);
  }

  node(id: string): MultiLeader {
    return this.world.node<MultiLeader>(id).handle;
  }

  isRunning(id: string): boolean {
    return this.members.includes(id) && this.world.node(id).state === 'running';
  }

  disk(id: string): Disk {
    return this.#disks.get(id)!;
  }

  /** Starts a leader on an empty disk, and links it. */
  join(id: string): void {
    this.members = [...this.members, id];
    this.#start(id);
    this.relink();
  }

  /** Stops a leader permanently, and closes the gap in the layout. */
  retire(id: string): void {
    this.members = this.members.filter((member) => member !== id);
    this.world.restart(id, () => undefined);
    this.relink();
  }

  /** Tells the running leaders their neighbors. The others learn them when they start. */
  relink(): void {
    for (const id of this.members) {
      if (this.isRunning(id)) this.node(id).setNeighbors(this.#neighborsOf(id));
    }
  }

  /** Restarts a leader on a copy of `backup`, or on an empty disk. */
  replaceDisk(id: string, backup: Disk = new Disk()): void {
    this.world.crash(id);
    this.#disks.set(id, backup.copy());
    this.world.restart(id);
  }

  /** Runs the world until `promise` settles. */
  async run<T>(promise: Promise<T>, what = 'a call'): Promise<T> {
    let settled = false;
    const settle = () => (settled = true);
    promise.then(settle, settle);
    if (!(await this.world.reaches(() => settled, { withinMs: WITHIN_MS })))
      throw this.#stalled(`${what} did not settle`);
    return promise;
  }

  async until(holds: () => boolean, failure: string): Promise<void> {
    for (const endMs = this.world.now + WITHIN_MS; !holds(); await this.world.runFor(50)) {
      if (this.world.now > endMs) throw this.#stalled(failure);
    }
  }

  started(): Promise<void> {
    return this.until(() => this.members.every((id) => this.isRunning(id)), 'a leader is down');
  }

  /** Waits until replication alone has made all neighbors level, for a while without a break. */
  async level(): Promise<void> {
    const isLevel = (id: string): boolean =>
      this.isRunning(id) &&
      this.node(id)
        .status()
        .neighbors.every(({ id: peer, state }) => state === 'level' || !this.isRunning(peer));
    let streak = 0;
    await this.until(() => {
      streak = this.members.every(isLevel) ? streak + 1 : 0;
      return streak > 2;
    }, 'the leaders are not level');
  }

  /** Runs `during`, and returns the sender of each message that carried a change. */
  async changesSent(during: () => Promise<unknown>): Promise<string[]> {
    const senders: string[] = [];
    this.#onSend = (from, message) => void (carriesKey(message) && senders.push(from));
    await during();
    this.#onSend = undefined;
    return senders;
  }

  #stalled(failure: string): Error {
    const states = this.members
      .filter((id) => this.isRunning(id))
      .map((id) => {
        const status = this.node(id).status();
        return `\n${id}: ${JSON.stringify({ ...status, error: status.error?.message })}`;
      });
    return this.world.violated('progress after healing', failure + states.join(''));
  }

  #neighborsOf(id: string): string[] {
    return LAYOUTS[this.#settings.layout](this.members, id);
  }

  #start(id: string): void {
    this.#disks.set(id, new Disk());
    this.world.addNode(id, (environment) => this.#open(environment));
  }

  #open({ self, clock, transport, random }: NodeEnvironment): Promise<MultiLeader> {
    const { options, syncMs = 1 } = this.#settings;
    const disk = this.disk(self);
    disk.losePower(random() < 0.5 ? 0 : random());
    const store = disk.open(clock, () => 2 * syncMs * random());
    this.#tap(transport);
    const neighbors = this.#neighborsOf(self);
    const defaults = { cluster: 'simulated', transport, store, neighbors, clock, random };
    return openMultiLeader({ ...defaults, ...options?.(self, defaults) });
  }

  #tap(transport: Transport): void {
    const open = transport.channel.bind(transport);
    transport.channel = (name, decode) => {
      const channel = open(name, decode);
      const send = channel.send.bind(channel);
      channel.send = (to, message) => {
        this.#onSend?.(transport.self, message);
        return send(to, message);
      };
      return channel;
    };
  }
}

function carriesKey(part: unknown): boolean {
  if (part instanceof Uint8Array)
    return Buffer.from(part.buffer, part.byteOffset, part.length).includes(KEY_PREFIX);
  return typeof part === 'object' && part !== null && Object.values(part).some(carriesKey);
}
