import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { loadSettings } from '../../src/operator/cli/settings.ts';

const directory = mkdtempSync(join(tmpdir(), 'ds-settings-'));
afterAll(() => rmSync(directory, { recursive: true, force: true }));
const secret = (letter: string): string => letter.repeat(32);
const LEAST = { name: 'shop', directory: 'data' };

function file(name: string, content: unknown): string {
  const path = join(directory, name);
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

describe('the settings of a member', () => {
  it('come from the file, relative to it, and the environment takes precedence', async () => {
    const tokens = `\uFEFF${secret('a')}\r\n${secret('b')}\n`;
    writeFileSync(join(directory, 'tokens'), tokens);
    const given = { ...LEAST, self: 'a', keyFile: 'absent', adminTokenFile: 'tokens' };
    const settings = await loadSettings(file('member.json', `\uFEFF${JSON.stringify(given)}`), {
      DS_CLUSTER_SELF: 'b',
      DS_CLUSTER_KEY: secret('k'),
      DS_CLUSTER_MEMBERS: 'a=ws://a.example:7100, b=ws://b.example:7200',
      DS_CLUSTER_NON_VOTERS: 'b',
      DS_CLUSTER_ZONE: '',
      DS_CLUSTER_ELECTION_TIMEOUT_MS: '1500',
      DS_CLUSTER_BOOTSTRAP: 'false',
      DS_CLUSTER_LEASE_READS: 'false',
      DS_CLUSTER_LEASE_MS: '7500',
      DS_CLUSTER_SERVICE_HOST: '10.0.0.1',
    });
    expect(settings).toEqual({
      member: {
        name: 'shop',
        self: 'b',
        directory: join(directory, 'data'),
        key: secret('k'),
        members: { a: 'ws://a.example:7100', b: 'ws://b.example:7200' },
        nonVoters: ['b'],
        electionTimeoutMs: 1_500,
        bootstrap: false,
        leaseReads: false,
        leaseMs: 7_500,
      },
      http: { host: '0.0.0.0', port: 8200 },
      adminTokens: [secret('a'), secret('b')],
    });
  });

  it.each([
    [{}, { host: '127.0.0.1', port: 8100 }],
    [{ http: '9000' }, { host: '127.0.0.1', port: 9000 }],
    [{ http: 9000 }, { host: '127.0.0.1', port: 9000 }],
    [{ http: '[::1]:9000' }, { host: '::1', port: 9000 }],
    [{ listen: '10.0.0.1:7000' }, { host: '10.0.0.1', port: 8000 }],
  ])('%j bind HTTP to %j', async (given, http) => {
    expect((await loadSettings(file('http.json', { ...LEAST, ...given }), {})).http).toEqual(http);
  });

  it.each([
    ['DS_CLUSTER_NONVOTERS', 'DS_CLUSTER_NON_VOTERS'],
    ['DS_CLUSTER_MEMBER', 'DS_CLUSTER_MEMBERS'],
    ['DS_CLUSTER_adminToken', 'DS_CLUSTER_ADMIN_TOKEN'],
  ])('do not ignore the misspelt variable %s', async (given, meant) => {
    const loading = loadSettings(file('least.json', LEAST), { [given]: 'b' });
    await expect(loading).rejects.toThrow(`rename the variable to ${meant}`);
  });

  it.each([
    [{ name: 'shop' }, 'directory is not set'],
    [{ ...LEAST, member: {} }, "unknown setting 'member'"],
    [{ ...LEAST, http: '70000' }, 'http must be PORT or HOST:PORT'],
    [{ ...LEAST, zone: 'rack-1 ' }, 'zone must not begin or end with whitespace'],
    [{ ...LEAST, directory: ' /data' }, 'directory must not begin or end with whitespace'],
    [{ ...LEAST, key: 'hidden' }, 'key must be a secret of at least 32'],
    [{ ...LEAST, key: secret('k'), keyFile: 'key' }, 'not both'],
    [{ ...LEAST, token: secret('t'), adminToken: secret('t') }, 'must differ'],
    [{ ...LEAST, tokenFile: 'absent' }, 'cannot read tokenFile'],
    ['{ "key": hidden }', 'is not valid JSON at line 1, column 10: Unexpected token'],
    [' \n', 'is empty; it must hold a JSON object'],
    ['{\r\n  "a": "ws://b", // hidden\r\n}', 'line 2, column 18: Expected double-quoted'],
    ['# hidden\n{}', 'line 1, column 1: Unexpected token'],
    ['{ "key": "hidden",\n}', 'line 2, column 1: Expected double-quoted'],
    ['{ "key": , "a": "hidden" }', 'line 1, column 10: Unexpected token'],
    ['{ \u201ckey\u201d: "hidden" }', 'line 1, column 3: Expected property name'],
    ['{ "key": "hidden\n}', 'line 1, column 17: Bad control character'],
    ['{ "key": "hidden"\n  "a": b }', "line 2, column 3: Expected ',' or '}'"],
    ['{ "directory": "C:\\hidden" }', 'line 1, column 20: Bad escaped character'],
    ['{ "key": "hidden", "a":', 'line 1, column 24: Unexpected end'],
    ['[]', 'must hold a JSON object'],
  ])('%j are rejected without showing a secret', async (given, message) => {
    const loading = loadSettings(file('bad.json', given), {});
    await expect(loading).rejects.toThrow(message);
    await expect(loading).rejects.not.toThrow('hidden');
  });
});
