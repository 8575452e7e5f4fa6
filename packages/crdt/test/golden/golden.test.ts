/**
 * Bytes that a released version has written are read for ever: the files here are what format 1
 * made of some state of every type, format 5 of a text, format 6 of one that has forgotten some of
 * its history, and format 1 of a document, also of one that has forgotten some, beside what they
 * say. After the release a file is never
 * written again.
 */
import { readFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import { pruning as documentForgetting } from '../../src/document.ts';
import { decode, encode, pruning, Text } from '../../src/index.ts';
import { DeltaReplica } from '../../src/sync.ts';
import { subjects } from '../classic/subjects.ts';
import { open } from '../document/schema.ts';
import { plainOf } from './plain-value.ts';

interface Golden {
  /** By type: a state, a delta, and what a replica of deltas has saved; in base 64. */
  readonly states: Readonly<
    Record<string, { state: string; delta: string; replica: string; value: unknown }>
  >;
}

interface GoldenDocument {
  readonly archive: string;
  readonly update: string;
  /** What sets the title to `List`. */
  readonly change: string;
  readonly value: object;
}

interface GoldenText {
  readonly archive: string;
  readonly update: string;
  readonly keystroke: string;
  readonly text: string;
}

function read<File>(name: string): File {
  return JSON.parse(readFileSync(new URL(`./${name}.json`, import.meta.url), 'utf8')) as File;
}

const golden = read<Golden>('states-1');

function bytesOf(encoded: string): Uint8Array {
  return new Uint8Array(Buffer.from(encoded, 'base64'));
}

describe('bytes of format 1', () => {
  it('are there for every type', () => {
    expect(Object.keys(golden.states)).toEqual(subjects.map(({ name }) => name));
  });

  it.each(subjects)('of $name are read, and written again as they were', ({ name, type }) => {
    const { state, delta, replica, value } = golden.states[name] as Golden['states'][string];
    const read = decode(type, bytesOf(state));
    expect(plainOf(type.value(read))).toEqual(value);
    for (const bytes of [state, delta].map(bytesOf)) {
      expect(encode(type, decode(type, bytes))).toEqual(bytes);
    }
    // The state has the delta in it.
    expect(encode(type, type.join(read, decode(type, bytesOf(delta))))).toEqual(bytesOf(state));
    const saved = DeltaReplica.load(bytesOf(replica), { type, replica: 3 });
    expect(plainOf(saved.value)).toEqual(value);
    expect(saved.save()).toEqual(bytesOf(replica));
  });
});

describe('bytes of a text', () => {
  it.each([
    [5, {}],
    [6, { pruning }],
  ] as const)('of format %s are read, and written again as they were', (format, options) => {
    const { archive, update, keystroke, text } = read<GoldenText>(`text-${format}`);
    expect(bytesOf(archive)[4]).toBe(format);
    const loaded = Text.load(bytesOf(archive), { replica: 9, ...options });
    expect(loaded.toString()).toBe(text);
    expect(loaded.updateSince()).toEqual(bytesOf(update));
    const applied = new Text({ replica: 9, ...options });
    applied.apply(bytesOf(update));
    expect(applied.save()).toEqual(bytesOf(archive));
    applied.apply(bytesOf(keystroke));
    expect(applied.toString()).toBe(`${text}!`);
  });

  it('of a format before the first release are refused', () => {
    const bytes = bytesOf(read<GoldenText>('text-5').archive);
    bytes[4] = 1;
    expect(() => Text.load(bytes, { replica: 9 })).toThrow('documents of format 1');
  });
});

it.each([
  ['document-1', {}],
  ['document-1-forgotten', { pruning: documentForgetting }],
])('bytes of %s are read, and written again as they were', (name, options) => {
  const { archive, update, change, value } = read<GoldenDocument>(name);
  const loaded = open(9, bytesOf(archive), options);
  // Fields that have come since then are empty.
  expect(loaded.value).toMatchObject(value);
  expect(loaded.updateSince()).toEqual(bytesOf(update));
  const applied = open(9, undefined, options);
  applied.apply(bytesOf(update));
  expect(applied.save()).toEqual(bytesOf(archive));
  applied.apply(bytesOf(change));
  expect(applied.value).toMatchObject({ ...value, title: 'List' });
});
