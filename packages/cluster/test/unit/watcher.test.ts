import type { CoordinationEvent, CoordinationMachine } from '@ds/raft/coordination';
import { expect, it } from 'vitest';
import type { Change } from '../../src/index.ts';
import { encodeValue } from '../../src/member/keys/value-format.ts';
import { Watcher } from '../../src/member/keys/watcher.ts';

it('delivers no outdated change, and after a snapshot only the differences', async () => {
  const records = new Map([
    ['kept', { value: encodeValue(1), version: 1, lease: 0 }],
    ['changed', { value: encodeValue(1), version: 2, lease: 0 }],
    ['gone', { value: encodeValue(1), version: 3, lease: 0 }],
  ]);
  let tell: (event: CoordinationEvent) => void = () => {};
  let index = 3;
  const nameOf = (key: string): Uint8Array => new TextEncoder().encode(`k${key}`);
  const entries = () => [...records].map(([key, record]) => [nameOf(key), record]);
  const machine = {
    snapshot: () => ({ index, entries, release: () => {} }),
    watch: (listener: typeof tell) => {
      tell = listener;
      return () => {};
    },
  } as unknown as CoordinationMachine;
  const changes = new Watcher(machine, '').changes(new AbortController().signal);
  const next = async (): Promise<string> => {
    const { key, value, version } = (await changes.next()).value as Change;
    return `${key}=${value}@${version}`;
  };
  expect([await next(), await next(), await next()]).toEqual([
    'kept=1@1',
    'changed=1@2',
    'gone=1@3',
  ]);
  // An event for a batch that the resync has already seen.
  const late = { value: encodeValue(0), version: 1, lease: undefined };
  tell({ type: 'put', key: nameOf('changed'), record: late, grownBytes: undefined });
  index = 9;
  records.delete('gone');
  records.set('changed', { value: encodeValue(2), version: 8, lease: 0 });
  tell({ type: 'reset' });
  expect([await next(), await next()]).toEqual(['changed=2@8', 'gone=undefined@9']);
  await changes.return(undefined);
});

it('leaks no subscription if the state machine is being restored', () => {
  let watchers = 0;
  const machine = {
    snapshot: () => ({
      entries: () => {
        throw new Error('a snapshot is being restored');
      },
      release: () => {},
    }),
    watch: () => {
      watchers += 1;
      return () => {
        watchers -= 1;
      };
    },
  } as unknown as CoordinationMachine;
  expect(() => new Watcher(machine, '')).toThrow('restored');
  expect(watchers).toBe(0);
});
