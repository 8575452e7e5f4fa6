/**
 * One seeded run of three room servers on one journal, and of four clients that move between them.
 *
 * Servers are killed, and their appends may land afterwards. Replies of the journal are lost, one
 * server is ten times further from it than the others, and the servers' clocks are months apart. In
 * each of four periods one client edits offline for 40 days, while the servers prune.
 *
 * An oracle applies each stored entry to a replica of its own. At every step, no client may have seen
 * an edit of another, or been told that its own is saved, unless the oracle has it. After each
 * period all replicas must be equal, with each template in them once.
 */

import { deepStrictEqual } from 'node:assert';
import type { Clock } from '@ds/clock';
import { drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { partsOf } from '../../src/document/api/document.ts';
import { Document, list, pruning, text } from '../../src/document.ts';
import { decodeSnapshot, EntryAssembler } from '../../src/rooms/journal/records.ts';
import {
  joinRoom,
  type Room,
  type RoomChannel,
  type RoomJournal,
  type RoomJournalRecord,
  Rooms,
  type RoomTransport,
} from '../../src/rooms.ts';
import { failure, MemoryJournal } from '../rooms/memory-journal.ts';
import { writeBulk } from './rooms.ts';

/** How often each situation occurred. */
export type JournalRoomsRun = Record<
  | 'kills'
  | 'lostReplies'
  | 'conflicts'
  | 'turns'
  | 'parts'
  | 'prunings'
  | 'reruns'
  | 'edits'
  | 'attachments',
  number
>;

/** Wraps a server's journal. A planted bug replaces it. */
export type Wrap = (journal: RoomJournal, clock: Clock) => RoomJournal;

const SERVERS = ['s1', 's2', 'slow'] as const;
const PAGES = ['p1', 'p2', 'p3', 'p4'] as const;
const DAY_MS = 86_400_000;
const OFFLINE_DAYS = 40;
const STEPS = 4;
const STEP_MS = 600;
const SETTLE_MS = 120_000;
const EXCHANGE_MS = 1_000;
const ROOM = 'room';
const schema = { items: list({ name: '', note: text() }), changes: 0, blob: '', bulk: 0 };

type Doc = Document<typeof schema>;
type Page = { readonly document: Doc; readonly room: Room; readonly link: Roaming };

/** @param isBulky whether some edits have so many operations that the servers build checkpoints */
export async function runJournalRooms(
  seed: number,
  wrap: Wrap = (journal) => journal,
  isBulky = false,
): Promise<JournalRoomsRun> {
  const world = new World({ seed, network: drawFaults(seededRandom(seed, 'faults')).network });
  const random = seededRandom(seed, 'scenario');
  const pick = <T>(all: readonly T[]): T => all[Math.floor(random() * all.length)]!;
  const counts = { kills: 0, lostReplies: 0, conflicts: 0, turns: 0, parts: 0, prunings: 0 };
  const run: JournalRoomsRun = { ...counts, reruns: 0, edits: 0, attachments: 0 };
  const violations: string[] = [];
  const database = new MemoryJournal();
  const oracle = new Oracle(run, violations);
  const pages = new Map<string, Page>();
  const changes = { called: 0, resolved: 0 };
  let [days, period, isCalm] = [0, 0, false];
  let indexed = '';
  let databaseClock: Clock;
  database.now = () => 1 + Math.floor(world.now) + days * DAY_MS;
  database.onAppend = (record) => oracle.take(record);

  const openServer = ({ self, transport, clock, random }: NodeEnvironment): void => {
    const delayMs = (): number => (self === 'slow' ? 20 : 2) * (0.5 + random());
    const isLost = (): boolean => !isCalm && random() < 0.04;
    const journal = wrap(remote(database, { clock, databaseClock, delayMs, isLost, run }), clock);
    const onFailure = (error: unknown): void => {
      const { code } = error as { code?: string };
      if (!code?.startsWith('JOURNAL_')) violations.push(`${self} failed: ${error}`);
    };
    const limits = {
      exchangeMs: EXCHANGE_MS,
      lingerMs: 100,
      pruneAfterMs: 41 * DAY_MS,
      compactOnUnload: true,
    };
    const access = () => 'write' as const;
    const rooms = new Rooms({ transport, journal, access, onFailure, clock, random, ...limits });
    const change = async (): Promise<void> => {
      if (isCalm) return;
      const name = `template ${period}`;
      let runs = 0;
      changes.called += 1;
      await rooms.change(ROOM, schema, (draft) => {
        if (runs++ > 0) run.reruns += 1;
        if (![...draft.items].some((item) => item.name === name)) draft.items.push({ name });
        draft.changes += 1;
      });
      changes.resolved += 1;
    };
    const handle = (room: string): void => {
      indexed = JSON.stringify(rooms.value(room, schema).items);
    };
    const repeat = (act: () => Promise<unknown>): void =>
      void act()
        .catch(onFailure)
        .then(() => clock.setTimer(300 * random(), () => repeat(act)));
    repeat(change);
    if (self === 's1') repeat(() => rooms.follow({ name: 'index', handle }));
  };

  const openPage = ({ self, transport, clock, random }: NodeEnvironment): void => {
    const document = new Document({ replica: pages.size + 1, schema, pruning });
    const link = new Roaming(transport, pick(SERVERS));
    const options = { clock, exchangeMs: EXCHANGE_MS, presence: { name: self } };
    const room = joinRoom(document, { name: ROOM, transport: link, ...options });
    pages.set(self, { document, room, link });
    const check = (isOwnIncluded: boolean): void => {
      for (const [replica, count] of document.version()) {
        if (replica === document.replica && !isOwnIncluded) continue;
        if (count > oracle.countOf(replica)) violations.push(`${self} relies on an unsaved edit`);
      }
    };
    document.onChange((_, origin) => origin === 'remote' && check(false));
    room.onStatus(() => room.status.isSaved && check(true));
    const edit = (): void => {
      clock.setTimer(1 + 300 * random(), edit);
      if (isCalm) return;
      run.edits += 1;
      const isNote = document.value.items.length > 0 && random() < 0.6;
      document.change(({ items }) => {
        if (isNote) items.at(0).note.insert(0, 'x');
        else items.push({ name: `${self} ${run.edits}` });
      });
      if (isNote && random() < 0.2) document.undo();
      if (isBulky && random() < 0.2) writeBulk(document);
    };
    edit();
  };

  const wrong = (): string | undefined => {
    const { items, changes: applied } = oracle.document.value;
    const value = JSON.stringify(oracle.document.value);
    for (const [id, { document, room }] of pages) {
      const { isSaved, isConnected, others, problem } = room.status;
      if (!isSaved || !isConnected) return `${id} is not saved: ${problem?.message}`;
      if (JSON.stringify(document.value) !== value) return `${id} differs from the journal`;
      if (others.length !== PAGES.length - 1) return `${id} sees ${others.length} others`;
    }
    if (new Set(items.map(({ name }) => name)).size < items.length)
      return 'a template is there twice';
    if (applied < changes.resolved || applied > changes.called) {
      return `${applied} changes took effect, of ${JSON.stringify(changes)}`;
    }
    return indexed === JSON.stringify(items) ? undefined : 'the index has missed a change';
  };

  const converge = async (): Promise<void> => {
    for (let ms = 0; ms === 0 || (ms < SETTLE_MS && wrong() && !violations[0]); ms += 500) {
      await world.runFor(500);
    }
    const violation = violations[0] ?? wrong();
    if (violation !== undefined) throw new Error(`in period ${period}, ${violation}`);
  };

  const settle = async (): Promise<void> => {
    isCalm = true;
    for (const { link } of pages.values()) if (link.server === undefined) link.move(pick(SERVERS));
    await converge();
    // History can be pruned only up to an edit that is concurrent with no other.
    pick([...pages.values()]).document.change(({ items }) => items.push({ name: `end ${period}` }));
    await converge();
    isCalm = false;
  };

  try {
    world.addNode('database', ({ clock }) => void (databaseClock = clock));
    for (const id of SERVERS) world.addNode(id, openServer);
    for (const id of PAGES) world.addNode(id, openPage);
    await world.runFor(STEP_MS);
    await settle();
    for (const away of PAGES) {
      period += 1;
      pages.get(away)!.link.move(undefined);
      const online = [...pages.values()].filter(({ link }) => link.server !== undefined);
      // One run in four has a value that takes several records.
      if (period === PAGES.length && seed % 4 === 0) {
        const noise = Array.from({ length: 50_000 }, () => random().toString(36).slice(2)).join('');
        pick(online).document.change((draft) => Object.assign(draft, { blob: noise }));
      }
      for (let step = 0; step < STEPS; step += 1) {
        days += OFFLINE_DAYS / STEPS;
        world.node(pick(SERVERS)).clock.step((random() - 0.3) * 200 * DAY_MS);
        const victim = pick(SERVERS);
        await world.runFor(STEP_MS * random());
        world.crash(victim);
        run.kills += 1;
        for (const { link } of online) if (link.server === victim) link.move(pick(SERVERS));
        await world.runFor(STEP_MS * random());
        world.restart(victim);
      }
      await settle();
    }
    return run;
  } finally {
    await world.close();
  }
}

/** The document that the journal holds. */
class Oracle {
  document: Doc = new Document({ replica: 0, schema, pruning });
  readonly #assembler = new EntryAssembler();
  readonly #run: JournalRoomsRun;
  readonly #violations: string[];

  constructor(run: JournalRoomsRun, violations: string[]) {
    this.#run = run;
    this.#violations = violations;
  }

  countOf(replica: number): number {
    return partsOf(this.document).commits.graph.count(replica);
  }

  take(record: RoomJournalRecord): void {
    if (!record.stream.endsWith(`/${ROOM}`)) return;
    if (record.type === 'turn') this.#run.turns += 1;
    if (record.type === 'part') this.#run.parts += 1;
    const [before, base] = [this.document.version(), partsOf(this.document).commits.base];
    try {
      const entry = this.#assembler.add(record);
      if (entry === undefined) return;
      if (entry.type === 'snapshot') {
        const { update, pruned } = decodeSnapshot(entry.body!);
        this.document = new Document({ replica: 0, schema, pruning });
        this.document.apply(update);
        if (entry.attachment.length > 0) this.#checkAttachment(entry.attachment);
        if (pruned > (base?.total ?? 0)) this.#run.prunings += 1;
      } else this.document.apply(entry.body!);
      this.document.apply(entry.rest);
      if (this.document.pending > 0) throw new Error('it lacks its dependencies');
      if ([...before].some(([replica, count]) => this.countOf(replica) < count)) {
        throw new Error('it drops saved edits');
      }
    } catch (error) {
      this.#violations.push(`the ${record.type} at ${record.version} is invalid: ${error}`);
    }
  }

  #checkAttachment(saved: Uint8Array): void {
    const attached = Document.load(saved, { replica: 0, schema, pruning });
    deepStrictEqual(
      [attached.value, attached.version()],
      [this.document.value, this.document.version()],
    );
    this.#run.attachments += 1;
  }
}

