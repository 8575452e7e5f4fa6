/**
 * One seeded run of a room server and its clients, over a network that loses, duplicates and
 * reorders messages. A crashed client loses its replica. A crashed server recovers its synced
 * writes.
 *
 * After the faults end, the remaining clients must converge, hold every change that was
 * acknowledged to any client, and see each other's presence. Several days then pass, in which the
 * server prunes while clients edit and undo.
 */
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { MemoryStore } from '@ds/storage/memory';
import { partsOf } from '../../src/document/api/document.ts';
import { Document, list, pruning, text } from '../../src/document.ts';
import { joinRoom, type Room, type RoomStore, Rooms, type RoomTransport } from '../../src/rooms.ts';

export interface RoomsRun {
  readonly hash: string;
  readonly events: number;
  readonly crashes: number;
  /** The number of acknowledged items, and the final number of items. */
  readonly promised: number;
  readonly kept: number;
  /** Whether the server pruned its earliest history. */
  readonly hasPruned: boolean;
  /** The number of clients that started from the server's checkpoint. */
  readonly welcomed: number;
}

/** Creates the store. A planted bug replaces it. */
export type Store = (disk: Disk) => RoomStore;

const PAGES = ['p1', 'p2', 'p3', 'p4'] as const;
const SERVER = 'server';
const CHAOS_MS = 2_000;
/** Multiplies the fault rate: many short runs find more bugs than a few long ones. */
const FAULT_RATE_FACTOR = 5;
const SETTLE_MS = 120_000;
const EXCHANGE_MS = 1_000;
const DAY_MS = 60_000;
const DAYS = 5;
const schema = { items: list({ name: '', note: text() }), bulk: 0 };

type Doc = Document<typeof schema>;
type Page = { readonly document: Doc; readonly room: Room };

/** @param isBulky whether some edits have so many operations that the server builds checkpoints */
export async function runRooms(
  seed: number,
  store: Store = (disk) => disk,
  isBulky = false,
): Promise<RoomsRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network: faults.network });
  const disk = new MemoryStore();
  const pages = new Map<string, Page>();
  const promised = new Set<string>();
  const welcomed = new Set<Doc>();
  let copies = 0;
  let isCalm = false;
  let rooms: Rooms | undefined;
  const openPage = ({ self, transport, clock, random }: NodeEnvironment): object => {
    copies += 1;
    const document = new Document({ replica: copies, schema, pruning });
    const room = joinRoom(document, {
      name: 'room',
      transport: near(transport),
      clock,
      exchangeMs: EXCHANGE_MS,
      presence: { name: self },
    });
    pages.set(self, { document, room });
    const look = (): void => {
      if (partsOf(document).commits.stored) welcomed.add(document);
      const { isSaved, isConnected } = room.status;
      if (isSaved && isConnected) for (const { name } of document.value.items) promised.add(name);
    };
    room.onStatus(look);
    const edit = (): void => {
      if (isCalm) return;
      document.change(({ items }) => {
        if (items.length === 0 || random() < 0.6) items.push({ name: `${self} ${clock.now()}` });
        else if (random() < 0.5) items.move(Math.floor(random() * items.length), 0);
        else items.at(0).note.insert(0, 'note');
      });
      if (isBulky && random() < 0.2) writeBulk(document);
      clock.setTimer(1 + 200 * random(), edit);
    };
    // Only an empty document takes over a checkpoint.
    if (isBulky) clock.setTimer(400 * random(), edit);
    else edit();
    return { close: () => room.leave() };
  };
  const openServer = ({ transport, clock, random }: NodeEnvironment): object => {
    const access = () => (random() < 0.9 ? 'write' : Promise.resolve('write' as const));
    const options = {
      clock,
      random,
      exchangeMs: EXCHANGE_MS,
      lingerMs: 100,
      pruneAfterMs: DAY_MS,
    };
    rooms = new Rooms({
      transport,
      store: store(new Disk(disk, clock, random)),
      access,
      ...options,
    });
    return rooms;
  };
  try {
    world.addNode(SERVER, openServer);
    const ids = PAGES.slice(0, 2 + (seed % 3));
    for (const id of ids) world.addNode(id, openPage);
    const nodes = [SERVER, ...ids];
    const means = Object.entries(faults.chaos).map(([name, ms]) => [name, ms / FAULT_RATE_FACTOR]);
    const storm = chaos(world, {
      ...Object.fromEntries(means),
      nodes,
      maxDown: nodes.length,
      durationMs: CHAOS_MS,
      downMs: 100,
    });
    await world.runFor(CHAOS_MS);
    storm.stop();
    isCalm = true;
    const end = (): string => wrongIn([...pages.values()], promised);
    for (let passedMs = 0; passedMs < SETTLE_MS && end() !== ''; passedMs += 500) {
      await world.runFor(500);
    }
    if (end() !== '') throw new Error(end());
    const random = seededRandom(seed, 'days');
    for (let day = 0; day < DAYS; day += 1) {
      for (const { document } of pages.values()) {
        document.change(({ items }) => items.push({ name: `day ${day}` }));
        for (let steps = 4 * random(); steps > 1; steps -= 1) document.undo();
        // Pruning needs a critical event, so leave pauses without concurrent edits.
        if (random() < 0.7) await world.runFor(DAY_MS * random());
      }
      await world.runFor(DAY_MS / 2);
    }
    const wrong = wrongIn([...pages.values()], new Set());
    if (wrong !== '') throw new Error(`after ${DAYS} days ${wrong}`);
    const { events, crashes } = world.counts();
    const kept = pages.get(ids[0] as string)?.document.value.items.length ?? 0;
    const saved = rooms?.read('room') ?? new Uint8Array();
    const late = Document.load(saved, { replica: 2 ** 20, schema, pruning });
    const hasPruned = partsOf(late).commits.base !== undefined;
    const hash = world.traceHash();
    return {
      hash,
      events,
      crashes,
      promised: promised.size,
      kept,
      hasPruned,
      welcomed: welcomed.size,
    };
  } finally {
    await world.close().catch(() => {});
  }
}

