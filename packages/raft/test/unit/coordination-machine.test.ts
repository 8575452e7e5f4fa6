import { StorageError, type Transaction } from '@ds/storage';
import { MemoryStore } from '@ds/storage/memory';
import { describe, expect, it } from 'vitest';
import {
  type CoordinationCommand,
  type CoordinationEvent,
  type CoordinationMachine,
  type CoordinationReader,
  decodeResult,
  type EntriesOptions,
  encodeCommand,
  openCoordinationMachine,
} from '../../src/coordination.ts';

const bytes = (text: string): Uint8Array => new TextEncoder().encode(text);
const text = (value: Uint8Array | undefined) => value && new TextDecoder().decode(value);

class Applied {
  readonly events: string[] = [];
  readonly machine: CoordinationMachine;
  #index = 0;

  constructor(machine: CoordinationMachine) {
    this.machine = machine;
    machine.watch((event) => this.events.push(told(event)), bytes('w'));
  }

  static async open(maxLeases = 10): Promise<Applied> {
    return new Applied(await openCoordinationMachine({ store: new MemoryStore(), maxLeases }));
  }

  async take(...commands: CoordinationCommand[]) {
    const entries = commands.map((command) => {
      this.#index += 1;
      const entry = { index: this.#index, term: 1, kind: 'command', tag: undefined } as const;
      return { ...entry, command: encodeCommand(command) };
    });
    const results = await this.machine.apply(entries);
    return results.map((result) => decodeResult(result.ok ? result.result : new Uint8Array(0)));
  }
}

function told(event: CoordinationEvent): string {
  if (event.type === 'reset') return 'reset';
  return `${event.type} ${text(event.key)}`;
}

const put = (key: string, value: string, more = {}): CoordinationCommand => {
  return { kind: 'put', key: bytes(key), value: bytes(value), ...more };
};

describe('the coordination machine', () => {
  it('emits a change once, even if the batch is rerun after running out of file descriptors', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store });
    const events: string[] = [];
    machine.watch((event) => events.push(told(event)));
    const get = store.get.bind(store);
    let reads = 0;
    store.get = (key) => {
      reads += 1;
      if (reads === 2) throw new StorageError('STORAGE_TOO_MANY_FILES', 'too many open files');
      return get(key);
    };
    const entries = [put('one', '1'), put('two', '2', { ifVersion: 0 })].map((command, i) => {
      const entry = { index: i + 1, term: 1, kind: 'command', tag: undefined } as const;
      return { ...entry, command: encodeCommand(command) };
    });
    await expect(machine.apply(entries)).rejects.toMatchObject({ code: 'STORAGE_TOO_MANY_FILES' });
    await machine.apply(entries);
    expect(events).toEqual(['put one', 'put two']);
  });

  it('compares versions, which are log indexes, before a put or delete', async () => {
    const { take, machine } = bound(await Applied.open());
    const [first, second, third] = [
      await take(put('k', '1', { ifVersion: 0 })),
      await take(put('k', '2', { ifVersion: 0 })),
      await take(put('k', '3', { ifVersion: 1 })),
    ];
    expect(first).toEqual([{ status: 'ok', number: 1, found: ['absent'] }]);
    expect(second).toEqual([{ status: 'conflict', number: 1, operation: 0 }]);
    expect(third).toEqual([{ status: 'ok', number: 3, found: ['present'] }]);
    const remove = { kind: 'delete', key: bytes('k'), ifVersion: 2 } as const;
    expect(await take(remove)).toEqual([{ status: 'conflict', number: 3, operation: 0 }]);
    expect(text(machine.lookup(bytes('k'))?.value)).toBe('3');
    await take({ kind: 'delete', key: bytes('k') });
    expect(machine.lookup(bytes('k'))).toBe(undefined);
  });

  it('deletes the keys of a lease that is not renewed, and never early', async () => {
    const { take, machine } = bound(await Applied.open());
    const [granted] = await take({ kind: 'grant', ttlMs: 2_000 });
    const lease = granted!.number;
    await take(put('a', '1', { lease }), put('b', '2', { lease }), put('c', '3'));
    // A part of the first second may have passed before the lease began.
    for (let i = 0; i < 2; i += 1) await take({ kind: 'advance', elapsedMs: 1_000 });
    expect(machine.lookup(bytes('a'))?.lease).toBe(lease);
    await take({ kind: 'keep-alive', lease }, { kind: 'advance', elapsedMs: 1_000 });
    expect(machine.leases).toBe(1);
    for (let i = 0; i < 2; i += 1) await take({ kind: 'advance', elapsedMs: 1_000 });
    expect([machine.lookup(bytes('a')), machine.lookup(bytes('b')), machine.leases]).toEqual([
      undefined,
      undefined,
      0,
    ]);
    expect(text(machine.lookup(bytes('c'))?.value)).toBe('3');
    const [late] = await take({ kind: 'keep-alive', lease });
    expect(late!.status).toBe('no-lease');
  });

  it('expires leases a thousand at a time, so that no member stalls', async () => {
    const { take, machine } = bound(await Applied.open(2_500));
    await take(...Array.from({ length: 2_500 }, () => ({ kind: 'grant', ttlMs: 1 }) as const));
    const left: number[] = [];
    for (let i = 0; i < 5; i += 1) {
      await take({ kind: 'advance', elapsedMs: 1_000 });
      left.push(machine.leases);
    }
    expect(left).toEqual([2_500, 1_500, 500, 0, 0]);
  });

  it('detaches a key from its lease when it is written without one', async () => {
    const { take, machine } = bound(await Applied.open());
    const [granted] = await take({ kind: 'grant', ttlMs: 1_000 });
    const lease = granted!.number;
    await take(put('k', '1', { lease }), put('k', '2'), { kind: 'revoke', lease });
    expect(text(machine.lookup(bytes('k'))?.value)).toBe('2');
  });

  it('rejects leases beyond its limit, unknown leases and malformed commands', async () => {
    const { take, machine } = bound(await Applied.open(1));
    const grant = { kind: 'grant', ttlMs: 1 } as const;
    const answers = await take(grant, grant, put('k', '1', { lease: 99 }));
    expect(answers.map(({ status }) => status)).toEqual(['ok', 'too-many-leases', 'no-lease']);
    for (const junk of [[], [0], [0x21], [0x21, 0, 1, 1, 255, 255], [0x22], [0x26, 0]]) {
      const entry = { index: 10, term: 1, kind: 'command', tag: undefined } as const;
      const [result] = await machine.apply([{ ...entry, command: Uint8Array.from(junk) }]);
      expect(result?.ok && decodeResult(result.result).status).toBe('malformed');
    }
  });

  it('runs a user apply function that cannot write the coordination keys', async () => {
    const apply = (transaction: Transaction, command: Uint8Array): Uint8Array => {
      transaction.put(command, command);
      return Uint8Array.of(7);
    };
    const machine = await openCoordinationMachine({ store: new MemoryStore(), apply });
    const own = bytes('\0own');
    const commands: CoordinationCommand[] = [
      put('lock', 'a'),
      { kind: 'apply', command: own, onlyIf: { key: 'lock', version: 1 } },
      { kind: 'apply', command: bytes('\0late'), onlyIf: { key: 'lock', version: 9 } },
      { kind: 'apply', command: bytes('klock') },
    ];
    const results = await machine.apply(
      commands.map((command, i) => {
        const entry = { index: i + 1, term: 1, kind: 'command', tag: undefined } as const;
        return { ...entry, command: encodeCommand(command) };
      }),
    );
    const answers = results.slice(0, 3).map((each) => each.ok && decodeResult(each.result));
    expect(answers).toEqual([
      { status: 'ok', number: 1, found: ['unknown'] },
      { status: 'ok', number: 2, result: Uint8Array.of(7) },
      { status: 'conflict', number: 1, operation: 0 },
    ]);
    expect(results[3]).toMatchObject({ ok: false, code: 'RAFT_REFUSED' });
    expect([machine.get(own), machine.get(bytes('\0late'))]).toEqual([own, undefined]);
    expect(text(machine.lookup('lock')?.value)).toBe('a');
  });

  it('accepts string keys and keeps distinct strings distinct', async () => {
    const { take, machine } = bound(await Applied.open());
    await take({ kind: 'put', key: 'cron', value: 'é' }, { kind: 'put', key: 'mail', value: 'b' });
    expect(text(machine.lookup('cron')?.value)).toBe('é');
    expect(text(machine.lookup(bytes('mail'))?.value)).toBe('b');
    // UTF-8 would encode all lone surrogates identically.
    const half = { kind: 'put', key: '\ud800', value: '' } as const;
    expect(() => encodeCommand(half)).toThrow(/well-formed Unicode string/);
    // Lease 0 would create a key that never expires.
    expect(() => encodeCommand(put('k', '', { lease: 0 }))).toThrow(/must be a lease id/);
    expect(() => encodeCommand({ kind: 'batch', operations: [], lease: 0 })).toThrow(TypeError);
    expect(() => encodeCommand({ ...half, key: 'x'.repeat(1_025) })).toThrow(/1 to 1024 bytes/);
  });

  it('rejects an oversized key and stays usable, also after reopening', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store });
    const long = encodeCommand({ kind: 'put', key: 'x'.repeat(1_024), value: '' });
    // The same with a key of 1025 bytes: its length follows five bytes, and takes two.
    const tooLong = Uint8Array.of(...long.subarray(0, 4), 0x81, 0x08, ...long.subarray(6), 0);
    const entry = { term: 1, kind: 'command', tag: undefined } as const;
    const results = await machine.apply([
      { ...entry, index: 1, command: long },
      { ...entry, index: 2, command: tooLong },
    ]);
    const statuses = results.map((it) => it.ok && decodeResult(it.result).status);
    expect(statuses).toEqual(['ok', 'malformed']);
    expect((await openCoordinationMachine({ store })).appliedIndex).toBe(2);
  });

  it('reads nothing for an unconditional put while no key has a lease', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store });
    let reads = 0;
    const get = store.get.bind(store);
    store.get = (key) => {
      reads += 1;
      return get(key);
    };
    const { take } = bound(new Applied(machine));
    await take(put('a', '1'));
    // The lease totals are read once.
    expect(reads).toBe(1);
    await take(put('a', '2'), put('b', '1'), { kind: 'grant', ttlMs: 1_000 });
    await take(put('b', '2'));
    expect(reads).toBe(1);
  });

  it('limits leased keys, but allows rewriting those already leased', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store, maxLeasedKeys: 1 });
    const { take } = bound(new Applied(machine));
    await take({ kind: 'grant', ttlMs: 1_000 }, put('a', '1', { lease: 1 }));
    const answers = await take(put('b', '1', { lease: 1 }), put('a', '2', { lease: 1 }));
    expect(answers.map(({ status }) => status)).toEqual(['too-many-leases', 'ok']);
    const [, later] = await take({ kind: 'delete', key: 'a' }, put('b', '2', { lease: 1 }));
    expect(later!.status).toBe('ok');
  });

  it('bounds them also when one batch puts many', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store, maxLeasedKeys: 2 });
    const { take } = bound(new Applied(machine));
    const batch = (...keys: string[]): CoordinationCommand => {
      const operations = keys.map((key) => ({ type: 'put', key, value: '' }) as const);
      return { kind: 'batch', lease: 1, operations };
    };
    await take({ kind: 'grant', ttlMs: 1_000 });
    const answers = await take(batch('a', 'b', 'c'), batch('a', 'b'), batch('b', 'a', 'b'));
    expect(answers.map(({ status }) => status)).toEqual(['too-many-leases', 'ok', 'ok']);
  });

  it('counts a prefix separately from the entry that enables it, also after a restart', async () => {
    const secondAllowance = { prefix: 't', enabledBy: 'on' };
    const options = { store: new MemoryStore(), maxLeases: 1, maxLeasedKeys: 2, secondAllowance };
    const machine = await openCoordinationMachine(options);
    const applied = new Applied(machine);
    const accepted = async (...commands: CoordinationCommand[]): Promise<boolean[]> =>
      (await applied.take(...commands)).map(({ status }) => status === 'ok');
    const grant = { kind: 'grant', ttlMs: 1_000 } as const;
    const leased = (...keys: string[]) => keys.map((key) => put(key, '', { lease: 1 }));
    await accepted(grant, ...leased('t1', 't2'));
    expect(await accepted(grant, ...leased('a'))).toEqual([false, false]);
    await accepted(put('on', ''));
    expect(await accepted(grant, grant)).toEqual([true, false]);
    expect(await accepted(...leased('t3', 'a', 'b', 'c'))).toEqual([false, true, true, false]);
    await accepted({ kind: 'delete', key: 't1' });
    expect(await accepted(...leased('c', 't3', 't4', 't2'))).toEqual([false, true, false, true]);
    await accepted({ kind: 'delete', key: 'a' });
    await machine.close();
    Object.assign(applied, { machine: await openCoordinationMachine(options) });
    expect(await accepted(...leased('t4', 'c', 'd'))).toEqual([false, true, false]);
  });

  it('enforces maxKeyBytes with or without a lease', async () => {
    const store = new MemoryStore();
    const machine = await openCoordinationMachine({ store, maxKeyBytes: 4 });
    const { take } = bound(new Applied(machine));
    const lease = { lease: 1 };
    await take({ kind: 'grant', ttlMs: 1_000 });
    const answers = await take(put('long!', ''), put('long!', '', lease), put('four', '', lease));
    expect(answers.map(({ status }) => status)).toEqual(['malformed', 'malformed', 'ok']);
    expect(machine.lookup('long!')).toBe(undefined);
  });

  it('reads pages, also from a snapshot during concurrent writes', async () => {
    const { take, machine } = bound(await Applied.open());
    await take(put('a', '1'), put('b/1', '1'), put('b/2', '1'), put('b/3', '1'), put('c', '1'));
    const snapshot = machine.snapshot();
    await take({ kind: 'delete', key: 'b/2' }, put('b/3', '2'));
    const page = (reader: CoordinationReader, options: EntriesOptions) =>
      [...reader.entries('b/', options)].map(([key, { value }]) => `${text(key)}=${text(value)}`);
    expect(page(snapshot, { limit: 2 })).toEqual(['b/1=1', 'b/2=1']);
    expect(page(snapshot, { after: 'b/2' })).toEqual(['b/3=1']);
    expect(page(machine, { after: 'a' })).toEqual(['b/1=1', 'b/3=2']);
    expect(text(snapshot.lookup('b/2')?.value)).toBe('1');
    snapshot.release();
  });

  it('notifies watchers in order, once reads reflect the change', async () => {
    const applied = await Applied.open();
    const [granted] = await applied.take({ kind: 'grant', ttlMs: 1_000 });
    const lease = granted!.number;
    await applied.take(put('w1', 'x', { lease }), put('other', 'x'), put('w2', 'x', { lease }));
    await applied.take({ kind: 'revoke', lease });
    expect(applied.events).toEqual(['put w1', 'put w2', 'delete w1', 'delete w2']);
    const snapshot = applied.machine.snapshot();
    await applied.machine.restore(snapshot, snapshot.chunks());
    snapshot.release();
    expect(applied.events.at(-1)).toBe('reset');
  });
});

function bound(applied: Applied) {
  return { take: applied.take.bind(applied), machine: applied.machine };
}
