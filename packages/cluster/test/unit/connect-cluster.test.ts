/** Connection errors and their messages, with real sockets. */
import { channel } from 'node:diagnostics_channel';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { ManualClock } from '@ds/clock/memory';
import { afterAll, expect, it, onTestFinished } from 'vitest';
import { connectWithClock } from '../../src/api/client/connect-cluster.ts';
import { connectCluster, type MemberHandle, openCluster } from '../../src/index.ts';
import { freeAddress } from '../free-address.ts';

const KEY = 'a key of the members, 32 characters or more';
const TOKEN = 'a token of the clients, 32 characters or more';
const NEXT = 'the token that replaces it, 32 characters or more';
const data = mkdtempSync(join(tmpdir(), 'ds-cluster-'));
const opened: MemberHandle[] = [];
afterAll(async () => {
  await Promise.all(opened.map((cluster) => cluster.close()));
  rmSync(data, { recursive: true, force: true });
});

/** Opens a single-member cluster on a free port. */
async function open(token?: string | readonly string[]): Promise<string> {
  const address = await freeAddress();
  const directory = join(data, String(opened.length));
  const common = { name: 'shop', key: KEY, directory, onProblem: () => {} };
  opened.push(
    await openCluster({ ...common, self: 'a', bootstrap: true, members: { a: address }, token }),
  );
  return address;
}

it('a client authenticates with its token, also during rotation', async () => {
  const members = { a: await open([TOKEN, NEXT]) };
  for (const token of [TOKEN, NEXT]) {
    await using client = await connectCluster({ members, token });
    await client.put('by', token);
    expect(await opened[0]!.get('by')).toBe(token);
  }
});

it('a closing member answers the kv writes in progress', async () => {
  const members = { a: await open(TOKEN) };
  const a = opened.at(-1)!;
  await using client = await connectCluster({ members, token: TOKEN, onProblem: () => {} });
  await client.kv.put('connected', '');
  // The client's call starts first, and then the member's.
  let calls = 0;
  const start = channel('ds:kv:call');
  const closeDuringWrite = (): void => {
    if (++calls === 2) queueMicrotask(() => void a.close());
  };
  start.subscribe(closeDuringWrite);
  onTestFinished(() => void start.unsubscribe(closeDuringWrite));
  await expect(client.kv.put('k', 'v')).resolves.toBeTypeOf('string');
  await expect(a.get('k')).rejects.toMatchObject({ code: 'CLUSTER_CLOSED' });
});

it('a client follows the replacement of the only member that it was given', async () => {
  const members = { a: await open(TOKEN), b: await freeAddress() };
  const a = opened.at(-1)!;
  const onProblem = () => {};
  await using client = await connectCluster({ members: { a: members.a }, token: TOKEN, onProblem });
  await client.put('colour', 'green');
  const common = { name: 'shop', key: KEY, token: TOKEN, onProblem };
  await using b = await openCluster({ ...common, self: 'b', members, directory: join(data, 'b') });
  await a.add('b');
  await b.remove('a');
  await a.close();
  expect(await client.get('colour')).toBe('green');
  await client.put('colour', 'red');
  expect(await b.get('colour')).toBe('red');
});

it('a rejected client immediately gets the cause and the remedy', async () => {
  const members = { a: await open(TOKEN) };
  const refused = async (options: Parameters<typeof connectCluster>[0]): Promise<string> => {
    const error = await connectCluster(options).catch((thrown) => thrown);
    expect(error.code).toBe('CLUSTER_NOT_CONNECTED');
    return error.message;
  };
  const wrongToken = await refused({ members, token: KEY });
  expect(wrongToken).toContain(`"a" at ${members.a}/clients: authentication failed: unknown token`);
  expect(wrongToken).toContain('opened with the same token');
  const wrongName = await refused({ members: { b: members.a }, token: TOKEN });
  expect(wrongName).toContain('a node with another id listens at that address');
  const noDoor = await refused({ members: { a: await open() }, token: TOKEN });
  expect(noDoor).toContain('opened with the same token');
});

it('connecting times out after 10 seconds if no member is up', async () => {
  const clock = new ManualClock();
  const members = { a: await freeAddress(), b: await freeAddress() };
  const failed = connectWithClock(clock, { members, token: TOKEN }).catch((error) => error);
  let error: Error | undefined;
  void failed.then((thrown) => (error = thrown));
  for (let passedMs = 0; error === undefined; passedMs += 100) {
    expect(passedMs).toBeLessThanOrEqual(12_000);
    await new Promise((resolve) => setImmediate(resolve));
    clock.advance(100);
  }
  expect(error).toMatchObject({ code: 'CLUSTER_NOT_CONNECTED' });
  expect(error.message).toContain('"a" at');
  expect(error.message).toContain('Members must be running');
});

it('the token must differ from the key, and requires an address', async () => {
  const members = { a: 'ws://127.0.0.1:7100' };
  const common = { name: 'shop', directory: join(data, 'refused'), self: 'a' };
  const same = openCluster({ ...common, members, key: KEY, token: KEY });
  await expect(same).rejects.toThrow('token must differ from key');
  await expect(openCluster({ ...common, token: TOKEN })).rejects.toThrow('requires an address');
  await expect(connectCluster({ members: {}, token: TOKEN })).rejects.toThrow('at least one');
  await expect(connectCluster({ members, token: 'short' })).rejects.toThrow('32');
});

it('a rejected secret is not included in the error, which may be logged', async () => {
  const members = { a: 'ws://127.0.0.1:7100' };
  const common = { name: 'shop', directory: join(data, 'refused'), self: 'a', members };
  const wrong = [
    openCluster({ ...common, key: 'hunter2' }),
    openCluster({ ...common, key: KEY, token: 'hunter2' }),
    connectCluster({ members, token: 'hunter2' }),
  ];
  for (const opening of wrong) {
    const error = await opening.catch((thrown) => thrown);
    expect(error).toBeInstanceOf(Error);
    expect(inspect(error)).not.toContain('hunter2');
  }
});
