/** No empty node begins a cluster unless all who are named are empty, or a person says so. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { initialMembersOf } from '../../src/bootstrap.ts';

const data = mkdtempSync(join(tmpdir(), 'ds-kv-founders-'));
afterAll(() => rmSync(data, { recursive: true }));

const listen = { host: '127.0.0.1', port: 7201 };
const node = { id: 'n1', data: join(data, 'n1'), join: false, bootstrap: false, listen, peers: {} };

it('an empty node that names nobody waits for a word', () => {
  expect(() => initialMembersOf(node)).toThrow(/n1 is empty: .* --bootstrap; .* --join/);
  expect(initialMembersOf({ ...node, bootstrap: true })).toEqual(['n1']);
  expect(initialMembersOf({ ...node, listen: undefined })).toEqual(['n1']);
  expect(initialMembersOf({ ...node, peers: { n0: 'ws://x' } })).toEqual(['n0', 'n1']);
  expect(initialMembersOf({ ...node, peers: { n0: 'ws://x' }, join: true })).toEqual([]);
});

it('the word is refused once there is data, so no command can keep it', () => {
  mkdirSync(join(node.data, 'raft'), { recursive: true });
  // What was deleted inside its directory is lost as well.
  expect(() => initialMembersOf(node)).toThrow('n1 is empty');
  writeFileSync(join(node.data, 'raft/raft-log-1-0000000000000001'), '');
  expect(initialMembersOf(node)).toEqual(['n1']);
  expect(() => initialMembersOf({ ...node, bootstrap: true })).toThrow(
    'start it without --bootstrap',
  );
});
