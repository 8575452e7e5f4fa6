/** A discrete-event network of pure cores, without transports or copies: cheap at 1,000 nodes. */
import { seededRandom } from '@ds/sim';
import type { MemberRecord } from '../../src/member-record.ts';
import type { Message } from '../../src/messages.ts';
import { type GossipSettings, PRESETS } from '../../src/settings.ts';
import { GossipCore } from '../../src/swim.ts';

export const LATENCY_MS = 1;

export interface CoreNode {
  readonly core: GossipCore;
  /** A crashed node loses incoming messages. */
  crashed: boolean;
  /** Until this time, the node's incoming and outgoing messages are held back. */
  blockedUntil: number;
  wakeAt: number;
}

export class CoreNetwork {
  now = 0;
  messages = 0;
  readonly nodes: CoreNode[];
  readonly random: () => number;
  onChange: (observer: CoreNode, record: MemberRecord) => void = () => {};
  readonly #byId = new Map<string, CoreNode>();
  /** The events of each millisecond. */
  readonly #calendar = new Map<number, (() => void)[]>();

  /** Starts a converged cluster with LAN settings. If `aligned`, all periods begin together. */
  constructor(
    size: number,
    seed: number,
    aligned: boolean,
    overrides: Partial<GossipSettings> = {},
  ) {
    const random = seededRandom(seed);
    const settings = { ...PRESETS.lan, ...overrides };
    this.random = random;
    this.nodes = Array.from({ length: size }, (_, i) => {
      const start = aligned ? 0 : -Math.floor(random() * settings.probeIntervalMs);
      const identity = { cluster: 'scale', self: `n${i}`, address: null, metadata: '{}' };
      const core = new GossipCore(start, { ...identity, seeds: [], settings, random });
      return { core, crashed: false, blockedUntil: 0, wakeAt: Infinity };
    });
    for (const node of this.nodes) {
      this.#byId.set(node.core.self.id, node);
      for (const other of this.nodes) if (other !== node) node.core.table.set(0, other.core.self);
      this.flush(node);
    }
  }

  runFor(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 1) {
      for (const event of this.#calendar.get(this.now) ?? []) event();
      this.#calendar.delete(this.now);
    }
  }

  /** Carries out the effects of a node, and sets its timer. */
  flush(node: CoreNode): void {
    const { core } = node;
    for (const effect of core.drain()) {
      if (effect.type === 'change') this.onChange(node, effect.record);
      else if (effect.type === 'send') this.#send(node, effect.to, effect.message);
    }
    const at = Math.max(this.now, Math.ceil(core.deadline()));
    if (at >= node.wakeAt) return;
    node.wakeAt = at;
    this.#at(at, () => {
      if (node.wakeAt !== at) return;
      node.wakeAt = Infinity;
      if (node.crashed) return;
      core.tick(this.now);
      this.flush(node);
    });
  }

  #send(from: CoreNode, to: string, message: Message): void {
    const target = this.#byId.get(to)!;
    const deliver = (): void => {
      if (target.crashed) return;
      if (target.blockedUntil > this.now) {
        this.#at(target.blockedUntil, deliver);
        return;
      }
      target.core.receive(this.now, from.core.self.id, message);
      this.flush(target);
    };
    this.messages += 1;
    this.#at(Math.max(this.now, from.blockedUntil) + LATENCY_MS, deliver);
  }

  #at(time: number, event: () => void): void {
    const events = this.#calendar.get(time);
    if (events === undefined) this.#calendar.set(time, [event]);
    else events.push(event);
  }
}
