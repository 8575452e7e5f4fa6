import { StorageError } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  type CommittedEntry,
  type KvStateMachine,
  openKvStateMachine,
  type Transaction,
} from '../../src/index.ts';

const text = (bytes: Uint8Array | undefined): string | undefined =>
  bytes && new TextDecoder().decode(bytes);
const bytes = (value: string): Uint8Array => new TextEncoder().encode(value);

/** Appends the command to the key 'log' and returns the previous value. */
function open(store: MemoryStore, maxSessions = 100): Promise<KvStateMachine> {
  return openKvStateMachine({
    store,
    maxSessions,
    apply: (transaction, command) => {
      const before = transaction.get(bytes('log')) ?? new Uint8Array(0);
      transaction.put(bytes('log'), bytes((text(before) ?? '') + text(command)));
      return before;
    },
  });
}

let index = 0;
function command(value: string, tag?: CommittedEntry['tag']): CommittedEntry {
  index += 1;
  return { index, term: 1, kind: 'command', command: bytes(value), tag };
}
function register(): CommittedEntry {
  index += 1;
  return { index, term: 1, kind: 'register-session', command: new Uint8Array(0) };
}

async function results(machine: KvStateMachine, ...entries: CommittedEntry[]): Promise<unknown[]> {
  return (await machine.apply(entries)).map((r) => (r.ok ? text(r.result) : r.code));
}

describe('a key-value state machine', () => {
  it('lets later commands in a batch read earlier writes', async () => {
    const machine = await open(new MemoryStore());
    expect(await results(machine, command('a'), command('b'), command('c'))).toEqual([
      '',
      'a',
      'ab',
    ]);
    expect(text(machine.get(bytes('log')))).toBe('abc');
    expect([...machine.range()].map(({ key }) => text(key))).toEqual(['log']);
  });

  it('continues where it was when its store is opened again', async () => {
    const store = new MemoryStore();
    const machine = await open(store);
    const entry = register();
    await machine.apply([entry, command('a')]);
    const again = await open(store);
    expect([again.appliedIndex, again.appliedTerm]).toEqual([index, 1]);
    expect(again.sessions).toBe(1);
    expect(text(again.get(bytes('log')))).toBe('a');
  });

  it('returns the cached result for a duplicate command, also after a restore', async () => {
    const machine = await open(new MemoryStore());
    const session = register();
    await machine.apply([session]);
    const tag = { session: session.index, sequence: 1, acknowledged: 0 };
    expect(await results(machine, command('a', tag))).toEqual(['']);
    expect(await results(machine, command('b'), command('a', tag))).toEqual(['a', '']);
    const snapshot = machine.snapshot();
    const copy = await open(new MemoryStore());
    await copy.apply([command('gone')]);
    await copy.restore(snapshot, snapshot.chunks());
    snapshot.release();
    expect(copy.appliedIndex).toBe(machine.appliedIndex);
    expect(await results(copy, command('a', tag))).toEqual(['']);
    expect(text(copy.get(bytes('log')))).toBe('ab');
    const done = { ...tag, sequence: 2, acknowledged: 1 };
    expect(await results(copy, command('c', done), command('a', tag))).toEqual([
      'ab',
      'RAFT_SESSION_STALE',
    ]);
  });

  it('reruns a command cleanly after a read fails from resource exhaustion', async () => {
    const store = new MemoryStore();
    const machine = await open(store);
    const session = register();
    await machine.apply([session]);
    const tags = [1, 2].map((sequence) => ({ session: session.index, sequence, acknowledged: 0 }));
    const entries = [command('a', tags[0]), command('b', tags[1])];
    const get = store.get.bind(store);
    let reads = 0;
    store.get = (key) => {
      reads += 1;
      if (reads === 1) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many open files');
      return get(key);
    };
    const shortage = { code: 'STORAGE_TOO_MANY_FILES' };
    await expect(machine.apply(entries)).rejects.toMatchObject(shortage);
    expect(await results(machine, ...entries)).toEqual(['', 'a']);
    expect(text(machine.get(bytes('log')))).toBe('ab');
  });

  it('expires the least recently used session, and then rejects its commands', async () => {
    const machine = await open(new MemoryStore(), 2);
    const [first, second, third] = [register(), register(), register()];
    const use = ({ index: session }: CommittedEntry) => {
      return command('x', { session, sequence: 1, acknowledged: 0 });
    };
    await machine.apply([first, second]);
    await machine.apply([use(first), third]);
    expect(await results(machine, use(second))).toEqual(['RAFT_SESSION_EXPIRED']);
    expect(await results(machine, use(first), use(third))).toEqual(['', 'x']);
    expect(machine.sessions).toBe(2);
  });

  it('opens empty after an interrupted restore, and rejects corrupt snapshots', async () => {
    const source = await open(new MemoryStore());
    await source.apply([command('a')]);
    const chunks = [...source.snapshot().chunks()];
    const whole = Uint8Array.from(chunks.flatMap((chunk) => [...chunk]));
    const meta = { index: source.appliedIndex, term: 1 };
    for (let at = 0; at < whole.length; at += 1) {
      const store = new MemoryStore();
      const machine = await open(store);
      await machine.apply([command('old')]);
      const damaged = whole.slice();
      damaged[at] = damaged[at]! ^ 1;
      await expect(machine.restore(meta, [damaged])).rejects.toMatchObject({
        code: expect.stringMatching(/RAFT_(CORRUPT|FORMAT)/),
      });
      expect(() => machine.get(bytes('log'))).toThrow(/being restored/);
      const again = await open(store);
      expect([again.appliedIndex, [...again.range()].length]).toEqual([0, 0]);
    }
  });

  it('gives the same snapshot bytes again, whatever is applied meanwhile', async () => {
    const machine = await open(new MemoryStore());
    await machine.apply([command('a')]);
    const snapshot = machine.snapshot();
    const before = [...snapshot.chunks()];
    await machine.apply([command('b')]);
    expect([...snapshot.chunks()]).toEqual(before);
    snapshot.release();
  });
});

