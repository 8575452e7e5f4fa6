/** A cluster in memory that holds one of everything, with a member's HTTP interface on loopback. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { stallFreeClock } from '@ds/internal/stall-free-clock';
import { NonRetryableError, saga } from '@ds/saga';
import { vi } from 'vitest';
import { createAdminHandler } from '../../src/admin.ts';
import type { MemberHandle } from '../../src/interfaces/cluster.ts';
import { type MemoryCluster, openMemoryCluster } from '../../src/memory.ts';
import { createProgram } from '../../src/operator/cli/program.ts';
import { openQueue, openSagas, openTopic } from '../../src/services.ts';
import { storeHostOf } from '../../src/stores/lazy-stores.ts';

export const TOKEN = 'the-token-of-the-administration-0123456789';
export const MARKUP = '<img src=x onerror=document.title=1>';
export const PATIENT = { timeout: 60_000, interval: 250 };

export interface Site {
  readonly group: MemoryCluster;
  /** The one that serves at `url`. */
  readonly member: MemberHandle;
  readonly url: string;
  readonly server: Server;
  close(): Promise<void>;
}

interface Output {
  readonly stdout: string;
  readonly stderr: string;
}

export async function openSite(names: readonly string[], port = 0): Promise<Site> {
  const group = await openMemoryCluster({ members: names, clock: stallFreeClock });
  const member = group.members[names[0]!]!;
  const handler = createAdminHandler(member, { token: ['x'.repeat(32), TOKEN] });
  const server = createServer(handler);
  await once(server.listen(port, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const close = async (): Promise<void> => {
    handler.close();
    server.close().closeAllConnections();
    await group.close();
  };
  return { group, member, url, server, close };
}

/** A queue with a dead letter, a topic, and a parked saga, whose worker stays open on `member`. */
export async function addWork(member: MemberHandle): Promise<void> {
  const emails = await openQueue<string>(member, 'emails', { maxAttempts: 1 });
  await emails.add(MARKUP);
  const worker = emails.work(() => Promise.reject(new Error('no such mailbox')));
  await vi.waitUntil(async () => (await emails.counts()).dead === 1, PATIENT);
  await worker.close();
  await emails.add('waits');
  await (await openQueue(member, MARKUP)).add(1);
  const events = await openTopic(member, 'events');
  await events.publish({ value: { n: 1 } });
  await events.publish({ value: Uint8Array.of(0xff) });
  const fail = (): never => {
    throw new NonRetryableError('declined');
  };
  const order = saga('order')
    .step('reserve', { run: () => 1, compensate: fail })
    .step('pay', { run: fail, compensate: null });
  const sagas = await openSagas(member, [order]);
  await sagas.start(order, 'order-1');
  await vi.waitUntil(async () => (await sagas.list({ state: 'parked' })).length === 1, PATIENT);
}

/** Deletes every copy of the only object of `photos`, and has the last member's repair find that. */
export async function loseObject({ group, member }: Site): Promise<void> {
  await (await member.objects('photos')).put('private-cat', 'a photo'.repeat(1_000));
  const members = Object.values(group.members);
  for (const each of members) {
    const { fileSystem, directory } = (await storeHostOf(each)).parts;
    const root = directory.replace(/stores$/, 'objects/photos');
    const filesIn = (path: string): string[] => {
      try {
        return fileSystem.list(path).flatMap((name) => filesIn(`${path}/${name}`));
      } catch {
        return [path];
      }
    };
    for (const path of filesIn(root)) {
      const file = fileSystem.open(path, { mode: 'read' });
      const isChunk = file.size() >= 7_000;
      file.close();
      if (isChunk) fileSystem.remove(path);
    }
  }
  await (await members.at(-1)!.objects('photos')).repair();
}

/** Runs `ds-cluster` in this process. */
export async function dsCluster(
  { url }: Site,
  ...args: string[]
): Promise<Output & { readonly exitCode: unknown }> {
  const output = { stdout: '', stderr: '' };
  vi.stubEnv('DS_CLUSTER_ADMIN_TOKEN', TOKEN);
  const spies = (['stdout', 'stderr'] as const).map((name) =>
    vi.spyOn(process[name], 'write').mockImplementation((chunk, written) => {
      output[name] += chunk;
      (written as unknown as (() => void) | undefined)?.();
      return true;
    }),
  );
  // A command leaves its signal handlers to the end of its process.
  spies.push(vi.spyOn(process, 'once').mockReturnThis() as never);
  try {
    await createProgram().parseAsync(['-e', url, '--timeout', '60000', ...args], { from: 'user' });
    return { ...output, exitCode: process.exitCode ?? 0 };
  } finally {
    process.exitCode = undefined;
    vi.unstubAllEnvs();
    for (const spy of spies) spy.mockRestore();
  }
}

/** Runs the command of another package from its source. */
export function runCommand(
  name: 'broker' | 'saga',
  args: readonly string[],
  token: string = TOKEN,
): Promise<Output> {
  const hooks = new URL('../../../../scripts/testing/register-typescript.mjs', import.meta.url);
  const bin = fileURLToPath(new URL(`../../../${name}/src/bin.ts`, import.meta.url));
  const node = ['--conditions=@ds/source', '--import', hooks.href, bin];
  const env = { ...process.env, DS_CLUSTER_ADMIN_TOKEN: token, DS_SAGA_TOKEN: token };
  return new Promise((resolve) => {
    execFile(process.execPath, [...node, ...args], { env }, (_, stdout, stderr) =>
      resolve({ stdout, stderr }),
    );
  });
}