interface Path {
  /** A killed server gets no replies, while its requests still arrive. */
  readonly clock: Clock;
  readonly databaseClock: Clock;
  readonly run: JournalRoomsRun;
  delayMs(): number;
  isLost(): boolean;
}

/** The journal as a server sees it across a network. */
function remote(database: MemoryJournal, path: Path): RoomJournal {
  const { clock, databaseClock, delayMs, isLost, run } = path;
  const wait = (on: Clock, ms: number) => new Promise<void>((done) => void on.setTimer(ms, done));
  const call = async <T>(request: () => Promise<T>): Promise<T> => {
    const hasFailed = isLost();
    // A request whose caller has given up may take effect much later.
    const sent = wait(databaseClock, delayMs() * (hasFailed && delayMs() % 1 < 0.5 ? 30 : 1));
    const outcome = Promise.allSettled([sent.then(request)]);
    if (hasFailed) {
      run.lostReplies += 1;
      await wait(clock, 3 * delayMs());
      throw failure('JOURNAL_FAILED');
    }
    const [result] = await outcome;
    await wait(clock, delayMs());
    if (result.status === 'fulfilled') return result.value;
    if (result.reason?.code === 'JOURNAL_CONFLICT') run.conflicts += 1;
    throw result.reason;
  };
  return {
    append: (writes) => call(() => database.append(writes)),
    retain: (stream, retention) => call(() => database.retain(stream, retention)),
    checkpoint: (name) => call(() => database.checkpoint(name)),
    moveCheckpoint: (name, update) => call(() => database.moveCheckpoint(name, update)),
    async *read({ signal: _, ...options }) {
      const pages = database.read(options)[Symbol.asyncIterator]();
      for (;;) {
        const { done, value } = await call(() => pages.next());
        if (done) return;
        yield value;
      }
    },
  };
}

