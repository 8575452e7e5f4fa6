/** The minified and gzipped bundle size of each import. */
import { fileURLToPath } from 'node:url';
import { gzipSync } from 'node:zlib';
import { describe, expect, it } from 'vitest';
// @boundaries-ignore how sizes are measured is decided once, at the root
import { bundleOf, packedBytes } from '../../../../scripts/checks/packed-bytes.ts';

const source = new URL('../../src/index.ts', import.meta.url);

const documents = new URL('../../src/document.ts', import.meta.url);

const bytesOf = (names: string): number => packedBytes(source, names);

describe('size', () => {
  it.each([
    ...['gCounter', 'pnCounter', 'gSet', 'twoPhaseSet', 'orSet', 'lwwElementSet', 'lwwRegister'],
    ...['mvRegister', 'enableWinsFlag', 'disableWinsFlag', 'orMap', 'lwwMap', 'orderedList'],
    'resettableCounter',
  ])('%s is at most 3.5 kB, and 4.2 kB with encode and decode', (name) => {
    const bytes = bytesOf(name);
    expect(bytes).toBeGreaterThan(400);
    expect(bytes).toBeLessThanOrEqual(3.5 * 1024);
    expect(bytesOf(`${name}, encode, decode`)).toBeLessThanOrEqual(4.2 * 1024);
  });

  it('Text with undo and presence is at most 21.9 kB', () => {
    const bytes = bytesOf('Text, Undo, Presence, anchorAt, positionOf');
    expect(bytes).toBeGreaterThan(4_000);
    expect(bytes).toBeLessThanOrEqual(21.9 * 1024);
  });

  it('a Document with all kinds of fields is at most 48 kB', () => {
    const names = 'Document, list, tree, map, set, text, richText, lww, max, counter, multiValue';
    const bytes = packedBytes(documents, names);
    expect(bytes).toBeGreaterThan(4_000);
    expect(bytes).toBeLessThanOrEqual(48 * 1024);
  });

  it('a Document with its room and the storage of a browser is at most 49.8 kB', () => {
    const program = [
      `export { Document } from './src/document.ts';`,
      `export { joinRoom } from './src/rooms.ts';`,
      `export { openDocument } from './src/browser.ts';`,
    ].join('');
    const code = bundleOf(program, fileURLToPath(new URL('../..', import.meta.url)));
    const bytes = gzipSync(code, { level: 9 }).length;
    expect(bytes).toBeGreaterThan(4_000);
    expect(bytes).toBeLessThanOrEqual(49.8 * 1024);
  });
});