describe('a command that throws', () => {
  const key = bytes('k');
  const apply = (transaction: Transaction, command: Uint8Array): Uint8Array => {
    transaction.put(key, command);
    if (command[0] === 0) throw new Error('zero');
    if (command[0] === 1) transaction.put(new Uint8Array(2_000), command);
    if (command[0] === 2) return undefined as unknown as Uint8Array;
    return command;
  };
  const entry = (index: number, first: number, sequence?: number) => {
    const tag = sequence ? { session: 1, sequence, acknowledged: 0 } : undefined;
    return { index, term: 1, kind: 'command', command: Uint8Array.of(first), tag } as const;
  };

  it('changes nothing, is rejected again on retry, and stops no member', async () => {
    const store = new MemoryStore();
    const machine = await openKvStateMachine({ store, apply });
    const register = { index: 1, term: 1, kind: 'register-session', command: bytes('') } as const;
    const refused = { ok: false, code: 'RAFT_REFUSED' };
    const results = await machine.apply([
      register,
      entry(2, 9),
      entry(3, 0),
      entry(4, 1),
      entry(5, 2, 1),
    ]);
    expect(results.slice(2)).toMatchObject([refused, refused, refused]);
    expect(machine.get(key)).toEqual(Uint8Array.of(9));
    const again = await openKvStateMachine({ store, apply });
    // Retry the same sequence, although the command would now succeed.
    expect(await again.apply([entry(6, 9, 1)])).toMatchObject([refused]);
    expect(await again.apply([entry(7, 8, 2)])).toMatchObject([{ ok: true }]);
  });

  it('is distinguished from a store failure, which stops the member', async () => {
    const store = new MemoryStore();
    const machine = await openKvStateMachine({
      store,
      apply: (transaction) => {
        // Even if the apply function catches the error.
        try {
          transaction.get(key);
        } catch {}
        return key;
      },
    });
    store.get = () => {
      throw new Error('the disk is gone');
    };
    await expect(machine.apply([entry(1, 1)])).rejects.toThrow('the disk is gone');
  });
});

