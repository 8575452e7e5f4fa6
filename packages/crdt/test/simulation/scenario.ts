/**
 * One seeded run of a few replicas of one type. The network loses, duplicates and reorders messages
 * and partitions, and nodes crash and restart from their saved state. The topology is a mesh, star,
 * ring or line. Every other run starts with many earlier writers, whose changes are unevenly
 * distributed. After the faults end, all replicas must converge to the join of all changes, checked
 * as a black box.
 */
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import { encode, pruning, Text, Undo } from '../../src/index.ts';
import { decodeSyncMessage } from '../../src/sync/sync-message.ts';
import { decodeVersion, encodeVersion } from '../../src/sync/version-vector.ts';
import {
  DeltaReplica,
  type Replicable,
  Replicator,
  type SyncChannel,
  type VersionVector,
} from '../../src/sync.ts';
import type { Subject } from '../classic/subjects.ts';

export interface ConvergenceRun {
  readonly hash: string;
  readonly events: number;
  readonly changes: number;
  readonly crashes: number;
  readonly partitions: number;
  readonly lost: number;
  /** The number of pruned events. */
  readonly forgotten: number;
}

/** A failed run, with its progress. */
export class RunFailed extends Error {
  readonly events: number;

  constructor(cause: unknown, events: number) {
    super(cause instanceof Error ? cause.message : String(cause), { cause });
    this.events = events;
  }
}

/** A document type under simulation. */
export interface DocumentKind {
  readonly name: string;
  /** Opens the document of `replica` from its saved state. */
  open(replica: number, saved: Uint8Array | undefined): Document;
  /** Throws unless the documents equal the result expected from all recorded changes. */
  judge(documents: readonly Document[]): void;
}

export interface Document extends Replicable {
  /** Makes a random change. */
  change(random: () => number): void;
  save(): Uint8Array;
  /**
   * Prunes the history that the other replicas' reports show to be stable. Returns the event count.
   */
  prune?(reports: ReadonlyMap<number, VersionVector>): number;
  /** Returns the visible value and all state that affects later joins. */
  fingerprint(): string;
}

const NODES = ['n0', 'n1', 'n2', 'n3', 'n4'] as const;
const CHAOS_MS = 400;
/** Multiplies the fault rate: many short runs find more bugs than a few long ones. */
const FAULT_RATE_FACTOR = 5;
const SETTLE_MS = 60_000;
const EXCHANGE_MS = 200;
const REPORT_MS = 50;
/** Two anti-entropy rounds. */
const QUIET_MS = 400;
/** More replicas than reconciliation lists individually. */
const EARLIER_WRITERS = 100;

/** Hooks that a planted bug replaces. */
export interface Decisions {
  /** Returns the data that a restarted node finds on its disk. */
  readonly saved?: (bytes: Uint8Array) => Uint8Array | undefined;
  readonly wrap?: (document: Document, replica: number) => Replicable;
  readonly channel?: (channel: SyncChannel) => SyncChannel;
}

