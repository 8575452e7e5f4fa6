/**
 * Starts PostgreSQL and two servers, and runs the clients in this process. Each room has three
 * writers, two on one server and one on the other, whose cursors move with each keystroke.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import type { RoundReport } from '../bench.ts';
import { median } from '../comparison.ts';
import { isSelected } from '../contender.ts';
import { startPostgres } from '../saga/postgres.ts';
import { openBareCommit } from './bare-commit.ts';

interface Editor {
  readonly id: number;
  isLoaded(): boolean;
  /** This editor's own entry in its version vector, and that of another writer. */
  written(): number;
  seen(writer: number): number;
  type(keys: string): void;
  moveCursor(cursor: string): void;
  close(): void;
}

interface Connection {
  open(room: string, onRemoteEdit: () => void): Editor;
  close(): unknown;
}

export interface Contender extends Omit<RoundReport, 'figures'> {
  /** A server. Its arguments are the socket directory of PostgreSQL and the port of the broker. */
  readonly program: URL;
  readonly broker?: { readonly pid: number; readonly port: string };
  connect(url: string): Connection;
}

const { values } = parseArgs({ strict: false });
const FOLDER = String(values.folder);
const ROOMS = Number(values.rooms);
const DURATION_MS = 1_000 * Number(values.seconds);
const WRITERS = 3;
/** The mean pause of one writer, which makes ten keystrokes a second in a room. */
const KEYSTROKE_MS = 300;
const LONE_KEYSTROKE_MS = 40;
/** Edits that a saturating writer may be ahead of the others. */
const WINDOW = 8;
const ROOMS_PER_CONNECTION = 50;
/** Opening waits for the servers after this many connections to each. */
const CONNECTIONS_AT_ONCE = 10;
const TIMEOUT_MS = 120_000;

/** One user of a room. An edit is seen once all the other users have it. */
class Writer {
  readonly #editor: Editor;
  readonly #team: readonly Writer[];
  readonly #unseen: { readonly count: number; readonly atMs: number }[] = [];
  onSeen: (delayMs: number) => void = () => {};

  constructor(connection: Connection, room: string, team: readonly Writer[]) {
    this.#team = team;
    this.#editor = connection.open(room, () => {
      for (const writer of team) if (writer !== this) writer.#reportSeen();
    });
  }

  get isIdle(): boolean {
    return this.#editor.isLoaded() && this.#unseen.length === 0;
  }

  type(keys = 'e'): void {
    const atMs = performance.now();
    this.#editor.type(keys);
    const count = this.#editor.written();
    this.#unseen.push({ count, atMs });
    this.#editor.moveCursor(`${this.#editor.id}.${count}`);
  }

  close(): void {
    this.#editor.close();
  }

  #reportSeen(): void {
    if (this.#unseen.length === 0) return;
    const seen = Math.min(...this.#team.map((each) => each.#editor.seen(this.#editor.id)));
    const edits = this.#unseen.splice(
      0,
      this.#unseen.findLastIndex(({ count }) => count <= seen) + 1,
    );
    for (const { atMs } of edits) this.onSeen(performance.now() - atMs);
  }
}

export async function measure({ program, broker, connect, ...about }: Contender): Promise<void> {
  const postgres = await startPostgres(FOLDER);
  const postmaster = Number.parseInt(readFileSync(join(FOLDER, 'data/postmaster.pid'), 'utf8'), 10);
  const databases = broker ? [postmaster, broker.pid] : [postmaster];

  /** Runs `use` on new servers, so that no part pays for the rooms of another. */
  const withServers = async (use: (site: Site) => Promise<Figures>): Promise<Figures> => {
    const servers: ChildProcess[] = [];
    const urls: string[] = [];
    const opened: { close(): unknown }[] = [];
    const open: Site['open'] = async (rooms, users, perConnection) => {
      const writers: Writer[] = [];
      for (let batch = 0; batch * perConnection < rooms; batch += 1) {
        const connections = Array.from({ length: users }, (_, nth) =>
          connect(urls[(batch + nth) % 2] as string),
        );
        for (
          let left = Math.min(perConnection, rooms - batch * perConnection);
          left > 0;
          left -= 1
        ) {
          const room = crypto.randomUUID();
          const team: Writer[] = [];
          for (const connection of connections) team.push(new Writer(connection, room, team));
          writers.push(...team);
          opened.push(...team);
        }
        opened.push(...connections);
        if ((batch + 1) % CONNECTIONS_AT_ONCE === 0) await untilIdle(writers);
      }
      await untilIdle(writers);
      return writers;
    };
    try {
      for (const nth of [0, 1]) {
        servers[nth] = fork(program, [FOLDER, broker?.port ?? ''], { execArgv: ['--expose-gc'] });
        urls.push(`ws://127.0.0.1:${await answerOf(servers[nth])}`);
      }
      return await use({ servers, databases, open });
    } finally {
      for (const part of opened) await part.close();
      await Promise.all(servers.map((server) => server.kill('SIGKILL') && once(server, 'exit')));
    }
  };

  try {
    const figures: Figures = {};
    // Typing warms the servers up for the lone keystrokes.
    const unsaturated = async (site: Site): Promise<Figures> => ({
      ...(await typing(site)),
      ...(await lone(site)),
    });
    if (isSelected('typing', 'lone')) Object.assign(figures, await withServers(unsaturated));
    for (const [row, part] of Object.entries({ saturated, memory })) {
      if (isSelected(row)) Object.assign(figures, await withServers(part));
    }
    console.log(JSON.stringify({ ...about, figures } satisfies RoundReport));
  } finally {
    await postgres.stop();
  }
}

