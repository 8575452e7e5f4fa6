/**
 * The owner's side: who loads a key, who may hold it, and when it is gone everywhere.
 *
 * A pure core. It has no timer, promise or clock: events come with the time, and what is to be sent
 * is taken from {@link Directory.take}.
 *
 * Invariants:
 *  1. A node that may serve a key is among its holders, from before it gets the value until it
 *     has confirmed a recall, or its session has ended.
 *  2. An invalidation is confirmed when every holder of that moment has, and when whatever a former
 *     owner may have granted has run out.
 *  3. One node loads a key at a time. What it loads is kept only if nothing was invalidated since
 *     it was told to, and its right to load ends when it is no longer heard of.
 *  4. A session is renewed only under the view that it began in: of keys that move to another
 *     owner, no copy is served for longer than one lease.
 *
 * Sources: Gray and Cheriton, "Leases", SOSP 1989 (invariant 2); Yin, Alvisi, Dahlin and Lin,
 * "Volume Leases for Consistency in Large-Scale Systems", 1999 (one lease for all keys of an
 * owner); Nishtala and others, "Scaling Memcache at Facebook", NSDI 2013 (invariant 3).
 */
import type { NodeId } from '@ds/transport';
import { Holders, type Session } from './sharers.ts';
import type { ClusterRequest, ClusterResponse, Scope, Shared } from './messages.ts';
import type { ClusterRules } from './safety-rules.ts';
import type { Start, Tenure } from './ownership-tracker.ts';

/** The values that this node keeps as their owner. */
export interface Home {
  get(key: string): Stored | undefined;
  set(key: string, stored: Stored): void;
  /** Neither serves what is in `scope` now, nor keeps what is being loaded for it. */
  forget(scope: Scope): void;
}

export interface Stored extends Shared {
  readonly version: number;
}

/** Whoever waits for an answer, by the number that the driver has given it. */
export type Asker = number;

export type Effect =
  | { readonly type: 'answer'; readonly asker: Asker; readonly response: ClusterResponse }
  | {
      readonly type: 'recall';
      readonly recall: string;
      readonly session: Session;
      readonly scope: Scope;
    };

interface Waiting {
  readonly asker: Asker;
  readonly from: NodeId;
  readonly session: Session | undefined;
  readonly sinceMs: number;
  /** The asker's number for its question; it grows. */
  readonly id: number;
}

/** A load that somebody was told to do, and who else wants to know. */
interface Load {
  readonly token: number;
  readonly from: NodeId;
  readonly id: number;
  readonly epoch: number;
  untilMs: number;
  waiting: Waiting[];
}

interface Recall {
  /** Tells a request that is repeated from a new one. */
  readonly name: string;
  readonly scope: Scope;
  readonly epoch: number;
  /** Of the holders; who asks after it gets what is newer. */
  readonly moment: number;
  readonly confirmsFromMs: number;
  readonly waitsFor: Set<Session>;
  askers: { readonly asker: Asker; readonly sinceMs: number }[];
}

export interface DirectoryOptions {
  readonly self: NodeId;
  readonly tenure: Tenure;
  readonly home: Home;
  readonly rules: ClusterRules;
  readonly leaseMs: number;
  readonly maxClockDrift: number;
  readonly viewLagMs: number;
  readonly maxTrackedKeys: number;
  /** Numbers for sessions, loads and versions begin here, so that no two lives share any. */
  readonly firstId: number;
}

/** Keys that are recalled at once when there is no room for another. */
const ROOM = 64;
const REFUSED: ClusterResponse = { type: 'refused' };
const DONE: ClusterResponse = { type: 'done' };

export class Directory {
  readonly #options: DirectoryOptions;
  readonly #holders: Holders;
  readonly #waitMs: number;
  /** Whoever waits for longer gets a sign of life, and asks again. */
  readonly #patienceMs: number;
  /** All that have not ended, and of each node the one that may be renewed. */
  readonly #sessions = new Set<Session>();
  readonly #renewable = new Map<NodeId, Session>();
  readonly #loads = new Map<string, Load>();
  readonly #recalls = new Map<string, Recall>();
  #lastId: number;
  #effects: Effect[] = [];

