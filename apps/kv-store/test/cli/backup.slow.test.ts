/** Backup and restore under load, and the handling of corrupt backups. */
import {
  lstatSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  truncateSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { runBackup, runRestore } from '../../src/cli/backup.ts';
import { KvClient } from '../../src/client/http-client.ts';
import { readBackup, writeBackup } from '../../src/formats/backup-format.ts';
import { Cluster } from '../cluster.ts';
import { ask } from '../http/ask.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-kv-backup-'));
const file = join(directory, 'backup');
const { signal } = new AbortController();
let cluster: Cluster;
let client: KvClient;
beforeAll(async () => {
  cluster = await Cluster.open();
  client = new KvClient({ endpoints: cluster.urls });
});
afterAll(async () => {
  await client.close();
  await cluster[Symbol.asyncDispose]();
  rmSync(directory, { recursive: true });
});

const text = (key: string): Uint8Array => Buffer.from(key);

async function content(): Promise<Map<string, string>> {
  const found = new Map<string, string>();
  for await (const { key, value } of client.scan()) {
    found.set(Buffer.from(key).toString('hex'), Buffer.from(value).toString('hex'));
  }
  return found;
}

it('a backup is a consistent snapshot despite concurrent writes', {
  timeout: 120_000,
}, async () => {
  const filler = Array.from({ length: 1_000 }, (_, i) => text(`m/${i}`));
  for (const value of ['x'.repeat(500), 'y'.repeat(500)]) {
    await client.batch(filler.map((key) => ({ type: 'put', key, value: text(value) })));
  }
  let number = 0;
  let stopping = false;
  const write = async (): Promise<void> => {
    while (!stopping) {
      const value = text(String(number + 1));
      // Write to both ends of the key range: inconsistent pages would show different numbers.
      await client.batch([
        { type: 'put', key: text('a'), value },
        { type: 'put', key: text('z'), value },
      ]);
      number += 1;
    }
  };
  const writing = write();
  for (let round = 0; round < 5; round += 1) {
    while (number < (round + 1) * 5) await client.get('a');
    const acknowledged = number;
    await runBackup(client, file, signal);
    const lines = readFileSync(file, 'utf8').trimEnd().split('\n');
    const values = new Map(lines.map((line) => JSON.parse(line)).map((e) => [e.key, e.value]));
    expect(values.get('a')).toBe(values.get('z'));
    expect(Number(values.get('a'))).toBeGreaterThanOrEqual(acknowledged);
    expect(values.get('m/999')).toHaveLength(500);
  }
  stopping = true;
  await writing;
  expect(readdirSync(directory)).toEqual(['backup']);
});

it('a restore reproduces the store, including binary data', { timeout: 120_000 }, async () => {
  const filler = Array.from({ length: 1_000 }, (_, i) => text(`m/${i}`));
  await client.batch(filler.map((key) => ({ type: 'delete', key })));
  const every = Buffer.from(Array.from({ length: 256 }, (_, byte) => byte));
  await client.put(every, every);
  await client.put('empty', '');
  await client.put('large', Buffer.alloc(900_000));
  const before = await content();
  // Leased keys are not restored.
  const [url] = cluster.urls;
  const { lease } = (await ask(url!, 'POST', '/leases?ttl=60000')).json();
  await ask(url!, 'PUT', '/kv/mine', { body: 'x', headers: { 'DS-Lease': String(lease) } });
  await runBackup(client, file, signal);
  await client.put('later', 'x');
  await client.put('a', 'changed');
  await client.delete(every);
  await expect(runRestore(client, file, {}, signal)).rejects.toThrow(/not empty.*--replace/);
  expect((await client.get('later'))?.value.toString()).toBe('x');
  await runRestore(client, file, { replace: true }, signal);
  expect(await content()).toEqual(before);
});

it('a restore detaches a key from its lease, even if the value is unchanged', async () => {
  await client.put('leader', 'host-7');
  await runBackup(client, file, signal);
  const [url] = cluster.urls;
  const { lease } = (await ask(url!, 'POST', '/leases?ttl=60000')).json();
  const headers = { 'DS-Lease': String(lease) };
  await ask(url!, 'PUT', '/kv/leader', { body: 'host-7', headers });
  await runRestore(client, file, { replace: true }, signal);
  await ask(url!, 'DELETE', `/leases/${lease}`);
  expect((await client.get('leader'))?.value.toString()).toBe('host-7');
});

