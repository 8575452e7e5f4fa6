/**
 * The connections to all primaries of a deployment, and the routing of commands to them.
 *
 * They never reconnect. If one fails, or a server refuses a command, all are closed and the tier
 * discovers the primaries again. So no command is silently resent, no invalidation is lost
 * undetected, and a demoted server is abandoned. Slot migrations are followed without reconnecting.
 */
import type { Clock } from '@ds/clock';
import { hashSlot, SLOTS } from '@ds/internal/hash-slot';
import type { Driver, Scope } from './clients.ts';
import { ConnectionPair } from './connection-pair.ts';

export interface PrimariesOptions {
  readonly driver: Driver;
  readonly prefix: string;
  readonly timeoutMs: number;
  readonly clock: Clock;
  readonly onLost: (error: Error) => void;
}

const MAX_REDIRECTS = 8;

export class Primaries implements Scope {
  readonly timeoutMs: number;
  readonly #options: PrimariesOptions;
  readonly #cleanUps: (() => void)[] = [];
  pairs: readonly ConnectionPair[] = [];
  /** The owner of each slot, and the target of each slot in migration. Empty outside a cluster. */
  #owners: (ConnectionPair | undefined)[] = [];
  #targets = new Map<number, ConnectionPair | undefined>();
  #remapping: Promise<void> | undefined;
  /** For each primary, a key that it owns and that never exists. */
  #probes: string[] = [];
  /** Counts redirections. A key that has moved is no longer tracked until it is read again. */
  redirects = 0;
  /** Whether all primaries push invalidations. */
  isTracking = false;
  isEnded = false;

  constructor(options: PrimariesOptions) {
    this.#options = options;
    this.timeoutMs = options.timeoutMs;
  }

  async open(listener: (names: string[] | undefined) => void): Promise<void> {
    const { driver, clock, prefix } = this.#options;
    const primaries = await driver.primaries(this);
    this.pairs = primaries.map((connection) => new ConnectionPair(connection, clock));
    await Promise.all(this.pairs.map((pair) => pair.open(listener)));
    this.isTracking = this.pairs.every((pair) => pair.isTracking);
    if (driver.isCluster) await this.#remap();
    else this.#probes = [`${prefix}:probe`];
  }

  /** Sends a command whose only key is `name`. */
  async send(name: string, command: string[]): Promise<unknown> {
    let target: ConnectionPair | undefined;
    for (let redirects = 0; ; redirects += 1) {
      try {
        if (target === undefined) return await this.ownerOf(name).commands.send(command);
        const { commands } = target;
        return (await Promise.all([commands.send(['asking']), commands.send(command)]))[1];
      } catch (thrown) {
        const error = thrown as Error;
        const redirect = /^(MOVED|ASK) /.exec(error.message)?.[1];
        if (redirect === undefined || redirects === MAX_REDIRECTS) {
          // These two leave reads, deletions and invalidations intact.
          if (!isOutOfMemory(error) && !error.message.includes('WRONGTYPE')) this.lose(error);
          throw error;
        }
        this.redirects += 1;
        this.#remapping ??= this.#remap().finally(() => {
          this.#remapping = undefined;
        });
        await this.#remapping.catch((cause: Error) => this.lose(cause));
        target = redirect === 'ASK' ? this.#targets.get(hashSlot(name)) : undefined;
      }
    }
  }

  get(name: string): Promise<string | null> {
    return this.send(name, ['get', name]) as Promise<string | null>;
  }

  eval(script: string, name: string, ...args: (string | number)[]): Promise<unknown> {
    return this.send(name, ['eval', script, '1', name, ...args.map(String)]);
  }

  ownerOf(name: string): ConnectionPair {
    const owner = this.#options.driver.isCluster ? this.#owners[hashSlot(name)] : this.pairs[0];
    if (owner === undefined) throw new Error(`no known primary serves slot ${hashSlot(name)}`);
    return owner;
  }

  /**
   * Checks that each primary accepts writes, without writing anything. Resolves with the error of a
   * server that is out of memory, and rejects after any other refusal.
   */
  async probe(): Promise<Error | undefined> {
    let full: Error | undefined;
    const write = async (name: string): Promise<void> => {
      await this.send(name, ['set', name, '', 'XX']).catch((error: Error) => {
        if (!isOutOfMemory(error)) throw error;
        full = error;
      });
    };
    await Promise.all([...this.#probes.map(write), ...this.pairs.map((pair) => pair.readClock())]);
    return full;
  }

  /** Resolves once the invalidations of all earlier changes have arrived. */
  async drain(): Promise<void> {
    await Promise.all(this.pairs.map((pair) => pair.drain()));
  }

  /** Whether a connection owes a reply, and has delivered none since {@link startInterval}. */
  get isSilent(): boolean {
    return this.pairs.some((pair) => pair.connections.some((each) => each.isSilent));
  }

  startInterval(): void {
    for (const pair of this.pairs) {
      for (const each of pair.connections) each.startInterval();
    }
  }

  defer(close: () => void): void {
    if (this.isEnded) {
      close();
      throw new Error('the connection was closed');
    }
    this.#cleanUps.push(close);
  }

  lose(error: Error): void {
    if (this.isEnded) return;
    this.end();
    this.#options.onLost(error);
  }

  end(): void {
    this.isEnded = true;
    for (const close of this.#cleanUps.splice(0)) close();
  }

  /** Asks each node for its own slots, so that no announced address needs to be translated. */
  async #remap(): Promise<void> {
    const { pairs } = this;
    const lists = await Promise.all(pairs.map((pair) => pair.commands.send(['cluster', 'NODES'])));
    const lines = lists.map((list) => /^\S+ \S+ myself\b.*/m.exec(String(list))![0].split(' '));
    const owners = new Array<ConnectionPair | undefined>(SLOTS);
    const targets = new Map<number, ConnectionPair | undefined>();
    for (const [i, fields] of lines.entries()) {
      if (!fields[2]!.includes('master')) throw new Error(`node ${fields[1]} is now a replica`);
      for (const slots of fields.slice(8)) {
        const [, from, to = from] = /^(\d+)(?:-(\d+))?$/.exec(slots) ?? [];
        if (from !== undefined) owners.fill(pairs[i], Number(from), Number(to) + 1);
        const [, slot, id] = /^\[(\d+)->-(\w+)\]$/.exec(slots) ?? [];
        if (id) targets.set(Number(slot), pairs[lines.findIndex(([each]) => each === id)]);
      }
    }
    [this.#owners, this.#targets] = [owners, targets];
    const { prefix } = this.#options;
    // A hash tag in the prefix puts all keys on one primary.
    const candidates = /^[^{]*\{[^}]+\}/.test(prefix) ? 1 : 4 * SLOTS;
    const unprobed = new Set(owners);
    unprobed.delete(undefined);
    this.#probes = [];
    for (let n = 0; n < candidates && unprobed.size > 0; n += 1) {
      const name = `${prefix}:probe${n}`;
      if (unprobed.delete(owners[hashSlot(name)])) this.#probes.push(name);
    }
  }
}

export function isOutOfMemory(error: unknown): boolean {
  return error instanceof Error && /\bOOM command not allowed/.test(error.message);
}
