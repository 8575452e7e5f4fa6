/**
 * One seeded run of a server and its clients, over a network that loses, duplicates and reorders
 * messages and is partitioned, while the server is paused and killed.
 *
 * Every inserted character is unique. At the end, all clients and a new one must have the same
 * text, and it must contain each undeleted character exactly once, and no other.
 */
import { chaos, drawFaults, type NodeEnvironment, seededRandom, World } from '@ds/sim';
import {
  type OtDocument,
  type OtJournal,
  type OtType,
  openOtDocument,
  serveOt,
  type TextOperation,
  textType,
} from '../../src/ot.ts';
import { MemoryJournal } from './memory-journal.ts';

export interface OtRun {
  readonly edits: number;
  readonly commits: number;
  readonly crashes: number;
}

export interface OtSetup {
  /** Opens the journal on each start of the server. @default {@link unreliableJournal} */
  readonly journal?: (environment: NodeEnvironment) => OtJournal | Promise<OtJournal>;
  readonly serverType?: OtType<string, TextOperation>;
  readonly clientType?: OtType<string, TextOperation>;
}

const SERVER = 'server';
const CHAOS_MS = 2_000;
const SETTLE_MS = 60_000;

export async function runOt(seed: number, setup: OtSetup = {}): Promise<OtRun> {
  const { journal = unreliableJournal(), serverType = textType, clientType = textType } = setup;
  const world = new World({ seed, network: drawFaults(seededRandom(seed, 'faults')).network });
  const documents: OtDocument[] = [];
  const alive = new Set<string>();
  let characters = 0;
  let edits = 0;
  let isCalm = false;

  const edit = (document: OtDocument, random: () => number): void => {
    const text = [...document.value];
    // Favour the start, so that concurrent edits collide.
    const position = Math.floor(random() ** 3 * (text.length + 1));
    const deleted = random() < 0.3 ? text.slice(position, position + 1 + 3 * random()) : [];
    const inserted = Array.from({ length: 3 * random() }, () =>
      String.fromCodePoint((random() < 0.5 ? 0x4e00 : 0x20000) + characters++),
    );
    document.submit([position, { d: deleted.length }, inserted.join('')]);
    for (const character of deleted) alive.delete(character);
    for (const character of inserted) alive.add(character);
    edits += 1;
  };
  const openClient = async ({ transport, clock, random }: NodeEnvironment): Promise<void> => {
    const document = await openOtDocument({
      transport,
      clock,
      random,
      id: 'notes',
      server: SERVER,
      type: clientType,
      heartbeatIntervalMs: 150,
      timeoutMs: 2 * SETTLE_MS,
    });
    documents.push(document);
    const type = (): void => {
      if (isCalm || document.status().problem?.code.match(/DIVERGED|REJECTED|MALFORMED/)) return;
      edit(document, random);
      clock.setTimer(200 * random() ** 2, type);
    };
    type();
  };

  try {
    world.addNode(SERVER, async (environment) => {
      const { transport } = environment;
      const opened = await journal(environment);
      serveOt({ transport, journal: opened, type: serverType, onError: () => {} });
    });
    const clients = ['a', 'b', 'c', 'd'].slice(0, 2 + (seed % 3));
    for (const id of clients) world.addNode(id, openClient);
    const storm = chaos(world, {
      nodes: [SERVER],
      maxDown: 1,
      durationMs: CHAOS_MS,
      crashEveryMs: 400,
      downMs: 60,
      pauseEveryMs: 1_500,
      pauseMs: 100,
      partitionEveryMs: Number.POSITIVE_INFINITY,
    });
    const random = world.fork('partitions');
    for (let step = 0; step < 8; step += 1) {
      const offline = clients.filter(() => random() < 0.25);
      const online = [SERVER, ...clients.filter((id) => !offline.includes(id))];
      world.heal();
      if (offline.length > 0) world.partition([online, offline]);
      await world.runFor(CHAOS_MS / 8);
    }
    storm.stop();
    world.heal();
    isCalm = true;
    world.addNode('late', openClient);

    const violation = (): string | undefined =>
      documents.length <= clients.length ? 'a client is not open' : violationIn(documents, alive);
    for (let passedMs = 0; passedMs < SETTLE_MS && violation(); passedMs += 200) {
      await world.runFor(200);
    }
    if (violation()) throw new Error(violation());
    return { edits, commits: documents[0]!.status().revision, crashes: world.counts().crashes };
  } finally {
    await world.close();
  }
}

function violationIn(
  documents: readonly OtDocument[],
  alive: ReadonlySet<string>,
): string | undefined {
  for (const document of documents) {
    const { isSaved, problem } = document.status();
    if (!isSaved || problem) return `a client has not saved its edits: ${problem?.message}`;
  }
  if (new Set(documents.map(({ value }) => value)).size > 1) return 'the clients differ';
  const text = [...documents[0]!.value];
  if (new Set(text).size < text.length) return 'an insert was applied twice';
  if (text.some((character) => !alive.has(character))) return 'a delete was lost';
  return text.length < alive.size ? 'an insert was lost' : undefined;
}

/**
 * A journal that outlives the server. An append takes time before and after it becomes durable, so
 * a crash can fall on either side, and sometimes it fails on either side.
 */
export function unreliableJournal(): (environment: NodeEnvironment) => OtJournal {
  const durable = new MemoryJournal();
  return ({ clock, random }) => {
    const delayOrFail = async (): Promise<void> => {
      await new Promise<void>((resolve) => clock.setTimer(15 * random(), resolve));
      if (random() < 0.03) throw new Error('the disk failed');
    };
    return {
      read: (options) => durable.read(options),
      retain: (stream, retention) => durable.retain(stream, retention),
      async append(writes) {
        await delayOrFail();
        await durable.append(writes);
        await delayOrFail();
      },
    };
  };
}