type Figures = Record<string, number>;

interface Site {
  readonly servers: readonly ChildProcess[];
  readonly databases: readonly number[];
  open(rooms: number, users: number, perConnection: number): Promise<Writer[]>;
}

/** One keystroke at a time on idle servers, alternating with the least that PostgreSQL needs for it. */
async function lone(site: Site): Promise<Figures> {
  const writers = await site.open(1, WRITERS, 1);
  const bare = await openBareCommit(FOLDER);
  const [delays, bareDelays]: [number[], number[]] = [[], []];
  for (const endMs = performance.now() + DURATION_MS / 2; performance.now() < endMs;) {
    const writer = writers[delays.length % WRITERS] as Writer;
    const seen = new Promise<number>((resolve) => {
      writer.onSeen = resolve;
    });
    writer.type();
    delays.push(await seen);
    await setTimeout(LONE_KEYSTROKE_MS / 2);
    bareDelays.push(await bare.measure());
    await setTimeout(LONE_KEYSTROKE_MS / 2);
  }
  await bare.close();
  return {
    'lone keystroke, median delay': median(delays),
    'lone keystroke, in bare commits': median(delays) / median(bareDelays),
  };
}

async function typing(site: Site): Promise<Figures> {
  const writers = await site.open(ROOMS, WRITERS, 1);
  let isOver = false;
  const typists = writers.map(async (writer) => {
    // The schedule ignores the servers, so that a slow one does not lower its own load. Pauses vary,
    // so that the writers of a room sometimes collide.
    let dueMs = performance.now() + KEYSTROKE_MS * Math.random();
    for (; !isOver; dueMs += KEYSTROKE_MS * (0.5 + Math.random())) {
      await setTimeout(Math.max(0, dueMs - performance.now()));
      writer.type();
    }
  });
  const delays: number[] = [];
  for (const writer of writers) writer.onSeen = (delayMs) => delays.push(delayMs);
  const { servers, all } = await cpuAfterWarmUp(site, () => delays.splice(0));
  const sorted = delays.toSorted((a, b) => a - b);
  isOver = true;
  await Promise.all(typists);
  await untilIdle(writers);
  return {
    'typing, edits': sorted.length / all,
    'typing, edits without the databases': sorted.length / servers,
    'typing, median delay': sorted[Math.floor(sorted.length / 2)] as number,
    'typing, 99th percentile delay': sorted[Math.floor(sorted.length * 0.99)] as number,
  };
}

async function saturated(site: Site): Promise<Figures> {
  const writers = await site.open(ROOMS, WRITERS, 1);
  let [edits, isOver] = [0, false];
  for (const writer of writers) {
    writer.onSeen = () => {
      edits += 1;
      setImmediate(() => isOver || writer.type());
    };
    for (let nth = 0; nth < WINDOW; nth += 1) writer.type();
  }
  const { all, seconds } = await cpuAfterWarmUp(site, () => (edits = 0));
  const figures = { 'saturated, edits': edits / seconds, 'saturated, edits by CPU': edits / all };
  isOver = true;
  await untilIdle(writers);
  return figures;
}

/** Ten times as many rooms as in the other parts, each with 1,000 characters and a user per server. */
async function memory({ servers: [server], open }: Site): Promise<Figures> {
  const bytes = (): Promise<number> => {
    server?.send('memory');
    return answerOf(server as ChildProcess);
  };
  const before = await bytes();
  const writers = await open(10 * ROOMS, 2, ROOMS_PER_CONNECTION);
  for (const writer of writers.filter((_, nth) => nth % 2 === 0))
    writer.type('lorem ipsu'.repeat(100));
  await untilIdle(writers);
  // Lets delayed writes finish.
  await setTimeout(Math.min(3_000, DURATION_MS));
  return { 'memory of open rooms': ((await bytes()) - before) / 1e6 };
}

/** Returns the CPU seconds of one period, after a warm-up of half a period and a call of `begin`. */
async function cpuAfterWarmUp(
  { servers, databases }: Site,
  begin: () => unknown,
): Promise<{ servers: number; all: number; seconds: number }> {
  const pids = servers.map(({ pid }) => pid as number);
  await setTimeout(DURATION_MS / 2);
  begin();
  const [startMs, own, others] = [performance.now(), cpuOf(pids), cpuOf(databases)];
  await setTimeout(DURATION_MS);
  const used = cpuOf(pids) - own;
  const seconds = (performance.now() - startMs) / 1_000;
  return { servers: used, all: used + cpuOf(databases) - others, seconds };
}

/** The CPU seconds of processes and their children, running or ended: see proc(5). */
function cpuOf(pids: readonly number[]): number {
  let seconds = 0;
  for (const pid of pids) {
    const fields = readFileSync(`/proc/${pid}/stat`, 'utf8').replace(/.*\) /s, '').split(' ');
    const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').match(/\d+/g) ?? [];
    for (const ticks of fields.slice(11, 15)) seconds += Number(ticks) / 100;
    seconds += cpuOf(children.map(Number));
  }
  return seconds;
}

function answerOf(server: ChildProcess): Promise<number> {
  return new Promise((resolve, reject) => {
    server
      .once('message', resolve)
      .once('exit', (code) => reject(new Error(`a server ended with ${code}`)));
  });
}

async function untilIdle(writers: readonly Writer[]): Promise<void> {
  const deadline = performance.now() + TIMEOUT_MS;
  while (!writers.every(({ isIdle }) => isIdle)) {
    if (performance.now() > deadline) throw new Error('a reader has not received all edits');
    await setTimeout(5);
  }
}