it('unacknowledged results stay bounded, and their commands are not applied twice', async () => {
  const store = new MemoryStore();
  const answer = new Uint8Array(1_000);
  const open = () => openKvStateMachine({ store, apply: () => answer, maxAnswerBytes: 1_000_000 });
  let machine = await open();
  const register = (index: number) =>
    ({ index, term: 1, kind: 'register-session', command: bytes('') }) as const;
  await machine.apply([register(1), register(2)]);
  let index = 2;
  const use = (session: number, sequence: number) => {
    index += 1;
    const tag = { session, sequence, acknowledged: 0 };
    return { index, term: 1, kind: 'command', command: answer, tag } as const;
  };
  for (let sequence = 1; sequence <= 500; sequence += 1) await machine.apply([use(1, sequence)]);
  machine = await open();
  for (let sequence = 1; sequence <= 500; sequence += 1) await machine.apply([use(2, sequence)]);
  // Each session stays within its share, so neither evicts the other.
  expect(machine.sessions).toBe(2);
  expect([...store.range()].length).toBeLessThan(200);
  expect(await machine.apply([use(1, 1)])).toMatchObject([{ code: 'RAFT_SESSION_STALE' }]);
  expect(await machine.apply([use(1, 500)])).toMatchObject([{ ok: true }]);
  // A sequence far ahead implicitly acknowledges much older ones.
  await machine.apply([use(2, 500 + 8_192)]);
  expect([...store.range()].length).toBeLessThan(100);
  expect(await machine.apply([use(2, 500)])).toMatchObject([{ code: 'RAFT_SESSION_STALE' }]);
});

it('gives the same state regardless of buffer mutation and batching', async () => {
  const scratch = new Uint8Array(1);
  const all = Array.from({ length: 6 }, (_, i) => command(`${i}`));
  const outcome = async (...groups: CommittedEntry[][]) => {
    const machine = await openKvStateMachine({
      store: new MemoryStore(),
      apply: (transaction, given, entry) => {
        const count = transaction.get(bytes('count')) ?? new Uint8Array(1);
        count[0]! += 1;
        for (const { value } of transaction.range()) value.fill(9);
        given.fill(9);
        entry.command.fill(9);
        if (count[0]! > 4) throw new Error('full');
        transaction.put(bytes('count'), count);
        scratch[0] = count[0]!;
        transaction.put(Uint8Array.of(count[0]!), scratch);
        count[0] = 9;
        return scratch;
      },
    });
    const answers = [];
    for (const group of groups) answers.push(...(await results(machine, ...group)));
    return [answers, [...machine.range()]];
  };
  expect(await outcome(all)).toEqual(await outcome(...all.map((entry) => [entry])));
  expect(all.map((entry) => text(entry.command))).toEqual(['0', '1', '2', '3', '4', '5']);
});

it('rejects a store with foreign data, and leaves it unchanged', async () => {
  const put = (store: MemoryStore, key: string | Uint8Array) =>
    store.write([
      { type: 'put', key: typeof key === 'string' ? bytes(key) : key, value: bytes('mine') },
    ]);
  const shared = { code: 'RAFT_WRONG_IDENTITY' };
  const orders = new MemoryStore();
  await put(orders, 'order/1');
  await expect(open(orders)).rejects.toMatchObject(shared);
  const store = new MemoryStore();
  const machine = await open(store);
  await machine.apply([command('a')]);
  await put(store, 'order/1');
  const snapshot = (await open(new MemoryStore())).snapshot();
  await machine.restore({ index: 1, term: 1 }, snapshot.chunks());
  expect(text(store.get(bytes('order/1')))).toBe('mine');
  await expect(open(store)).rejects.toMatchObject(shared);
  const counted = new MemoryStore();
  await (await open(counted)).apply([command('a')]);
  await put(counted, Uint8Array.of(0, 0, 0, 1));
  await expect(open(counted)).rejects.toMatchObject(shared);
});