it('a backup can be restored into a store that is at its quota', { timeout: 120_000 }, async () => {
  await using full = await Cluster.open({ quotaBytes: 100_000 });
  await using own = new KvClient({ endpoints: full.urls });
  const small = Buffer.alloc(1_000, 'a');
  for (let i = 0; i < 10; i += 1) await own.put(`k/${i}`, small);
  await runBackup(own, file, signal);
  // Some keys are surplus, and others have grown.
  await own.put('other', 'b');
  for (let i = 1; i < 10; i += 1) await own.put(`k/${i}`, Buffer.alloc(12_000, 'b'));
  await own.delete('k/0');
  await expect(own.put('k/0', small)).rejects.toMatchObject({ code: 'KV_QUOTA' });
  await runRestore(own, file, { replace: true }, signal);
  const found: string[] = [];
  for await (const { key, value } of own.scan()) {
    if (Buffer.compare(value, small) === 0) found.push(Buffer.from(key).toString());
  }
  expect(found).toEqual(Array.from({ length: 10 }, (_, i) => `k/${i}`));
});

it('truncation or corruption at any position is detected', async () => {
  const record = { value: text('2'), version: 1, lease: undefined };
  const store = {
    index: 9,
    entries: () => ['a', 'b', 'c'].map((key) => [text(key), record] as const),
  };
  const parts: string[] = [];
  for await (const part of writeBackup(store, async () => {})) parts.push(part);
  const whole = Buffer.from(parts.join(''));
  const linesOf = async (bytes: Uint8Array): Promise<number> => {
    let lines = 0;
    for await (const _ of readBackup(Readable.from([bytes.subarray(0, 70), bytes.subarray(70)]))) {
      lines += 1;
    }
    return lines;
  };
  expect(await linesOf(whole)).toBe(3);
  for (let place = 0; place < whole.length; place += 1) {
    const changed = Buffer.from(whole);
    changed[place]! ^= 1;
    for (const bytes of [changed, whole.subarray(0, place)]) {
      await expect(linesOf(bytes), `at ${place}`).rejects.toThrow(
        /not a backup|truncated or corrupt|corrupt or too new/,
      );
    }
  }
  await expect(linesOf(Buffer.concat([whole, Buffer.from('{}\n')]))).rejects.toThrow(
    'truncated or corrupt',
  );
});

it('a backup replaces only regular files, and follows symbolic links', async () => {
  const link = join(directory, 'latest');
  symlinkSync(file, link);
  writeFileSync(file, 'the one before');
  await runBackup(client, link, signal);
  expect(lstatSync(link).isSymbolicLink()).toBe(true);
  expect(readFileSync(file, 'utf8')).toContain('sha256');
  const device = join(directory, 'device');
  symlinkSync('/dev/null', device);
  for (const other of ['-', directory, device]) {
    await expect(runBackup(client, other, signal)).rejects.toMatchObject({
      name: 'InputError',
      message: expect.stringContaining(`must be a regular file, got '${other}'`),
    });
  }
  expect(lstatSync(device).isSymbolicLink()).toBe(true);
});

it('restoring a corrupt file changes nothing', async () => {
  await runBackup(client, file, signal);
  truncateSync(file, statSync(file).size - 100);
  await client.put('a', 'after the backup');
  const restored = runRestore(client, file, { replace: true }, signal);
  await expect(restored).rejects.toThrow(/^\/.*backup: the backup is truncated or corrupt/);
  expect((await client.get('a'))?.value.toString()).toBe('after the backup');
  await expect(runRestore(client, join(directory, 'none'), {}, signal)).rejects.toThrow(/ENOENT/);
});

it('a backup reads the store only as fast as the client consumes it', async () => {
  let read = 0;
  const record = { value: new Uint8Array(10_000).fill(120), version: 1, lease: undefined };
  const endless = {
    index: 1,
    *entries() {
      for (;;) {
        read += record.value.length;
        yield [text('k'), record] as const;
      }
    },
  };
  const lines = writeBackup(endless, async () => {});
  for (let page = 0; page < 5; page += 1) await lines.next();
  expect(read).toBeLessThan(6 * 1024 * 1024);
});
