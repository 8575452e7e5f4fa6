import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { UsageError } from '../../src/errors.ts';
import { parseServerOptions, SERVER_USAGE } from '../../src/server/server-options.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-kv-options-'));
afterAll(() => rmSync(directory, { recursive: true }));

const alone = ['--id', 'n1', '--data', 'd', '--http', '127.0.0.1:7101'];

it('flags win over the file, and the file over defaults', () => {
  const config = join(directory, 'n1.json');
  const key = join(directory, 'key');
  writeFileSync(key, '0123456789abcdef\n');
  writeFileSync(
    config,
    JSON.stringify({
      id: 'n1',
      data: '/data/n1',
      http: '127.0.0.1:1',
      listen: '[::1]:7201',
      peers: { n2: 'ws://10.0.0.2:7201' },
      keyFile: key,
    }),
  );
  const options = parseServerOptions(['--config', config, '--http', 'localhost:8080']);
  expect(options).toMatchObject({
    id: 'n1',
    http: { host: 'localhost', port: 8080 },
    listen: { host: '::1', port: 7201 },
    peers: { n2: 'ws://10.0.0.2:7201' },
    cluster: 'ds-kv',
    electionTimeoutMs: 500,
    engine: 'lsm',
    supervised: false,
  });
  expect(Buffer.from(options!.key!.bytes).toString()).toBe('0123456789abcdef');
});

it('binary clients are those that the token file names', () => {
  const file = join(directory, 'tokens');
  writeFileSync(file, '# of ours\nimporter 0123456789abcdef\n\n  web  fedcba9876543210\n');
  const args = [...alone, '--binary', '[::1]:7301', '--token-file', file];
  const { binary, tokens } = parseServerOptions(args)!;
  expect(binary).toEqual({ host: '::1', port: 7301 });
  expect(tokens?.known.ownerOf('0123456789abcdef')?.id).toBe('importer');
  expect(tokens?.known.ownerOf('fedcba9876543210')?.id).toBe('web');
  expect(tokens?.known.ownerOf('0123456789abcdeF')).toBeUndefined();
  expect(parseServerOptions(alone)).toMatchObject({
    binary: undefined,
    join: false,
    leaseReads: false,
    snapshotEntries: 100_000,
  });
});

it.each([
  ['', '1 to 1000 clients'],
  ['importer', 'line 1 must be a name'],
  ['a/b 0123456789abcdef', 'line 1 must be a name'],
  ['importer short', 'shorter than 16 bytes'],
  ['web 0123456789abcdef\nweb fedcba9876543210', "line 2 repeats the name 'web'"],
])('an invalid token file is reported with its line number: %j', (text, message) => {
  const tokens = join(directory, 'bad-tokens');
  writeFileSync(tokens, text);
  const args = [...alone, '--binary', '127.0.0.1:1', '--token-file', tokens];
  expect(() => parseServerOptions(args)).toThrow(UsageError);
  expect(() => parseServerOptions(args)).toThrow(message);
});

it.each(['--key-file', '--token-file'])(
  '%s does not quote a secret in place of its file',
  (flag) => {
    for (const secret of ['0123456789abcdef', 'c2VjcmV0c2Vj/mV0c2VjcmV0']) {
      const message = `${flag} cannot be read: ENOENT: no such file; pass the path of a file, not the secret`;
      expect(() => parseServerOptions([...alone, flag, secret])).toThrow(new UsageError(message));
    }
  },
);

it('help is not an error', () => {
  expect(parseServerOptions(['--help'])).toBeUndefined();
  expect(() => parseServerOptions(['start', '--help'])).toThrow('too many arguments');
});

it.each([
  [[], '--id is required'],
  [['--id', 'n1', '--data', 'd'], '--http is required'],
  [[...alone.slice(0, 4), '--http', '7101'], 'HOST:PORT'],
  ...['0.0.0.0:1', '[::]:1', '10.0.0.1:1', '127.example:1'].map((http): [string[], string] => [
    [...alone.slice(0, 4), '--http', http],
    'pass --token-file',
  ]),
  [[...alone, '--peer', 'n2'], 'NAME=URL'],
  [[...alone, '--peer', 'n2=http://x'], 'must be a ws:// or wss:// URL'],
  [[...alone, '--peer', 'n2=ws://x:1'], '--listen is required'],
  [[...alone, '--peer', 'n2=ws://x:1', '--listen', '127.0.0.1:1'], '--key-file is required'],
  [[...alone, '--peer', 'n1=ws://x:1'], 'is this node'],
  [[...alone, '--listen', '127.0.0.1:1'], '--key-file is required'],
  [[...alone, '--listen', '0.0.0.0:1', '--key-file', 'x'], 'advertise one with --address'],
  [[...alone, '--address', 'x:1'], 'must be a ws:// or wss:// URL'],
  [[...alone, '--join'], '--peer is required'],
  [[...alone, '--join', '--peer', 'n2=ws://x:1', '--bootstrap'], 'cannot be combined with --join'],
  [[...alone, '--key-file', '/nowhere/key'], 'cannot be read'],
  [[...alone, '--election-timeout', '1'], '10 to 60000'],
  [[...alone, '--engine', 'paper'], 'lsm or btree'],
  [[...alone, '--binary', '127.0.0.1:1'], '--token-file is required'],
  [[...alone, '--cert', 'x'], 'must be given together'],
  [
    [...alone, '--listen', '127.0.0.1:1', '--key-file', 'x', '--peer', 'n2=ws://x:1'].concat([
      '--cert',
      'x',
      '--cert-key',
      'x',
      '--ca',
      'x',
    ]),
    'wss://',
  ],
  [[...alone, '--log', 'xml'], 'text or json'],
  [[...alone, '--binary', '127.0.0.1:1', '--token-file', '/nowhere/tokens'], 'cannot be read'],
  [[...alone, '--snapshot-entries', '1'], '100 to 100000000'],
  [[...alone, '--surprise'], 'surprise'],
])('invalid options are reported: %j', (args, message) => {
  expect(() => parseServerOptions(args)).toThrow(UsageError);
  expect(() => parseServerOptions(args)).toThrow(message);
});

it.each([
  ['--bootstrap', '--begin', 'bootstrap'],
  ['--force-new-cluster', '--continue-alone', 'forceNewCluster'],
] as const)('%s works, and %s is rejected', (flag, former, field) => {
  const node = ['--id', 'n1', '--data', 'd', '--http', '127.0.0.1:0'];
  expect(parseServerOptions(node)?.[field]).toBe(false);
  expect(parseServerOptions([...node, flag])?.[field]).toBe(true);
  expect(() => parseServerOptions([...node, former])).toThrow(former);
  expect(SERVER_USAGE).toContain(flag);
});