/** Makes one change with enough operations for a new checkpoint. */
export function writeBulk(document: {
  change(edit: (draft: { bulk: number }) => void): unknown;
}): void {
  document.change((draft) => {
    for (let rest = 520; rest > 0; rest -= 1) draft.bulk += 1;
  });
}

/** Describes a violation in the quiescent state, or returns ''. */
function wrongIn(pages: readonly Page[], promised: ReadonlySet<string>): string {
  const values = pages.map(({ document }) => JSON.stringify(document.value));
  if (new Set(values).size > 1) return `the pages differ: ${values.join(' | ').slice(0, 300)}`;
  const names = new Set(pages[0]?.document.value.items.map(({ name }) => name));
  for (const name of promised) if (!names.has(name)) return `${name} was saved, and is lost`;
  for (const { room } of pages) {
    const { isSaved, isConnected, others, problem } = room.status;
    if (!isSaved || !isConnected) return `a page is not saved: ${problem?.message}`;
    if (others.length !== pages.length - 1) return `a page sees ${others.length} others`;
  }
  return '';
}

/** Restricts a client's peers to the server. */
function near(transport: NodeEnvironment['transport']): RoomTransport {
  return {
    self: transport.self,
    channel: (name, decode) => transport.channel(name, decode),
    peers: () => [...transport.peers()].filter((peer) => peer === SERVER),
    onPeer: (tell) => transport.onPeer((event) => event.peer === SERVER && tell(event)),
  };
}

/** A store whose writes are visible immediately, and survive a crash only once synced. */
export class Disk implements RoomStore {
  readonly #synced: MemoryStore;
  readonly #seen: MemoryStore = new MemoryStore();
  readonly #clock: NodeEnvironment['clock'];
  readonly #random: () => number;

  constructor(synced: MemoryStore, clock: NodeEnvironment['clock'], random: () => number) {
    this.#synced = synced;
    this.#clock = clock;
    this.#random = random;
    const entries = [...synced.range()].map((entry) => ({ type: 'put', ...entry }) as const);
    void this.#seen.write(entries);
  }

  get: RoomStore['get'] = (key) => this.#seen.get(key);

  range: RoomStore['range'] = (bounds) => this.#seen.range(bounds);

  write: RoomStore['write'] = (batch) => {
    void this.#seen.write(batch);
    return new Promise((resolve) => {
      this.#clock.setTimer(20 * this.#random(), () => {
        void this.#synced.write(batch).then(resolve);
      });
    });
  };
}
