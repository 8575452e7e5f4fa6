import { expect, it } from 'vitest';
import { decodeErasure } from '../../../src/rooms/journal/eraser.ts';
import {
  decodePiece,
  decodeSnapshot,
  EntryAssembler,
  encodePiece,
  encodeSnapshot,
  NO_BYTES,
} from '../../../src/rooms/journal/records.ts';
import { assertOwner, roomOf, streamOf } from '../../../src/rooms/journal/room-journal.ts';
import { decodeSignal } from '../../../src/rooms/journal/signals.ts';

/** Returns a function that adds a record whose only byte is its version. */
function assembler() {
  const entries = new EntryAssembler();
  let version = 0;
  return (type: string, id = 0, index = 0) => {
    const data = encodePiece({ id, index, bytes: Uint8Array.of(++version), rest: NO_BYTES });
    const entry = entries.add({ type, data, version, recordedAt: 0 });
    return entry && { body: entry.body && [...entry.body], fromVersion: entry.fromVersion };
  };
}

it('an entry has its own parts, each once, and begins at the first', () => {
  const add = assembler();
  add('part', 7, 0);
  add('part', 7, 0);
  expect(add('turn')).toBeUndefined();
  expect(add('change')).toEqual({ body: [4], fromVersion: 4 });
  add('part', 7, 1);
  expect(add('update', 7, 2)).toEqual({ body: [1, 5, 6], fromVersion: 1 });
  expect(add('update', 7, 2)?.body).toBeUndefined();
});

it.each(['snapshot', 'deleted'])('no part from before a %s record is used after it', (type) => {
  const add = assembler();
  add('part', 7, 0);
  add(type);
  expect(add('update', 7, 1)).toEqual({ body: undefined, fromVersion: 3 });
});

it('a record of an unknown type or format is rejected, not skipped', () => {
  expect(() => assembler()('other')).toThrow('unknown type');
  expect(() => decodePiece(Uint8Array.of(2, 0, 0, 0))).toThrow('format 2');
  expect(() => decodePiece({})).toThrow('must have bytes');
});

it('a snapshot keeps its watermark', () => {
  const watermark = { atMs: 5, known: new Map([[1, 2]]), settled: new Map([[1, 1]]) };
  for (const mark of [watermark, undefined]) {
    const snapshot = { identity: 9, pruned: 1, mark, update: Uint8Array.of(3) };
    expect(decodeSnapshot(encodeSnapshot(snapshot))).toEqual(snapshot);
  }
});

it('an erasure without a stream or a version removes nothing', () => {
  for (const fields of [{ stream: 'a' }, { fromVersion: 2 }]) {
    expect(() => decodeErasure({ format: 1, ...fields })).toThrow('invalid erasure');
  }
});

it('a room always has the same stream, which no other room may use', () => {
  const longest = 'x'.repeat(240);
  expect(streamOf(longest)).toEqual({ stream: `crdt-rooms/room/${longest}`, metadata: undefined });
  expect(streamOf(`${longest}x`).metadata).toBeDefined();
  const room = `${longest}13`;
  expect(streamOf(room).stream).toBe('crdt-rooms/long/0ff4330412ebcc9d2ee6a34fdeb6542f');
  const record = { ...streamOf(room), position: 1, version: 1, type: '', data: 0, recordedAt: 0 };
  expect(roomOf(record)).toBe(room);
  expect(roomOf({ ...record, stream: 'crdt-rooms/signals' })).toBeUndefined();
  expect(() => assertOwner(`${longest}y`, record)).toThrow('another room');
});

it('a signal is passed on only if it is well formed', () => {
  const decode = (type: string, fields: object) =>
    decodeSignal({ type, data: { format: 1, server: 's', ...fields } });
  const rooms = [['a', [['alice', { name: 'Alice' }]]]];
  expect(decode('presence', { rooms, ttlMs: 1 })).toMatchObject({ rooms });
  for (const room of ['a', null]) expect(decode('recheck', { room })).toMatchObject({ room });
  expect(decode('later', {})).toBeUndefined();
  for (const [type, fields] of [
    ['recheck', { room: 1, rooms, ttlMs: 1 }],
    ['recheck', { room: 'a', server: 1 }],
    ['presence', { rooms, room: 'a' }],
    ['presence', { rooms: [...rooms, [1, []]], ttlMs: 1 }],
    ['presence', { rooms: [['a', [['alice', 1]]]], ttlMs: 1 }],
  ] as const) {
    expect(() => decode(type, fields)).toThrow('signal');
  }
});