type PeerListener = Parameters<RoomTransport['onPeer']>[0];

/** A client's transport behind a load balancer: it reaches one server at a time, or none. */
class Roaming implements RoomTransport {
  readonly self: string;
  server: string | undefined;
  readonly #transport: RoomTransport;
  readonly #listeners = new Set<PeerListener>();
  #channel: RoomChannel | undefined;

  constructor(transport: RoomTransport, server: string) {
    this.self = transport.self;
    this.server = server;
    this.#transport = transport;
    transport.onPeer((event) => event.peer === this.server && this.#emit(event.kind));
  }

  move(server: string | undefined): void {
    // Stands for closing the connection.
    for (const peer of this.peers()) this.#channel?.send(peer, { room: ROOM, kind: 'leave' });
    if (this.peers().length > 0) this.#emit('down');
    this.server = server;
    if (this.peers().length > 0) this.#emit('up');
  }

  channel: RoomTransport['channel'] = (name, decode) =>
    (this.#channel = this.#transport.channel(name, decode));

  peers(): string[] {
    return [...this.#transport.peers()].filter((peer) => peer === this.server);
  }

  onPeer(listener: PeerListener): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  #emit(kind: 'up' | 'down'): void {
    for (const listener of this.#listeners) listener({ kind, peer: this.server! });
  }
}
