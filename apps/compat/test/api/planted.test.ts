/** Planted changes to a small API: the comparison must catch each break and accept the rest. */
import ts from 'typescript';
import { expect, test } from 'vitest';
import { Comparison } from './comparison.ts';

const RELEASED = `
  export type Code = 'FULL' | 'CLOSED';
  export type Event = { kind: 'up'; peer: string } | { kind: 'down'; peer: string };
  export interface Disk { read(path: string): Uint8Array }
  export interface Options { disk: Disk; timeoutMs: number; retries?: number;
    onEvent?: (event: Event, count: number) => void }
  export interface Status { size: number }
  export declare class Queue<T extends object> {
    #items;
    constructor(options: Options);
    static isQueue(value: unknown): boolean;
    readonly failure: Code;
    push(item: T, key: string | number, signal?: boolean): void;
    statuses(): Promise<Status[]>;
  }
  export declare function drain(queue: Queue<object>): number;
  export interface Cluster { leader(): string }
  export declare function join(): Cluster;
  export declare class Metrics { constructor(cluster: Cluster) }
  export declare class Backoff { delayMs(): number }
  export declare function retry(backoff: Backoff): void;
  export interface JoinOptions { admits(id: string): boolean }
  export declare function open(options: JoinOptions & { id: string }): Queue<Status>;
`;

type Edit = readonly [from: string | RegExp, to: string];

const ENTRY = '@ds/shop';
const END = /$/;

const BREAKS: readonly (readonly [change: string, at: string, ...edits: Edit[]])[] = [
  ['a removed function', 'drain', ['function drain', 'function empty']],
  ['a removed type', 'Status', ['export interface Status', 'interface Status'], [END, 'export {}']],
  [
    'a class exported as a type',
    'Queue',
    ['export declare class', 'declare class'],
    [END, 'export type { Queue }'],
  ],
  ['a removed method', 'Queue.statuses', ['statuses()', 'list()']],
  ['a method made private', 'Queue.statuses', ['statuses()', 'private statuses()']],
  ['a removed static method', 'Queue.isQueue', ['isQueue', 'is']],
  ['a private constructor', 'Queue', ['constructor', 'private constructor']],
  ['a removed optional option', 'Options.retries', ['retries?', 'attempts?']],
  ['an option made required', 'Options.retries', ['retries?', 'retries']],
  ['a new required option', 'Options.name', ['disk: Disk;', 'disk: Disk; name: string;']],
  ['an option of another type', 'Options.timeoutMs', ['timeoutMs: number', 'timeoutMs: bigint']],
  ['a new method for users to implement', 'Disk.sync', ['read(', 'sync(): void; read(']],
  [
    'a new member of a handle that is a parameter',
    'Cluster.zone',
    ['leader(', 'zone: string; leader('],
  ],
  [
    'a new member of a class that users can imitate',
    'Backoff.reset',
    ['delayMs(', 'reset(): void; delayMs('],
  ],
  [
    'a member that only a parameter requires',
    'Cluster.zone',
    ['cluster: Cluster', 'cluster: Cluster & { zone: string }'],
  ],
  ['a removed error code', 'Code | "CLOSED"', ["'CLOSED'", "'ENDED'"]],
  ['a removed event', 'Event | "down"', ["'down'", "'lost'"]],
  ['a removed field of an event', 'Event.peer', ["'up'; peer", "'up'; node"]],
  ['a removed callback argument', 'Options.onEvent(1)', [', count: number', '']],
  ['a widened callback argument', 'Options.onEvent(1)', ['count: number', 'count: number | null']],
  ['a narrowed method parameter', 'Queue.push(1) | number', ['string | number', 'string']],
  ['a removed optional parameter', 'Queue.push(2)', [', signal?: boolean', '']],
  ['a new required parameter', 'drain(1)', ['Queue<object>)', 'Queue<object>, limit: number)']],
  ['a method made asynchronous', 'Queue.push()', ['boolean): void', 'boolean): Promise<void>']],
  ['a result that may be missing', 'drain()', ['>): number', '>): number | undefined']],
  ['a result field made optional', 'Status.size', ['size:', 'size?:']],
  ['a narrowed type parameter', 'Queue', ['T extends object', 'T extends Date']],
];

