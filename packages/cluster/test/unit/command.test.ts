/** What `ds-cluster` sends and prints, against a scripted member on loopback. */
import { once } from 'node:events';
import { createServer, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { createProgram } from '../../src/operator/cli/program.ts';

const member = { name: 'b', address: '', isReachable: true, replicas: 0, setAside: ['/old/0'] };
const REPORT = { self: 'b', leader: 'b', members: [member], stores: [], problems: [] };
let requests: [operation: string, body: unknown][];
let output: string;

beforeEach(() => {
  requests = [];
  vi.stubEnv('DS_CLUSTER_ADMIN_TOKEN', 't'.repeat(32));
  output = '';
  const spies = [process.stdout, process.stderr].map((stream) =>
    vi.spyOn(stream, 'write').mockImplementation((chunk, written) => {
      output += chunk;
      (written as unknown as (() => void) | undefined)?.();
      return true;
    }),
  );
  // A command leaves its signal handlers to the end of its process.
  spies.push(vi.spyOn(process, 'once').mockReturnThis() as never);
  return () => {
    vi.unstubAllEnvs();
    for (const spy of spies) spy.mockRestore();
  };
});

function succeed(response: ServerResponse): void {
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
  response.end(`${JSON.stringify({ result: REPORT })}\n`);
}

async function run(
  command: string,
  answer: (response: ServerResponse, operation: string) => void = succeed,
): Promise<void> {
  const server = createServer(async (request, response) => {
    const operation = request.url!.split('/').at(-1)!;
    requests.push([operation, JSON.parse(await text(request))]);
    answer(response, operation);
  }).listen(0, '127.0.0.1');
  onTestFinished(() => server.close().closeAllConnections());
  await once(server, 'listening');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  await createProgram().parseAsync(['-y', '-e', endpoint, ...command.split(' ')], { from: 'user' });
}

it.each([
  ['members add d', { member: 'd' }],
  ['members add d --voter', { member: 'd', voter: true }],
  ['members add d --non-voter', { member: 'd', voter: false }],
])('%s overrides nonVoters only if it is told to', async (command, body) => {
  await run(command);
  expect(requests.at(-1)).toEqual(['add-member', body]);
});

it.each(['members add b', 'members remove b', 'drain b', 'promote s b', 'repair s --rebuild b'])(
  '%s fails without a quorum, and starts no change',
  async (command) => {
    const running = run(command, (response, operation) => {
      if (operation === 'list') response.destroy();
      else succeed(response);
    });
    await expect(running).rejects.toMatchObject({ code: 'CLUSTER_NOT_CONNECTED' });
    expect(requests.at(-1)![0]).toBe('list');
  },
);

it('with --json, a mistake in the arguments is an error like any other', async () => {
  await expect(run('--json put s k')).rejects.toMatchObject({
    code: 'INVALID_ARGUMENT',
    message: expect.stringContaining("missing required argument 'value'"),
  });
  expect(output).toBe('');
});

it('an empty variable counts as unset', async () => {
  vi.stubEnv('DS_CLUSTER_TLS_CA', '');
  await run('status');
  expect(requests).toHaveLength(1);
});

it('a member that is starting is not taken for a wrong port', async () => {
  const running = run('status', (response) => response.writeHead(503).end('starting\n'));
  await expect(running).rejects.toThrow('still starting');
});

it('status lists the directories that only an operator may delete', async () => {
  await run('status');
  expect(output).toContain('b: /old/0');
});

it('lost-writes marks the writes of a transaction that may not have committed', async () => {
  const items = [
    { key: btoa('plain'), value: null },
    { key: btoa('k'), value: btoa('v'), transaction: 'its-id' },
  ];
  const answer = (response: ServerResponse): void => {
    const lines = [...items.map((item) => ({ item })), { result: null }];
    response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
    response.end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  };
  await run('lost-writes s', answer);
  expect(output).toBe('plain\t(deleted)\nk\tv\t(staged)\n');
  await run('--json lost-writes s', answer);
  expect(output).toContain('"transaction":"its-id"');
});

it('stores alter sends its flags as changes, and shows the progress that status shows', async () => {
  const definition = { topology: 'raft', shards: 2 };
  const alteration = { target: definition, phase: 'copying', keys: 300, waitingFor: 'a disk' };
  const store = { name: 's', definition, shards: [], replicas: [], alteration };
  const answer = (response: ServerResponse, operation: string): void => {
    const result = operation === 'status' ? { ...REPORT, stores: [store] } : definition;
    const lines = [{ item: { remaining: 0, alteration } }, { result }];
    response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
    response.end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
  };
  const flags = '--shards 2 --hash --index a={"fields":"x"} --drop-index b --retention 2592000000';
  await run(`stores alter s ${flags}`, answer);
  const changes = {
    shards: 2,
    splitAt: null,
    indexes: { a: { fields: 'x' }, b: null },
    changes: { retentionMs: 2_592_000_000 },
  };
  expect(requests.at(-1)).toEqual(['alter', { store: 's', changes }]);
  expect(output).toBe(`altering s\ncopying, 300 keys\ns is ready: ${JSON.stringify(definition)}\n`);

  await run('status', answer);
  expect(output).toContain('altering (copying, 300 keys)');
  expect(output).toContain('s: waiting: a disk');
  await run('stores cancel-alteration s', answer);
  expect(requests.at(-1)).toEqual(['cancel-alteration', { store: 's' }]);
  await expect(run('stores alter s')).rejects.toThrow('pass a change');
});

it('lists the problems of indexes', async () => {
  const problems = [
    { index: 'email', kind: 'orphan', key: 'YWRh', indexKey: ['a'], isRepaired: true },
  ];
  await run('stores check-indexes s --repair', (response) => {
    const result = { entries: 3, found: 1, repaired: 1, problems };
    response.writeHead(200, { 'Content-Type': 'application/x-ndjson' });
    response.end(`${JSON.stringify({ result })}\n`);
  });
  expect(requests.at(-1)).toEqual(['check-indexes', { store: 's', repair: true }]);
  expect(output).toMatch(/index 'email': orphan entry \["a"\] of .ada., repaired/);
});

it('takes the name of an option as a value', async () => {
  await expect(run('--token-file --json status')).rejects.toThrow(/ENOENT.*--json/);
});

it('prints the help after an unknown option', async () => {
  await expect(run('status --fast --help')).rejects.toMatchObject({ exitCode: 0 });
  expect(output).toContain('Usage: ds-cluster status');
});
