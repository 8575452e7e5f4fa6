/** An empty node bootstraps only with other empty nodes, or with `--bootstrap`. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { initialMembersOf } from '../../src/server/bootstrap.ts';

const data = mkdtempSync(join(tmpdir(), 'ds-kv-founders-'));
afterAll(() => rmSync(data, { recursive: true }));

const listen = { host: '127.0.0.1', port: 7201 };
const node = { id: 'n1', data: join(data, 'n1'), join: false, bootstrap: false, listen, peers: {} };

it('an empty node without peers requires --bootstrap or --join', () => {
  expect(() => initialMembersOf(node)).toThrow(/n1 is empty: .* --bootstrap; .* --join/);
  expect(initialMembersOf({ ...node, bootstrap: true })).toEqual(['n1']);
  expect(initialMembersOf({ ...node, listen: undefined })).toEqual(['n1']);
  expect(initialMembersOf({ ...node, peers: { n0: 'ws://x' } })).toEqual(['n0', 'n1']);
  expect(initialMembersOf({ ...node, peers: { n0: 'ws://x' }, join: true })).toEqual([]);
});

it('--bootstrap is rejected once data exists, so it cannot stay in a start command', () => {
  mkdirSync(join(node.data, 'raft'), { recursive: true });
  // A log directory whose files were deleted also counts as empty.
  expect(() => initialMembersOf(node)).toThrow('n1 is empty');
  writeFileSync(join(node.data, 'raft/raft-log-1-0000000000000001'), '');
  expect(initialMembersOf(node)).toEqual(['n1']);
  expect(() => initialMembersOf({ ...node, bootstrap: true })).toThrow(
    'start it without --bootstrap',
  );
});