const COMPATIBLE: readonly (readonly [change: string, ...edits: Edit[]])[] = [
  ['renamed parameters and private fields', ['item: T', 'value: T'], ['#items', '#values']],
  ['comments', ['push(', '/** Adds an item. */ push(']],
  ['new exports and members', [END, 'export const x = 1;'], ['push(', 'clear(): void; push(']],
  ['a new optional option', ['disk: Disk;', 'disk: Disk; name?: string;']],
  ['a wider callback in a part of the options', ['string): boolean }', 'string): boolean | 1 }']],
  [
    'a result that narrows to a subclass',
    ['): Queue<Status>', '): Sized<Status>'],
    [END, 'export declare class Sized<T extends Status> extends Queue<T> {}'],
  ],
  ['a new result field', ['size: number', 'size: number; bytes: number']],
  [
    'a new error code and event',
    ["'FULL'", "'FULL' | 'SLOW'"],
    ['Event =', "Event = { kind: 'x' } |"],
  ],
  ['a new callback argument', ['count: number', 'count: number, term: number']],
  ['a widened parameter', ['string | number', 'string | number | bigint']],
  [
    'an option renamed with an alias',
    ['timeoutMs: number', 'timeoutMs?: number; deadlineMs?: number'],
  ],
  ['a function renamed with an alias', ['drain', 'empty'], [END, 'export const drain = empty;']],
  [
    'a type renamed with an alias',
    [/\bOptions/g, 'Config'],
    [END, 'export type Options = Config;'],
  ],
  [
    'a class renamed with an alias',
    [/\bQueue/g, 'Fifo'],
    [END, 'export const Queue: typeof Fifo = Fifo; export type Queue<T extends object> = Fifo<T>;'],
  ],
];

const options: ts.CompilerOptions = {
  target: ts.ScriptTarget.ES2023,
  lib: ['lib.es5.d.ts', 'lib.es2015.promise.d.ts'],
  types: [],
  strict: true,
};
const host = ts.createCompilerHost(options);
const libraries = new Map<string, ts.SourceFile | undefined>();

function breaksAfter(edits: readonly Edit[], unshown: readonly string[] = []): string[] {
  let current = RELEASED;
  for (const [from, to] of edits) {
    expect(current).toMatch(from);
    current = current.replace(from, to);
  }
  const files: Record<string, string> = { '/released.ts': RELEASED, '/current.ts': current };
  const program = ts.createProgram(Object.keys(files), options, {
    ...host,
    getSourceFile: (name, version) => {
      if (files[name] !== undefined) return ts.createSourceFile(name, files[name], version);
      if (!libraries.has(name)) libraries.set(name, host.getSourceFile(name, version));
      return libraries.get(name);
    },
  });
  expect(program.getSyntacticDiagnostics()).toEqual([]);
  const pair = { entry: ENTRY, released: '/released.ts', current: '/current.ts' };
  return new Comparison(program)
    .run([pair], (_, name) => !unshown.includes(name))
    .map(({ at }) => at);
}

test.for(BREAKS)('catches %s', ([, at, ...edits]) => {
  expect(breaksAfter(edits)).toContainEqual(expect.stringContaining(`${ENTRY} ${at}`));
});

test.for(COMPATIBLE)('accepts %s', ([, ...edits]) => {
  expect(breaksAfter(edits)).toEqual([]);
});

test('an export that the manual does not show may go, unless a shown one changes with it', () => {
  expect(breaksAfter([['function drain', 'function empty']], ['drain'])).toEqual([]);
  expect(breaksAfter([['size:', 'bytes:']], ['Status'])).toEqual([`${ENTRY} Status.size`]);
});