  constructor(options: DirectoryOptions) {
    const { rules, leaseMs, maxClockDrift, maxTrackedKeys, firstId } = options;
    this.#options = options;
    this.#holders = new Holders(maxTrackedKeys);
    this.#waitMs = rules.waitMs(leaseMs, maxClockDrift);
    this.#patienceMs = leaseMs / 2;
    this.#lastId = firstId;
  }

  status(): { sessions: number; trackedKeys: number; loads: number; recalls: number } {
    return {
      sessions: this.#sessions.size,
      trackedKeys: this.#holders.size,
      loads: this.#loads.size,
      recalls: this.#recalls.size,
    };
  }

  /** What is to be sent since the last call. */
  take(): readonly Effect[] {
    const effects = this.#effects;
    if (effects.length > 0) this.#effects = [];
    return effects;
  }

  /** The nodes have another view. */
  viewChanged(): void {
    this.#renewable.clear();
  }

  ask(
    nowMs: number,
    question: Omit<ClusterRequest & { type: 'ask' }, 'type'> & { from: NodeId; asker: Asker },
  ): void {
    const { from, life, id, key, version, asker } = question;
    const { self, tenure, rules, viewLagMs, home } = this.#options;
    const start = tenure.of(key);
    if (start === undefined || nowMs < rules.grantsFromMs(start, viewLagMs)) {
      this.#answer(asker, REFUSED);
      return;
    }
    const session = from === self ? undefined : this.#sessionOf(from, life, nowMs);
    if (session !== undefined && !this.#admit(key, session, nowMs)) {
      this.#answer(asker, REFUSED);
      return;
    }
    const stored = home.get(key);
    if (stored !== undefined) {
      const isKnown = stored.version === version;
      this.#answer(asker, isKnown ? unchanged(session, stored) : found(session, stored));
      return;
    }
    const waiting: Waiting = { asker, from, session, sinceMs: nowMs, id };
    const load = this.#loads.get(key);
    // Who is loading and asks anew has given up on that load, or has never heard of it.
    if (load !== undefined && !(load.from === from && load.id < id)) {
      if (load.from === from && load.id === id) this.#tellToLoad(waiting, load.token);
      else load.waiting.push(waiting);
      return;
    }
    this.#beginLoad(key, waiting, load?.waiting ?? [], nowMs);
  }

  /** Whoever waited for an answer is gone. */
  leave(asker: Asker): void {
    for (const load of this.#loads.values()) {
      load.waiting = load.waiting.filter((each) => each.asker !== asker);
    }
    for (const recall of this.#recalls.values()) {
      recall.askers = recall.askers.filter((each) => each.asker !== asker);
    }
  }

  /** A loaded value. Returns whether it may be kept. */
  fill(key: string, token: number, shared: Shared): boolean {
    const { rules, home, tenure } = this.#options;
    const load = this.#loads.get(key);
    if (!rules.mayKeep(load, token)) return false;
    const isOwned = load === undefined || rules.isStillOwned(load.epoch, tenure.of(key));
    const { value, keepMs, tags } = shared;
    const stored: Stored = { ...(value !== undefined && { value }), keepMs, tags, version: token };
    this.#loads.delete(key);
    if (isOwned && keepMs !== 0) home.set(key, stored);
    for (const { asker, session } of load?.waiting ?? []) {
      this.#answer(asker, isOwned ? found(session, stored) : REFUSED);
    }
    return isOwned;
  }

  /** A load has failed: the next who waits may try. */
  fail(nowMs: number, key: string, token: number): void {
    const load = this.#loads.get(key);
    if (load?.token === token) this.#passOn(key, load, nowMs);
  }

  /** Returns whether the session goes on. */
  renew(
    nowMs: number,
    from: NodeId,
    id: number,
    loads: Iterable<readonly [string, number]>,
  ): boolean {
    const session = this.#renewable.get(from);
    if (session?.id !== id || session.isSilent || nowMs >= session.untilMs) return false;
    session.untilMs = nowMs + this.#waitMs;
    for (const [key, token] of loads) {
      const load = this.#loads.get(key);
      if (load?.token === token) load.untilMs = session.untilMs;
    }
    return true;
  }

