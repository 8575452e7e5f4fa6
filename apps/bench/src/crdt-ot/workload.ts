/** The load that both OT libraries get, and the trace that OT and the CRDT replay. */
import type { Measurements } from '../contender.ts';
import { type Patch, read } from '../crdt/sessions.ts';
import { cpuUsSince } from '../timing.ts';

export type Operation = (number | string | { d: number })[];

export interface Editor {
  /** Resolves when the server has acknowledged the operation. */
  commit(operation: Operation): Promise<void>;
  text(): string;
}

export interface OtLibrary {
  /** Starts a server, and opens one new document on that many clients. */
  open(clients: number): Promise<{ editors: Editor[]; close(): Promise<void> }>;
  transform(operation: Operation, other: Operation, side: 'left' | 'right'): unknown;
}

const COMMITS = 4_000;
const TRANSFORMS = 500_000;

export function otMeasurements(library: OtLibrary): Measurements {
  return {
    'commits, 1 client': () => loneCommitRate(library),
    'commits, 8 clients': () => commitRate(library, 8),
    transforms: async () => {
      const one = [10, 'hello', 20, { d: 3 }];
      const other = [5, { d: 8 }, 12, 'world'];
      const ms = await cpuMs(() => {
        for (let count = 0; count < TRANSFORMS; count += 1) library.transform(one, other, 'left');
      });
      return TRANSFORMS / ms / 1_000;
    },
  };
}

/** The median of five runs, because the compiler needs about 15,000 commits to settle. */
async function loneCommitRate(library: OtLibrary): Promise<number> {
  const rates: number[] = [];
  while (rates.length < 5) rates.push(await commitRate(library, 1));
  return rates.sort((a, b) => a - b)[2] as number;
}

/** Each client types a character and waits for its acknowledgement, so nothing is composed. */
async function commitRate(library: OtLibrary, clients: number): Promise<number> {
  const { editors, close } = await library.open(clients);
  const type = async (editor: Editor): Promise<void> => {
    for (let count = 0; count < COMMITS / clients; count += 1)
      await editor.commit([1 + (count % 50), 'x']);
  };
  await editors[0]?.commit(['.'.repeat(50)]);
  await untilAllHave(editors, 50);
  const ms = await cpuMs(async () => {
    await Promise.all(editors.map(type));
    await untilAllHave(editors, 50 + COMMITS);
  });
  await close();
  return (COMMITS / ms) * 1_000;
}

async function untilAllHave(editors: readonly Editor[], length: number): Promise<void> {
  while (editors.some((editor) => editor.text().length < length)) await new Promise(setImmediate);
}

export async function cpuMs(run: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await run();
  return cpuUsSince(before) / 1_000;
}

/** One author writing a Svelte component. Each patch is one edit. */
export function readTrace(): { patches: Patch[]; endContent: string } {
  const { txns, endContent } = read('sveltecomponent');
  return { patches: txns.flatMap(({ patches }) => patches), endContent };
}