export async function runConvergence(
  kind: DocumentKind,
  seed: number,
  decisions: Decisions = {},
): Promise<ConvergenceRun> {
  const faults = drawFaults(seededRandom(seed, 'faults'));
  const world = new World({ seed, network: faults.network });
  const random = seededRandom(seed, 'scenario');
  const ids = NODES.slice(0, 2 + Math.floor(random() * 4));
  const links = topology(ids.length, random);
  const documents = new Map<string, Document>();
  const writers = random() < 0.5 ? 0 : Math.floor(EARLIER_WRITERS * random());
  const maxUpdateBytes = random() < 0.5 ? 2 ** 18 : 64;
  let earlier: Uint8Array[] = [];
  let changes = 0;
  let forgotten = 0;
  let calm = false;
  const open = ({ self, transport, clock, random: chance }: NodeEnvironment): object => {
    const number = ids.indexOf(self as (typeof NODES)[number]);
    const near = (peer: string): boolean =>
      links(number, ids.indexOf(peer as (typeof NODES)[number]));
    // Nodes persist each change before sending it, so a restart recovers the full state.
    const disk = documents.get(self)?.save();
    const document = kind.open(number + 1, disk && (decisions.saved ?? same)(disk));
    documents.set(self, document);
    if (disk === undefined) {
      if (number === 0) earlier = written(kind, writers, chance);
      const heard = number === 0 ? earlier.length : Math.floor(chance() * (earlier.length + 1));
      for (const update of earlier.slice(0, heard)) document.apply(update);
    }
    const reports = new Map<number, VersionVector>();
    const channel = transport.channel('sync', decodeSyncMessage);
    const replicator = new Replicator({
      replicated: decisions.wrap?.(document, number + 1) ?? document,
      channel: decisions.channel?.(channel) ?? channel,
      neighbours: {
        peers: () => [...transport.peers()].filter(near),
        onPeer: (listener) =>
          transport.onPeer((event) => {
            if (near(event.peer)) listener(event);
          }),
      },
      clock,
      onReport: (from, known) => {
        reports.set(ids.indexOf(from as (typeof NODES)[number]) + 1, known);
      },
      exchangeMs: EXCHANGE_MS,
      batchMs: 5,
      maxUpdateBytes,
    });
    const edit = (): void => {
      if (calm) return;
      document.change(chance);
      changes += 1;
      replicator.changed();
      if (document.prune !== undefined && reports.size === ids.length - 1 && chance() < 0.3) {
        forgotten += document.prune(reports);
      }
      clock.setTimer(1 + 80 * chance(), edit);
    };
    if (document.prune !== undefined) tellAll(document, reports, number + 1, transport, clock);
    // A node may edit before its first sync.
    if (chance() < 0.5) edit();
    else clock.setTimer(1 + 80 * chance(), edit);
    return replicator;
  };
  try {
    for (const id of ids) world.addNode(id, open);
    const storm = chaos(world, {
      ...Object.fromEntries(
        Object.entries(faults.chaos).map(([name, ms]) => [name, ms / FAULT_RATE_FACTOR]),
      ),
      nodes: ids,
      maxDown: ids.length,
      durationMs: CHAOS_MS,
      downMs: 100 / FAULT_RATE_FACTOR,
      pauseMs: 300 / FAULT_RATE_FACTOR,
      partitionMs: 800 / FAULT_RATE_FACTOR,
      spellMs: 500 / FAULT_RATE_FACTOR,
    });
    world.runForSync(CHAOS_MS);
    storm.stop();
    calm = true;
    const ends = ids.map((id) => documents.get(id) as Document);
    const prints = settle(world, () => ends.map((document) => document.fingerprint()));
    if (new Set(prints).size > 1) throw new Error(`replicas differ: ${prints.join(' | ')}`);
    kind.judge(ends);
    const counts = world.counts();
    return {
      hash: world.traceHash(),
      events: counts.events,
      changes,
      crashes: counts.crashes,
      partitions: counts.partitions,
      lost: counts.dropped,
      forgotten,
    };
  } catch (error) {
    throw new RunFailed(error, world.counts().events);
  } finally {
    await world.close().catch(() => {});
  }
}

/** Returns the updates of `count` departed replicas that edited sequentially. */
function written(kind: DocumentKind, count: number, random: () => number): Uint8Array[] {
  const updates: Uint8Array[] = [];
  for (let writer = 0; writer < count; writer += 1) {
    const document = kind.open(1000 + writer * 7919, undefined);
    for (const update of updates) document.apply(update);
    const before = document.version();
    document.change(random);
    updates.push(document.updateSince(before));
  }
  return updates;
}

/** Periodically exchanges version reports with all nodes, not only neighbours. */
function tellAll(
  document: Document,
  reports: Map<number, VersionVector>,
  replica: number,
  transport: NodeEnvironment['transport'],
  clock: NodeEnvironment['clock'],
): void {
  const channel = transport.channel('reports', (plain) => {
    const { from, known } = plain as { from: number; known: Uint8Array };
    return { from, known };
  });
  channel.onMessage((_, { from, known }) => reports.set(from, decodeVersion(known)));
  const tell = (): void => {
    const message = { from: replica, known: encodeVersion(document.version()) };
    for (const peer of transport.peers()) channel.send(peer, message);
    clock.setTimer(REPORT_MS, tell);
  };
  tell();
}

/** Runs until all replicas have been equal for a while, or until a deadline. */
function settle(world: World, look: () => string[]): string[] {
  let before = '';
  for (let passedMs = 0; passedMs < SETTLE_MS; passedMs += QUIET_MS) {
    world.runForSync(QUIET_MS);
    const prints = look();
    const [first = ''] = prints;
    if (first === before && prints.every((print) => print === first)) return prints;
    before = first;
  }
  return look();
}