  /** A node has closed its cache, and serves nothing any more. */
  end(nowMs: number, from: NodeId, id: number): void {
    for (const session of this.#sessions) {
      if (session.node === from && session.id === id) session.untilMs = nowMs;
    }
    this.tick(nowMs);
  }

  invalidate(
    nowMs: number,
    request: { from: NodeId; id: number; epoch: number; scope: Scope; asker: Asker },
  ): void {
    const { from, id, epoch, scope, asker } = request;
    const { rules, viewLagMs, home, tenure } = this.#options;
    const name = `${id} ${from}`;
    const start = this.#startOf(scope);
    const running = this.#recalls.get(name);
    // Somebody who left with the asker's view may still serve it, and only who has that view waits.
    const isBehind = !rules.isAbreast(tenure.latest?.epoch, epoch);
    if (running !== undefined) {
      running.askers.push({ asker, sinceMs: nowMs });
    } else if (start === undefined || isBehind) {
      this.#answer(asker, REFUSED);
    } else {
      this.#outdateLoads(scope);
      home.forget(scope);
      const confirmsFromMs = rules.confirmsFromMs(start, viewLagMs, this.#waitMs);
      this.#recall(nowMs, { name, scope, confirmsFromMs, askers: [{ asker, sinceMs: nowMs }] });
    }
  }

  /** A holder does not answer a recall. It is not trusted with more time until it does. */
  miss(session: Session): void {
    session.isSilent = true;
  }

  /** A holder no longer serves what it was told to forget. */
  confirm(nowMs: number, name: string, session: Session): void {
    session.isSilent = false;
    const recall = this.#recalls.get(name);
    if (recall === undefined) return;
    recall.waitsFor.delete(session);
    const { by, text } = recall.scope;
    if (by === 'key') this.#holders.remove(text, session, recall.moment);
    this.#settle(recall, nowMs);
  }

  /** Time has passed: to be called a few times in each lease. */
  tick(nowMs: number): void {
    for (const session of this.#sessions) {
      if (nowMs < session.untilMs) continue;
      this.#sessions.delete(session);
      if (this.#renewable.get(session.node) === session) this.#renewable.delete(session.node);
    }
    for (const recall of this.#recalls.values()) this.#settle(recall, nowMs);
    for (const [key, load] of this.#loads) {
      if (nowMs >= load.untilMs) this.#passOn(key, load, nowMs);
      const isDue = ({ sinceMs }: Waiting): boolean => nowMs - sinceMs >= this.#patienceMs;
      for (const { asker, session } of load.waiting.filter(isDue)) this.#again(asker, session);
      load.waiting = load.waiting.filter((each) => !isDue(each));
    }
  }

  #answer(asker: Asker, response: ClusterResponse): void {
    this.#effects.push({ type: 'answer', asker, response });
  }

  #again(asker: Asker, session: Session | undefined): void {
    this.#answer(asker, { type: 'again', lease: session?.id ?? 0 });
  }

  #nextId(): number {
    this.#lastId += 1;
    return this.#lastId;
  }

  /** Notes that `session` may hold `key`, and renews it. Returns whether that was possible. */
  #admit(key: string, session: Session, nowMs: number): boolean {
    if (session.isSilent) return false;
    session.untilMs = nowMs + this.#waitMs;
    if (this.#holders.add(key, session)) return true;
    for (const oldest of this.#holders.oldestKeys(ROOM)) {
      const name = `room ${oldest}`;
      const scope: Scope = { by: 'key', text: oldest };
      if (!this.#recalls.has(name)) this.#recall(nowMs, { name, scope, confirmsFromMs: 0 });
    }
    return false;
  }

  #sessionOf(node: NodeId, life: number, nowMs: number): Session {
    const known = this.#renewable.get(node);
    if (known?.life === life && nowMs < known.untilMs) return known;
    const untilMs = nowMs + this.#waitMs;
    const session: Session = { id: this.#nextId(), node, life, untilMs, isSilent: false };
    this.#renewable.set(node, session);
    this.#sessions.add(session);
    return session;
  }

  #beginLoad(key: string, loader: Waiting, waiting: Waiting[], nowMs: number): void {
    const { self, tenure } = this.#options;
    const { from, id } = loader;
    const token = this.#nextId();
    // The node's own loads need no sign of life: they end when it does.
    const untilMs = from === self ? Number.POSITIVE_INFINITY : nowMs + this.#waitMs;
    const epoch = tenure.latest?.epoch ?? 0;
    this.#loads.set(key, { token, from, id, epoch, untilMs, waiting });
    this.#tellToLoad(loader, token);
  }

