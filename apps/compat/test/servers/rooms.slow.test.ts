/**
 * Three room servers in processes of their own share a journal, while clients edit over WebSockets. They
 * begin on the previous release, if the git history has it. Each in turn is killed and upgraded, and then
 * killed and rolled back. One client stays on the previous release.
 */
import { type ChildProcess, fork } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { reservePorts } from '@ds/internal/reserve-ports';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
// @boundaries-ignore the journal's tests know how to start a server
import {
  describeWithPostgres,
  startPostgres,
} from '../../../../packages/journal/test/postgres/server.ts';
import { PREVIOUS_RELEASE, ROOT } from '../api/releases.ts';
import { bundle, extractRelease, hasRelease } from '../upgrade/bundle.ts';
import { openRoomClient, type RoomClient } from './room-client.ts';
import type { RoomServerSettings } from './room-server.ts';

const PATIENCE = { timeout: 240_000, interval: 100 };
const TIMEOUT_MS = 600_000;
const directory = mkdtempSync(join(tmpdir(), 'ds-rooms-'));
const source = (name: string): string => fileURLToPath(new URL(name, import.meta.url));
const program = join(directory, 'server.mjs');
const previousProgram = join(directory, 'previous-server.mjs');
let openPreviousClient: typeof openRoomClient;

function checkoutOf(version: string): string {
  if (!hasRelease(version) && process.env.CI !== 'true') return ROOT;
  const checkout = join(directory, version);
  extractRelease(version, checkout);
  return checkout;
}

async function clientOf(checkout: string, name: string): Promise<typeof openRoomClient> {
  const file = join(directory, name);
  await bundle(source('room-client.ts'), checkout, file);
  return (await import(pathToFileURL(file).href)).openRoomClient;
}

beforeAll(async () => {
  const previous = checkoutOf(PREVIOUS_RELEASE);
  await bundle(source('room-server.ts'), ROOT, program);
  await bundle(source('room-server.ts'), previous, previousProgram);
  openPreviousClient = await clientOf(previous, 'previous-client.mjs');
}, TIMEOUT_MS);

afterAll(() => rmSync(directory, { recursive: true, force: true }));

async function upgradesAndRollsBack(
  settingsOf: (nth: number) => Omit<RoomServerSettings, 'port'>,
): Promise<void> {
  const ports = await reservePorts(3);
  const servers: ChildProcess[] = [];
  const answerOf = (server: ChildProcess) =>
    new Promise((resolve, reject) => {
      server.once('message', resolve).once('exit', (code) => reject(new Error(`exit ${code}`)));
    });
  const start = (nth: number, file: string) => {
    const settings = JSON.stringify({ port: ports[nth], ...settingsOf(nth) });
    return answerOf((servers[nth] = fork(file, [settings], { execArgv: [] })));
  };
  const kill = async (nth: number) => {
    if (servers[nth]?.kill('SIGKILL')) await once(servers[nth], 'exit');
  };
  const connect = (name: string, first: number, open = openRoomClient): RoomClient => {
    let dials = first;
    class Balanced extends WebSocket {
      constructor(_: string, protocols?: string | string[]) {
        super(`ws://127.0.0.1:${ports[dials++ % 3]}`, protocols);
      }
    }
    const client = open(name, Balanced as never);
    onTestFinished(() => client.close());
    return client;
  };
  const namesAt = ({ document }: RoomClient) => document.value.items.map(({ name }) => name);
  const all = [0, 1, 2];
  onTestFinished(async () => void (await Promise.all(all.map(kill))));
  await Promise.all(all.map((nth) => start(nth, previousProgram)));
  await Promise.all(servers.map((server) => server.send('apply the template') && answerOf(server)));

  const clients = [connect('cem', 0), connect('ada', 1, openPreviousClient), connect('ben', 2)];
  const written = ['template'];
  const write = ({ document }: RoomClient, content = '') => {
    written.push(`edit ${written.length}`);
    document.change(({ items }) => items.push({ name: written.at(-1)!, content }));
  };
  const type = async () => {
    for (let key = 0; key < 15; key += 1) {
      write(clients[key % 3]!);
      await setTimeout(15);
    }
  };
  await expect
    .poll(() => clients.map(({ room }) => room.status.others.length), PATIENCE)
    .toEqual([2, 2, 2]);

  // 10 MB that do not compress. Each value is larger than one append to a cluster.
  const contents = Array.from({ length: 5 }, () => randomBytes(1_500_000).toString('base64'));
  for (const [nth, content] of contents.entries()) write(clients[nth % 3]!, content);
  const states = () =>
    clients.map((client) => [client.room.status.isSaved, namesAt(client).length]);
  for (const file of [program, previousProgram]) {
    for (const victim of all) {
      await type();
      await kill(victim);
      await Promise.all([type(), start(victim, file)]);
    }
    await type();
    await expect.poll(states, PATIENCE).toEqual(clients.map(() => [true, written.length]));
  }
  const agreed = namesAt(clients[0]!);
  expect(clients.map(namesAt)).toEqual([agreed, agreed, agreed]);
  expect(agreed.toSorted()).toEqual(written.toSorted());

  // From here on only the journal has the document.
  await Promise.all(clients.map((client) => client.close()));
  await Promise.all(all.map(kill));
  await Promise.all(all.map((nth) => start(nth, program)));
  const late = connect('late', 0);
  await expect.poll(() => late.room.status.isLoaded, PATIENCE).toBe(true);
  expect(namesAt(late)).toEqual(agreed);
  const stored = new Set(late.document.value.items.map(({ content }) => content));
  expect(contents.filter((content) => stored.has(content)).length).toBe(contents.length);
}

describeWithPostgres('rooms on PostgreSQL', () => {
  it('keep a document of 10 MB through an upgrade and a rollback', {
    timeout: TIMEOUT_MS,
  }, async () => {
    const server = await startPostgres();
    onTestFinished(() => server.stop());
    await upgradesAndRollsBack(() => ({ postgres: server.folder }));
  });
});

it('rooms on a cluster keep a document of 10 MB through an upgrade and a rollback', {
  timeout: TIMEOUT_MS,
}, async () => {
  const ports = await reservePorts(3);
  const members = Object.fromEntries(
    ports.map((port, nth) => [`m${nth}`, `ws://127.0.0.1:${port}`]),
  );
  const key = randomBytes(16).toString('hex');
  await upgradesAndRollsBack((nth) => ({
    cluster: {
      name: 'rooms',
      bootstrap: true,
      directory: join(directory, `m${nth}`),
      self: `m${nth}`,
      key,
      members,
    },
  }));
});