function same(bytes: Uint8Array): Uint8Array {
  return bytes;
}

/** Returns a predicate for which nodes are connected. */
function topology(count: number, random: () => number): (a: number, b: number) => boolean {
  const kind = Math.floor(random() * 4);
  if (kind === 0) return () => true;
  if (kind === 1) return (a, b) => a === 0 || b === 0;
  if (kind === 2) return (a, b) => Math.abs(a - b) === 1 || Math.abs(a - b) === count - 1;
  return (a, b) => Math.abs(a - b) === 1;
}

/** A state-based type, whose final state must be the join of all deltas. */
export function stateKind(subject: Subject, judged: Subject = subject): DocumentKind {
  const { type } = subject;
  let all = judged.type.initial();
  return {
    name: subject.name,
    open(replica, saved) {
      if (replica === 1 && saved === undefined) all = judged.type.initial();
      const options = { type, replica, maxDeltas: 16 };
      const copy =
        saved === undefined ? new DeltaReplica(options) : DeltaReplica.load(saved, options);
      return {
        version: () => copy.version(),
        updateSince: (known) => copy.updateSince(known),
        apply: (update) => copy.apply(update),
        save: () => copy.save(),
        fingerprint: () =>
          `${Buffer.from(encode(type, copy.state)).toString('hex')} ${[...copy.version()].sort()}`,
        change(random) {
          let made: unknown;
          copy.change((state) => {
            made = subject.change(state, replica, random);
            judged.type.absorb(all, made);
            return made;
          });
          if (subject.shows?.(made, copy.value) === false) {
            throw new Error(`replica ${replica} does not see its own change`);
          }
        },
      };
    },
    judge([document]) {
      const bytes = Buffer.from(encode(judged.type, all)).toString('hex');
      if (document?.fingerprint().split(' ')[0] !== bytes) {
        throw new Error('the final state is not the join of all changes');
      }
    },
  };
}

/**
 * A text, which must equal an unpruned replica that received every edit immediately. With
 * `prunes`, replicas periodically prune. Undoable edits are retained, so more is pruned without
 * `undoes`.
 */
export function textKind({
  prunes = false,
  undoes = true,
}: {
  prunes?: boolean;
  undoes?: boolean;
} = {}): DocumentKind {
  let all = new Text({ replica: 0 });
  const print = (text: Text): string => `${text} ${[...text.version()].sort()}`;
  return {
    name: prunes ? 'text that prunes' : 'text',
    open(replica, saved) {
      if (replica === 1 && saved === undefined) all = new Text({ replica: 0 });
      const text = prunes ? openForgetting(replica, saved) : new Text({ replica });
      if (!prunes && saved !== undefined) text.apply(saved);
      const undo = new Undo(text, { maxGroups: 4 });
      const editor = undoes ? undo : text;
      return {
        version: () => text.version(),
        updateSince: (known, maxBytes) => text.updateSince(known, maxBytes),
        apply: (update) => text.apply(update),
        save: () => (prunes ? text.save() : text.updateSince()),
        fingerprint: () => print(text),
        ...(prunes && {
          prune: (reports: ReadonlyMap<number, VersionVector>) => text.prune(reports),
        }),
        change(random) {
          const { length } = text;
          const at = Math.floor(random() * (length + 1));
          const from = Math.floor(at / 2);
          const choice = random();
          if (choice < 0.2) {
            for (const update of choice < 0.12 ? undo.undo() : undo.redo()) all.apply(update);
            return;
          }
          all.apply(
            choice < 0.75
              ? editor.insert(at, 'lorem ipsum'.slice(0, 1 + Math.floor(random() * 8)))
              : editor.delete(from, Math.min(3, length - from)),
          );
          if (random() < 0.7) undo.closeGroup();
        },
      };
    },
    judge([document]) {
      if (document?.fingerprint() !== print(all)) {
        throw new Error(`the replicas diverge from the reference: ${print(all)}`);
      }
    },
  };
}

function openForgetting(replica: number, saved: Uint8Array | undefined): Text {
  const options = { replica, pruning };
  return saved === undefined ? new Text(options) : Text.load(saved, options);
}