  #tellToLoad({ asker, session }: Waiting, token: number): void {
    this.#answer(asker, { type: 'load', lease: session?.id ?? 0, token });
  }

  #passOn(key: string, load: Load, nowMs: number): void {
    const [next, ...others] = load.waiting;
    this.#loads.delete(key);
    load.waiting = [];
    if (next !== undefined) this.#beginLoad(key, next, others, nowMs);
  }

  /** Results of loads that run now are not kept, and whoever waits for one asks again. */
  #outdateLoads({ by, text }: Scope): void {
    for (const [key, load] of by === 'key' ? this.#loadOf(text) : this.#loads) {
      // Which tags a value will have is known only when it is loaded.
      if (by === 'prefix' && !key.startsWith(text)) continue;
      this.#loads.delete(key);
      for (const { asker, session } of load.waiting) this.#again(asker, session);
    }
  }

  #loadOf(key: string): Iterable<[string, Load]> {
    const load = this.#loads.get(key);
    return load === undefined ? [] : [[key, load]];
  }

  #startOf({ by, text }: Scope): Start | undefined {
    const { tenure } = this.#options;
    return by === 'key' ? tenure.of(text) : tenure.latest;
  }

  #recall(
    nowMs: number,
    begun: Pick<Recall, 'name' | 'scope' | 'confirmsFromMs'> & Partial<Pick<Recall, 'askers'>>,
  ): void {
    const { rules, tenure } = this.#options;
    const { name, scope } = begun;
    const holders = scope.by === 'key' ? [...this.#holders.of(scope.text)] : [...this.#sessions];
    const recall: Recall = {
      askers: [],
      ...begun,
      epoch: tenure.latest?.epoch ?? 0,
      moment: this.#holders.moment,
      waitsFor: new Set(rules.toWaitFor(holders)),
    };
    this.#recalls.set(name, recall);
    for (const session of holders) {
      this.#effects.push({ type: 'recall', recall: name, session, scope });
    }
    this.#settle(recall, nowMs);
  }

  /** Confirms an invalidation that is complete; tells those who wait for another to ask again. */
  #settle(recall: Recall, nowMs: number): void {
    const { scope, waitsFor, moment } = recall;
    for (const session of waitsFor) {
      if (this.#sessions.has(session)) continue;
      waitsFor.delete(session);
      if (scope.by === 'key') this.#holders.remove(scope.text, session, moment);
    }
    const start = this.#startOf(scope);
    const isOwned = this.#options.rules.isStillOwned(recall.epoch, start);
    const isComplete = waitsFor.size === 0 && nowMs >= recall.confirmsFromMs;
    if (isComplete || !isOwned) {
      this.#recalls.delete(recall.name);
      for (const { asker } of recall.askers) this.#answer(asker, isOwned ? DONE : REFUSED);
      return;
    }
    const isDue = ({ sinceMs }: { sinceMs: number }): boolean => {
      return nowMs - sinceMs >= this.#patienceMs;
    };
    for (const { asker } of recall.askers.filter(isDue)) this.#again(asker, undefined);
    recall.askers = recall.askers.filter((each) => !isDue(each));
  }
}

function unchanged(session: Session | undefined, stored: Stored): ClusterResponse {
  return { type: 'same', lease: session?.id ?? 0, keepMs: stored.keepMs };
}

function found(session: Session | undefined, stored: Stored): ClusterResponse {
  return { type: 'value', lease: session?.id ?? 0, ...stored };
}
